package cli

import (
	"fmt"
	"io"
	"net/url"
	"reflect"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/internal/textfile"
)

func newConnectionCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Connection]{
		target:    t,
		columns:   "ISSUER, CLIENT ID client_id, STATE enabled, CREATED created_at, NAME name, ID id, LAST SIGN-IN, TESTED",
		emptyText: "No connections.",
		firstRows: "id, name, state, rotating, domains, algorithm, algorithm offered, issuer, client id, auth method, secret expires, scopes",
		computed: map[string]func(*api.Connection) string{
			"ISSUER":       func(c *api.Connection) string { return issuerOrEntityID(&c.Registration) },
			"LAST SIGN-IN": formatLastSignIn,
			"TESTED":       formatTested,
		},
		omitRows: func(c *api.Connection) []string { return rowsOfOtherProtocol(&c.Registration) },
		extraRows: func(c *api.Connection) [][]string {
			return append(discoveryRows(c.Discovery), scopesRow(&c.Registration))
		},
	}
	withTest := res
	withTest.extraRows = func(c *api.Connection) [][]string {
		return append(res.extraRows(c), []string{"tested", formatTested(c)})
	}
	rotate := newShowCommand(res, "rotate-secret", do.RotateSecret,
		"Add a new client secret to a connection and keep the previous one")
	rotate.Use += " --client-secret-file FILE"
	return newCommandGroup("connection", "Manage an organization's OpenID Connect and SAML connections", t,
		newConnectionSetCommand(res), newConnectionUpdateCommand(res), newConnectionListCommand(res),
		newShowCommand(withTest, "get", do.GetConnection,
			"Show a connection and the URLs to register with the identity provider"), rotate,
		newShowCommand(res, "check", do.CheckConnection, "Check whether the identity provider accepts the client ID and secret",
			"domicile connection check acme CONNECTION-ID"),
		newActionCommand(t, "drop-previous-secret", do.DropPreviousSecret,
			"Finish a rotation by deleting the previous client secret or SAML key", "Deleted the previous client secret or SAML key."),
		newConnectionAlgorithmCommand(res),
		newShowCommand(resource[api.SAMLSetup]{target: t}, "saml-setup", do.GetSAMLSetup,
			"Show the entity ID and URLs to enter at a SAML identity provider"),
		newUpdateMetadataCommand(res),
		newShowCommand(res, "rotate-key", do.RotateSAMLKey, "Replace our key for a SAML connection and keep the previous one"),
		newShowCommand(res, "legacy", do.UpdateLegacy, "Keep the entity ID, URL or key of the system that a connection replaces"),
		newShowCommand(res, "enable", do.EnableConnection, ""),
		newShowCommand(res, "disable", do.DisableConnection,
			"Disable a connection and end the sessions that were created through it"),
		newShowCommand(res, "enable-assertions", do.EnableIdentityAssertions, ""),
		newShowCommand(res, "disable-assertions", do.DisableIdentityAssertions, ""),
		newActionCommand(t, "delete", do.DeleteConnection, "", "Deleted connection %s."))
}

func newConnectionListCommand(res resource[api.Connection]) *cobra.Command {
	list := api.Do.ListConnections.Spec
	return newOperationCommand("list", list, "", func(cmd *cobra.Command, args []string, _ any) error {
		return res.printList(cmd, list, args, url.Values{"usage": {"true"}}, 0)
	}, "domicile connection list acme")
}

func formatLastSignIn(c *api.Connection) string {
	switch {
	case c.Usage == nil:
		return "-"
	case c.Usage.SignedIn && c.Usage.LastSignIn == nil:
		return "long ago"
	}
	return formatTimeOrNever(c.Usage.LastSignIn)
}

func formatTested(c *api.Connection) string {
	if c.Tested == nil {
		return "no"
	}
	return formatTimeOrNever(c.Tested)
}

