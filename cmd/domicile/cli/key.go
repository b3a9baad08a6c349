package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newKeyCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := noun[api.CreatedKey]{
		target: t, columns: "NAME name, ENDS WITH hint, RIGHTS rights, LIMITED TO organizations, MADE BY created_by, MAKER LEFT creator_left, " +
			"LAST USED last_used_at, EXPIRES expires_at, ID id", none: "No keys.", first: "key",
	}
	descendants := noun[api.KeyDescendant]{
		target: t, columns: "NAME name, KIND kind, ORGANIZATION organization, MADE BY created_by, EXPIRES expires_at, ID id",
		none: "It created no keys or setup links that are still valid.",
	}
	cmd := group("key", "Keys of the API for programs: each may do what its rights say", t,
		show(n, "create", do.CreateKey, "Make a key and show it, this once", "domicile key create --name Payroll --right people:read --right teams:write --expires-in 90d"),
		list(n, "list", do.ListKeys, "List keys, and the browsers in which the console was opened"),
		list(descendants, "descendants", do.ListKeyDescendants, "List the keys and setup links that a key created, directly or through other keys"),
		newKeyRevokeCommand(descendants))
	cmd.PersistentFlags().StringVar(&t.owner, "of", "", "organization whose key it is: it acts as an owner there (the region's when not given)")
	return cmd
}

func newKeyRevokeCommand(n noun[api.KeyDescendant]) *cobra.Command {
	o := api.Do.RevokeKey.Row
	return commandFor("revoke", o, "Revoke an API key, or sign out a browser", func(cmd *cobra.Command, args []string, in any) error {
		// The key is revoked even without the list: a node of an earlier release does not have it.
		created, listErr := call(n.target, cmd, api.Do.ListKeyDescendants, args, nil)
		if err := n.target.send(cmd, o, args, in, nil); err != nil {
			return err
		}
		if listErr != nil {
			cmd.PrintErrf("Could not list what the key created: %s\n", visible(listErr.Error()))
		}
		out, message := cmd.OutOrStdout(), "Key "+args[0]+" is revoked."
		switch cascade := cmd.Flag("cascade").Value.String() == "true"; {
		case len(created.Descendants) == 0:
			return n.target.Done(out, "%s", message)
		case cascade:
			message += " So are the keys and setup links that it created."
		default:
			message += " The keys and setup links that it created still work; to revoke them, repeat the command with --cascade."
		}
		if !n.target.IsJSON() {
			if err := n.target.Done(out, "%s", message); err != nil {
				return err
			}
		}
		return n.target.print(out, struct {
			Message string `json:"message"`
			api.KeyDescendants
		}{message, created}, listed(created.Descendants, n.columns, nil, n.none))
	})
}

func newSetupLinkCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := noun[api.CreatedSetupLink]{
		target: t, columns: "FOR name, STEPS steps, MADE BY created_by, OPENED opened_at, EXPIRES expires_at, ID id", none: "No setup links.", first: "url",
	}
	return group("setup-link", "Links for an organization's administrators without an account, who connect its identity provider", t,
		show(n, "create", do.CreateSetupLink, "Make a link and show it, this once", "domicile setup-link create acme --name it@acme.example --step sign-in --step domains"),
		list(n, "list", do.ListSetupLinks, ""),
		say(t, "revoke", do.RevokeSetupLink, "Refuse a link, and whoever opened it, from now on", "Link %s is revoked."))
}

func newConsoleCommand() *cobra.Command {
	t := new(target)
	cmd := &cobra.Command{
		Use: "console", Short: "Print a link that opens the console in your browser", Args: Arguments(cobra.NoArgs),
		Long: "Prints a link that opens the console in one browser, once, within ten minutes. The browser acts as the operator for 12 hours,\n" +
			"or until domicile key revoke ends that.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			link, err := call(t, cmd, api.Do.CreateConsoleLink, nil, nil)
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
	t.flags(cmd)
	return cmd
}
