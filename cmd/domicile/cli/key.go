package cli

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/collections"
)

func newKeyCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.CreatedKey]{
		target: t, columns: "NAME name, ENDS WITH hint, RIGHTS rights, LIMITED TO organizations, MADE BY created_by, MAKER LEFT creator_left, " +
			"HELD BY held_by, STATUS status, LAST USED last_used_at, EXPIRES expires_at, ID id", emptyText: "No API keys.", firstRows: "key",
	}
	descendants := resource[api.KeyDescendant]{
		target: t, columns: "NAME name, KIND kind, ORGANIZATION organization, MADE BY created_by, EXPIRES expires_at, ID id",
		emptyText: "This API key has not created any API keys or setup links that are still active.",
	}
	cmd := newCommandGroup("key", "Manage API keys and their permissions", t,
		newShowCommand(res, "create", do.CreateKey, "Create an API key and print it; the key is shown only once",
			"domicile key create --name Payroll --right people:read --right teams:write --expires-in 90d"),
		newListCommand(res, "list", do.ListKeys, "List API keys and the console's browser sessions", "domicile key list --of acme"),
		newListCommand(descendants, "descendants", do.ListKeyDescendants,
			"List the API keys and setup links created directly or indirectly by an API key"),
		newKeyAdoptCommand(t), newKeyRevokeCommand(descendants))
	cmd.PersistentFlags().StringVar(&t.owner, "of", "",
		"organization that the API key belongs to; the key acts as an owner there (default: the region)")
	return cmd
}

func newKeyAdoptCommand(t *target) *cobra.Command {
	res := resource[api.AdoptedKey]{target: t, firstRows: "key"}
	o := api.Do.AdoptOrganizationKey.Spec
	cmd := newOperationCommand("adopt", o, "Take over an organization's API key from its holder, and print its new secret",
		func(cmd *cobra.Command, args []string, in any) error {
			if t.owner == "" {
				return UsageErrorf("name the key's organization with --of; the region's keys are always the operator's")
			}
			return res.runAndPrint(cmd, o, []string{t.owner, args[0]}, in)
		}, "domicile key adopt KEY-ID --of acme")
	cmd.Use, cmd.Args = "adopt KEY-ID", ValidateArgs(cobra.ExactArgs(1)) // Like the other commands for keys, it takes --of.
	return cmd
}

// withStoppedKeys makes a command that can remove an owner name the organization's stopped API keys afterward.
func withStoppedKeys(t *target, cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := run(cmd, args); err != nil {
			return err
		}
		keys, _ := callOperation(t, cmd, api.Do.ListOrganizationKeys, args[:1], nil) // The caller may not be allowed to read them.
		for _, key := range keys.Keys {
			if key.Status == "stopped" {
				cmd.PrintErrf("The API key %q has stopped. To keep it, run: domicile key adopt %s --of %s\n", key.Name, sanitize(key.ID), sanitize(args[0]))
			}
		}
		return nil
	}
	return cmd
}

func newKeyRevokeCommand(res resource[api.KeyDescendant]) *cobra.Command {
	o := api.Do.RevokeKey.Spec
	return newOperationCommand("revoke", o, "Revoke an API key, or sign out a browser",
		func(cmd *cobra.Command, args []string, in any) error {
			// List the keys and links that this API key created. A failure of the list must not delay the revocation.
			created, listErr := callOperation(res.target, cmd, api.Do.ListKeyDescendants, args, nil)
			err := res.target.runOperation(cmd, o, args, in, nil)
			if refusal, ok := errors.AsType[*apiError](err); ok && refusal.Status == http.StatusConflict && refusal.Field == "cascade" {
				names := collections.Map(created.Descendants, func(k api.KeyDescendant) string { return fmt.Sprintf("\n  %q (%s)", k.Name, sanitize(k.ID)) })
				return fmt.Errorf("the key is revoked and its invitations have stopped, but keys or setup links that it created still work:%s\n"+
					"Run the command again with --cascade to revoke them, or with --cascade=false to keep them", strings.Join(names, ""))
			}
			if err != nil {
				return err
			}
			if listErr != nil {
				cmd.PrintErrf("Could not list the API keys and setup links that this key created: %s\n",
					sanitize(listErr.Error()))
			}
			out, message := cmd.OutOrStdout(), "Key "+args[0]+" is revoked."
			switch cascade := cmd.Flag("cascade").Value.String() == "true"; {
			case len(created.Descendants) == 0:
				return res.target.PrintResult(out, "%s", message)
			case cascade:
				message += " The API keys and setup links created by this key were also revoked."
			default:
				message += " The API keys and setup links created by this key still work."
			}
			if !res.target.IsJSON() {
				if err := res.target.PrintResult(out, "%s", message); err != nil {
					return err
				}
			}
			return res.target.print(out, struct {
				Message string `json:"message"`
				api.KeyDescendants
			}{message, created}, newListTable(created.Descendants, res.columns, nil, res.emptyText))
		}, "domicile key revoke KEY-ID --cascade")
}

func newSetupLinkCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.CreatedSetupLink]{
		target:    t,
		columns:   "FOR name, STEPS steps, MADE BY created_by, STATUS status, OPENED opened_at, EXPIRES expires_at, ID id",
		emptyText: "No setup links.",
		firstRows: "url",
	}
	return newCommandGroup("setup-link",
		"Manage setup links, which let outside administrators connect an identity provider without needing an account", t,
		newShowCommand(res, "create", do.CreateSetupLink, "Create a setup link and print it; the link is shown only once",
			"domicile setup-link create acme --name it@acme.example --step sign-in --step domains"),
		newListCommand(res, "list", do.ListSetupLinks, ""),
		newActionCommand(t, "revoke", do.RevokeSetupLink, "Revoke a setup link and end the sessions started from it",
			"Revoked setup link %s.", "domicile setup-link revoke acme LINK-ID"))
}

func newConsoleCommand() *cobra.Command {
	t := new(target)
	cmd := newOperationCommand("console", api.Do.CreateConsoleLink.Spec, "Print a link that opens the console in your browser",
		func(cmd *cobra.Command, _ []string, in any) error {
			for _, name := range []string{"name", "set", "permission", "organization"} { // An unset shell variable must not lift a limit.
				if flag := cmd.Flag(name); flag.Changed && strings.Trim(flag.Value.String(), "[]") == "" {
					return UsageErrorf("--%s must not be empty", name)
				}
			}
			link, err := callOperation(t, cmd, api.Do.CreateConsoleLink, nil, in)
			if err != nil {
				return err
			}
			if t.IsJSON() {
				return printJSON(cmd.OutOrStdout(), link)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), string(link.URL))
			return err
		}, "domicile console --dev .dev --region eu", "domicile console --name ann --set support --organization acme --lifetime 1h")
	cmd.Long = "Prints a single-use link that opens the console in a browser. The link expires after ten minutes. Without flags, the\n" +
		"browser stays signed in as the operator for 12 hours, or until you end the session with 'domicile key revoke'."
	cmd.AddCommand(newOperationCommand("revoke", api.Do.RevokeConsoleLinks.Spec, "Revoke a person's console links, and sign out their browsers",
		func(cmd *cobra.Command, _ []string, in any) error {
			out, err := callOperation(t, cmd, api.Do.RevokeConsoleLinks, nil, in)
			if err != nil {
				return err
			}
			if t.IsJSON() {
				return printJSON(cmd.OutOrStdout(), out)
			}
			return t.PrintResult(cmd.OutOrStdout(), "Links revoked: %d", out.Revoked)
		}, "domicile console revoke --name ann"))
	t.addFlags(cmd)
	return cmd
}
