package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newTokenCommand() *cobra.Command {
	t, do := new(target), api.Do
	n := noun[api.CreatedScimToken]{
		target: t, columns: "NAME name, ENDS WITH hint, CREATED created_at, EXPIRES expires_at, LAST USED last_used_at, FROM last_ip, ID id", none: "No tokens.", first: "token, scim base",
	}
	return group("token", "SCIM bearer tokens of an organization", t,
		named(show(n, "create", do.CreateScimToken, "Make a token and show it, this once")),
		list(n, "list", do.ListScimTokens, "List an organization's tokens"),
		say(t, "revoke", do.RevokeScimToken, "Refuse a token from now on", "Token %s is revoked."))
}

// named gives a SCIM credential a default name.
func named(cmd *cobra.Command) *cobra.Command {
	make := cmd.RunE
	cmd.Flag("name").DefValue = "SCIM"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("name") {
			if err := cmd.Flags().Set("name", "SCIM"); err != nil {
				return err
			}
		}
		return make(cmd, args)
	}
	return cmd
}
