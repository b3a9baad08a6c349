package cli

import (
	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newTokenCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.CreatedScimToken]{
		target: t, columns: "NAME name, ENDS WITH hint, CREATED created_at, EXPIRES expires_at, LAST USED last_used_at, FROM last_ip, ID id", emptyText: "No SCIM tokens.", firstRows: "token, scim base",
		omitRows: func(*api.CreatedScimToken) []string { return []string{"made by", "maker has left"} },
	}
	return newCommandGroup("token", "Manage an organization's SCIM bearer tokens", t,
		withDefaultName(newShowCommand(res, "create", do.CreateScimToken,
			"Create a SCIM token and print it; the token is shown only once",
			"domicile token create acme --name Okta --expires-in 365d")),
		newListCommand(res, "list", do.ListScimTokens, "List an organization's SCIM tokens", "domicile token list acme"),
		newActionCommand(t, "revoke", do.RevokeScimToken, "Revoke a SCIM token", "Revoked token %s.",
			"domicile token revoke acme TOKEN-ID"))
}

// withDefaultName sets the default of the --name flag to "SCIM". It is used for commands that create a SCIM credential.
func withDefaultName(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.Flag("name").DefValue = "SCIM"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("name") {
			if err := cmd.Flags().Set("name", "SCIM"); err != nil {
				return err
			}
		}
		return run(cmd, args)
	}
	return cmd
}
