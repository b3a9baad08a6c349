package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/collections"
)

// defaultInUsage matches the remark about a default in a flag's usage text.
var defaultInUsage = regexp.MustCompile(` \(default[^)]*\)`)

func newConnectionUpdateCommand(res resource[api.Connection]) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "update ORGANIZATION [CONNECTION-ID]",
		Short: "Change the specified settings of a connection, and keep all others",
		Args:  ValidateArgs(cobra.RangeArgs(1, 2)),
		Example: "domicile connection update acme --just-in-time\n" +
			"domicile connection update acme CONNECTION-ID --just-in-time=false --groups-claim ''",
	}
	fields := addFieldFlags(cmd, api.Do.UpdateConnection.Spec.In)
	for _, f := range fields { // An omitted flag keeps the current value.
		flag := cmd.Flag(f.flag)
		flag.Usage = defaultInUsage.ReplaceAllString(flag.Usage, "")
	}
	clearExpiry := cmd.Flags().Bool("clear-secret-expiry", false, "remove the expiration date of the client secret or certificate")
	addYesFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		body, err := fields.buildBody(cmd)
		switch {
		case err != nil:
			return err
		case *clearExpiry && cmd.Flags().Changed("secret-expires-in"):
			return UsageErrorf("--secret-expires-in and --clear-secret-expiry cannot be used together")
		case *clearExpiry:
			body["client_secret_expires_at"] = nil
		case len(body) == 0:
			return UsageErrorf("nothing to update; specify at least one flag (see '%s --help')", cmd.CommandPath())
		}
		if args, err = res.target.completeConnectionArgs(cmd, args); err != nil {
			return err
		}
		preview, err := callOperation(res.target, cmd, api.Do.PreviewUpdateConnection, args, body)
		if err != nil {
			return err
		}
		if list := listUnspecifiedChanges(cmd, fields, preview.Changes); list != "" {
			cmd.PrintErr("These settings change as a result:\n", list)
		}
		if err := res.target.confirmConnectionChange(cmd, args, body["saml"], preview); err != nil {
			return err
		}
		return res.runAndPrint(cmd, api.Do.UpdateConnection.Spec, args, body)
	}
	return cmd
}

// completeConnectionArgs adds the ID of the organization's only connection, if the arguments name none.
func (t *target) completeConnectionArgs(cmd *cobra.Command, args []string) ([]string, error) {
	if len(args) == 2 {
		if args[1] == "true" || args[1] == "false" {
			return nil, UsageErrorf("%q is not a connection ID; write a switch with an equals sign, as in --just-in-time=%[1]s", args[1])
		}
		return args, nil
	}
	list, err := callOperation(t, cmd, api.Do.ListConnections, args, nil)
	switch {
	case err != nil:
		return nil, err
	case len(list.Connections) == 0:
		return nil, fmt.Errorf("%s has no connection; create one with 'domicile connection set'", args[0])
	case len(list.Connections) > 1:
		all := collections.Map(list.Connections, func(c api.Connection) string { return fmt.Sprintf("%s (%q)", c.ID, c.Name) })
		return nil, UsageErrorf("%s has %d connections; specify the ID of one: %s", args[0], len(all), strings.Join(all, ", "))
	}
	return append(args, list.Connections[0].ID), nil
}

// reviewReplacement lists what 'connection set' resets, and then calls confirmConnectionChange.
func (t *target) reviewReplacement(cmd *cobra.Command, fields fieldFlags, args []string, body map[string]any) error {
	preview, err := callOperation(t, cmd, api.Do.PreviewReplaceConnection, args, body)
	if err != nil {
		return err
	}
	if list := listUnspecifiedChanges(cmd, fields, preview.Changes); list != "" {
		cmd.PrintErr("Warning: this replaces the whole connection, and resets or changes these settings:\n", list,
			"To change only some settings, use 'domicile connection update'.\n")
	}
	return t.confirmConnectionChange(cmd, args, body["saml"], preview)
}

// otherConnectionFlags names the flags that set a field without being declared in its tag.
var otherConnectionFlags = map[string]string{"enabled": "disabled", "client_secret_expires_at": "clear-secret-expiry"}

// listUnspecifiedChanges returns a line for each change of a field whose flag was not set.
func listUnspecifiedChanges(cmd *cobra.Command, fields fieldFlags, changes []api.Change) string {
	var list strings.Builder
	for _, c := range changes {
		isSpecified := func(f fieldFlag) bool { return f.Path == c.Field && cmd.Flags().Changed(f.flag) }
		if !slices.ContainsFunc(fields, isSpecified) && !cmd.Flags().Changed(otherConnectionFlags[c.Field]) {
			fmt.Fprintf(&list, "  %s\n", sanitize(c.Field+": "+formatJSONValue(c.From)+" -> "+formatJSONValue(c.To)))
		}
	}
	return list.String()
}