// ReadSecret reads a secret from a file, or from stdin if the file name is "-". If the file name is empty, it returns
// an empty secret.
func ReadSecret(file string, stdin io.Reader) (seal.Secret, error) {
	switch file {
	case "":
		return seal.Secret{}, nil
	case "-":
		raw, err := textfile.ReadStream(stdin, "standard input")
		if err != nil {
			return seal.Secret{}, err
		}
		secret, err := textfile.ParseSingleLine(raw)
		if err != nil {
			return seal.Secret{}, fmt.Errorf("standard input %w", err)
		}
		return seal.NewSecret(secret), nil
	default:
		return seal.ReadTokenFile(file)
	}
}

func newConnectionSetCommand(res resource[api.Connection]) *cobra.Command {
	cmd := &cobra.Command{
		Use:     "set ORGANIZATION",
		Short:   "Create or replace a connection, using defaults for unspecified options",
		Args:    ValidateArgs(cobra.ExactArgs(1)),
		Example: "domicile connection set acme --issuer https://login.acme.example --client-id domicile --client-secret-file secret",
	}
	fields := addFieldFlags(cmd, reflect.TypeFor[api.NewConnection]())
	id := cmd.Flags().String("id", "",
		"ID of the connection to replace (default: look it up by issuer and client ID, or create a new connection)")
	disabled := cmd.Flags().Bool("disabled", false, "save the connection, but do not allow sign-in through it")
	addYesFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !namesProvider(cmd) {
			return UsageErrorf("--issuer and --client-id are required, unless you specify a SAML identity provider. " +
				"To change only some settings, use 'domicile connection update'")
		}
		body, err := fields.buildBody(cmd)
		if err != nil {
			return err
		}
		body["enabled"] = !*disabled
		if *id == "" {
			if *id, err = res.target.findConnectionID(cmd, args, body); err != nil {
				return err
			}
		}
		if *id == "" {
			return res.runAndPrint(cmd, api.Do.CreateConnection.Spec, args, body)
		}
		args = append(args, *id)
		if err := res.target.reviewReplacement(cmd, fields, args, body); err != nil {
			return err
		}
		return res.runAndPrint(cmd, api.Do.ReplaceConnection.Spec, args, body)
	}
	return cmd
}

// findConnectionID returns the ID of the connection whose issuer and client ID match those in the request body, or ""
// if there is none. A SAML connection matches by its metadata URL or entity ID.
func (t *target) findConnectionID(cmd *cobra.Command, organization []string, body map[string]any) (string, error) {
	resp, err := callOperation(t, cmd, api.Do.ListConnections, organization, nil)
	for _, k := range resp.Connections {
		issuer, _ := body["issuer"].(string)
		if strings.TrimSuffix(k.Issuer, "/") == strings.TrimSuffix(issuer, "/") && k.ClientID == body["client_id"] {
			return k.ID, nil
		}
	}
	if err != nil {
		return "", err
	}
	return findSAMLConnectionID(cmd, resp.Connections, body)
}

func newConnectionAlgorithmCommand(res resource[api.Connection]) *cobra.Command {
	cmd := &cobra.Command{
		Use:   usageLine("algorithm", api.Do.PinAlgorithm.Spec) + " (--accept ALGORITHM | --any)",
		Short: "Accept the identity provider's new signing algorithm, or keep the current one",
		Args:  ValidateArgs(cobra.ExactArgs(2)),
	}
	accept := cmd.Flags().String("accept", "",
		"algorithm to accept, such as ES256; must be the current algorithm or the identity provider's new one")
	anyAlgorithm := cmd.Flags().Bool("any", false,
		"accept any algorithm at the next sign-in, and require that algorithm from then on")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *anyAlgorithm == (*accept != "") {
			return UsageErrorf("specify exactly one of --accept and --any")
		}
		return res.runAndPrint(cmd, api.Do.PinAlgorithm.Spec, args, api.AlgorithmChoice{Algorithm: *accept})
	}
	return cmd
}

// scopesRow returns a table row with the scopes that are requested from the identity provider.
func scopesRow(r *api.Registration) []string {
	return []string{"scopes", strings.Join(append([]string{"openid profile email"}, r.Scopes...), " ")}
}

// discoveryRows returns table rows for the identity provider's discovery result.
func discoveryRows(d *api.Discovery) [][]string {
	if d == nil {
		return nil
	}
	return newDetailTable(d).rows
}
