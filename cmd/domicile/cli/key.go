package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newKeyCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.CreatedKey]{
		target: t, columns: "NAME name, ENDS WITH hint, RIGHTS rights, LIMITED TO organizations, MADE BY created_by, MAKER LEFT creator_left, " +
			"LAST USED last_used_at, EXPIRES expires_at, ID id", emptyText: "No keys.", firstRows: "key",
	}
	descendants := resource[api.KeyDescendant]{
		target: t, columns: "NAME name, KIND kind, ORGANIZATION organization, MADE BY created_by, EXPIRES expires_at, ID id",
		emptyText: "It created no keys or setup links that are still valid.",
	}
	cmd := newCommandGroup("key", "Keys of the API for programs: each may do what its rights say", t,
		newShowCommand(n, "create", do.CreateKey, "Make a key and show it, this once", "domicile key create --name Payroll --right people:read --right teams:write --expires-in 90d"),
		newListCommand(n, "list", do.ListKeys, "List keys, and the browsers in which the console was opened"),
		newListCommand(descendants, "descendants", do.ListKeyDescendants, "List the keys and setup links that a key created, directly or through other keys"),
		newKeyRevokeCommand(descendants))
	cmd.PersistentFlags().StringVar(&t.owner, "of", "", "organization whose key it is: it acts as an owner there (the region's when not given)")
	return cmd
}

func newKeyRevokeCommand(n resource[api.KeyDescendant]) *cobra.Command {
	o := api.Do.RevokeKey.Spec
	return newOperationCommand("revoke", o, "Revoke an API key, or sign out a browser", func(cmd *cobra.Command, args []string, in any) error {
		// Revoke the key even if listing its descendants fails, because nodes of earlier releases do not support that
		// operation.
		created, listErr := callOperation(n.target, cmd, api.Do.ListKeyDescendants, args, nil)
		if err := n.target.send(cmd, o, args, in, nil); err != nil {
			return err
		}
		if listErr != nil {
			cmd.PrintErrf("Could not list what the key created: %s\n", sanitize(listErr.Error()))
		}
		out, message := cmd.OutOrStdout(), "Key "+args[0]+" is revoked."
		switch cascade := cmd.Flag("cascade").Value.String() == "true"; {
		case len(created.Descendants) == 0:
			return n.target.PrintResult(out, "%s", message)
		case cascade:
			message += " So are the keys and setup links that it created."
		default:
			message += " The keys and setup links that it created still work; to revoke them, repeat the command with --cascade."
		}
		if !n.target.IsJSON() {
			if err := n.target.PrintResult(out, "%s", message); err != nil {
				return err
			}
		}
		return n.target.print(out, struct {
			Message string `json:"message"`
			api.KeyDescendants
		}{message, created}, listTable(created.Descendants, n.columns, nil, n.emptyText))
	})
}

func newSetupLinkCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := resource[api.CreatedSetupLink]{
		target: t, columns: "FOR name, STEPS steps, MADE BY created_by, OPENED opened_at, EXPIRES expires_at, ID id", emptyText: "No setup links.", firstRows: "url",
	}
	return newCommandGroup("setup-link", "Links for an organization's administrators without an account, who connect its identity provider", t,
		newShowCommand(n, "create", do.CreateSetupLink, "Make a link and show it, this once", "domicile setup-link create acme --name it@acme.example --step sign-in --step domains"),
		newListCommand(n, "list", do.ListSetupLinks, ""),
		newActionCommand(t, "revoke", do.RevokeSetupLink, "Refuse a link, and whoever opened it, from now on", "Link %s is revoked."))
}

func newConsoleCommand() *cobra.Command {
	t := new(target)
	cmd := &cobra.Command{
		Use: "console", Short: "Print a link that opens the console in your browser", Args: ValidateArgs(cobra.NoArgs),
		Long: "Prints a link that opens the console in one browser, once, within ten minutes. The browser acts as the operator for 12 hours,\n" +
			"or until domicile key revoke ends that.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			link, err := callOperation(t, cmd, api.Do.CreateConsoleLink, nil, nil)
			if err != nil {
				return err
			}
			if t.IsJSON() {
				return printJSON(cmd.OutOrStdout(), link)
			}
			_, err = fmt.Fprintln(cmd.OutOrStdout(), string(link.URL))
			return err
		},
	}
	t.addFlags(cmd)
	return cmd
}
