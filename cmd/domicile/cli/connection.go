package cli

import (
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newConnectionCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := noun[api.Connection]{
		target: t, columns: "ISSUER issuer, CLIENT ID client_id, STATE enabled, CREATED created_at, NAME name, ID id", none: "No connections.",
		first: "id, name, state, rotating, domains, algorithm, algorithm offered, issuer, client id, auth method, secret expires, scopes",
		more:  func(c *api.Connection) [][]string { return append(found(c.Discovery), scopesOf(&c.Registration)) },
	}
	rotate := show(n, "rotate-secret", do.RotateSecret, "Give a connection a new client secret beside the old one")
	rotate.Use += " --client-secret-file FILE"
	return group("connection", "OpenID Connect connections of an organization", t,
		newConnectionSetCommand(n), list(n, "list", do.ListConnections, ""),
		show(n, "get", do.GetConnection, "Show a connection and the addresses to register at the provider"), rotate,
		say(t, "drop-previous-secret", do.DropPreviousSecret, "End the rotation of a connection's client secret", "The previous client secret is gone."),
		newConnectionAlgorithmCommand(n),
		show(n, "enable", do.EnableConnection, ""),
		show(n, "disable", do.DisableConnection, "Turn a connection off and end the sessions that came through it"),
		say(t, "delete", do.DeleteConnection, "", "Connection %s is deleted."))
}

// readSecret reads a file, standard input for "-", or nothing for no name.
func readSecret(file string, stdin io.Reader) (seal.Secret, error) {
	switch file {
	case "":
		return seal.Secret{}, nil
	case "-":
		raw, err := textfile.From(stdin, "standard input")
		if err != nil {
			return seal.Secret{}, err
		}
		secret, err := textfile.Line(raw)
		if err != nil {
			return seal.Secret{}, fmt.Errorf("standard input %w", err)
		}
		return seal.NewSecret(secret), nil
	default:
		return seal.ReadTokenFile(file)
	}
}

func newConnectionSetCommand(n noun[api.Connection]) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ORGANIZATION", Short: "Create or replace a connection; options without a flag get their defaults", Args: Arguments(cobra.ExactArgs(1)),
		Example: "domicile connection set acme --issuer https://login.acme.example --client-id domicile --client-secret-file secret",
	}
	fields := fieldsOf(cmd, reflect.TypeFor[api.NewConnection]())
	id := cmd.Flags().String("id", "", "which connection to replace; without it the one with this issuer and client id, or a new one")
	disabled := cmd.Flags().Bool("disabled", false, "keep it, but let nobody sign in through it")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := fields.required(cmd); err != nil {
			return err
		}
		body, err := fields.body(cmd)
		if err != nil {
			return err
		}
		body["enabled"] = !*disabled
		if *id == "" {
			if *id, err = n.target.connectionWith(cmd, args, body); err != nil {
				return err
			}
		}
		if *id == "" {
			return n.show(cmd, api.Do.CreateConnection.Row, args, body)
		}
		return n.show(cmd, api.Do.ReplaceConnection.Row, append(args, *id), body)
	}
	return cmd
}

// connectionWith finds the id of the connection with the issuer and client id of a body; "" where there is none.
func (t *target) connectionWith(cmd *cobra.Command, organization []string, body map[string]any) (string, error) {
	known, err := call(t, cmd, api.Do.ListConnections, organization, nil)
	for _, k := range known.Connections {
		issuer, _ := body["issuer"].(string)
		if strings.TrimSuffix(k.Issuer, "/") == strings.TrimSuffix(issuer, "/") && k.ClientID == body["client_id"] {
			return k.ID, nil
		}
	}
	return "", err
}

func newConnectionAlgorithmCommand(n noun[api.Connection]) *cobra.Command {
	cmd := &cobra.Command{
		Use:   use("algorithm", api.Do.PinAlgorithm.Row) + " (--accept ALGORITHM | --any)",
		Short: "Accept the signing algorithm that the provider offers, or decline it by accepting the present one", Args: Arguments(cobra.ExactArgs(2)),
	}
	accept := cmd.Flags().String("accept", "", "the algorithm that was offered, such as ES256, or the present one")
	whichever := cmd.Flags().Bool("any", false, "keep to none: the next sign-in decides")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *whichever == (*accept != "") {
			return Usagef("either --accept or --any is required")
		}
		return n.show(cmd, api.Do.PinAlgorithm.Row, args, api.AlgorithmChoice{Algorithm: *accept})
	}
	return cmd
}

// scopesOf returns the scopes that are requested from the provider.
func scopesOf(r *api.Registration) []string {
	return []string{"scopes", strings.Join(append([]string{"openid profile email"}, r.Scopes...), " ")}
}

// found formats the result of the provider's discovery.
func found(d *api.Discovery) [][]string {
	if d == nil {
		return nil
	}
	return detailed(d).rows
}
