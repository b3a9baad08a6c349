package cli

import (
	"slices"
	"strings"
	"time"

	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newCredentialsCommand() *cobra.Command {
	t := new(target)
	res := resource[api.Credentials]{
		target: t, columns: "EMAIL email, IS standing, PASSKEYS passkeys, LAST USED, CODES LEFT recovery_codes_left, CHANGED updated_at, ID id",
		emptyText: "No credentials.", computed: map[string]func(*api.Credentials) string{"LAST USED": formatLastUsed},
	}
	return newCommandGroup("credentials", "Manage the credentials of root users, break-glass accounts and invited users", t,
		newListCommand(res, "list", api.Do.ListCredentials,
			"List email addresses that have passkeys, recovery codes or an enrollment link"),
		newCredentialsDeleteCommand(t), newCredentialsMailCommand(t))
}

func newCredentialsDeleteCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "delete ORGANIZATION CREDENTIALS-ID|EMAIL",
		Short: "Delete all passkeys and recovery codes for an email address, and end the user's sessions",
		Args:  ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, path, err := t.resolvePath(cmd, api.Do.ListCredentials.Spec, args[:1])
			if err != nil {
				return err
			}
			all, err := listAll[api.Credentials](cmd.Context(), c, path, "credentials", nil, 0)
			if err != nil {
				return err
			}
			id := args[1]
			if i := slices.IndexFunc(all,
				func(cred api.Credentials) bool { return strings.EqualFold(cred.Email, id) }); i >= 0 {
				id = all[i].ID
			}
			return t.runOperationAndReport(cmd, api.Do.DeleteCredentials.Spec, []string{args[0], id}, nil,
				"Deleted the passkeys and recovery codes.")
		},
	}
}

func newCredentialsMailCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "mail ORGANIZATION EMAIL", Short: "Email an enrollment link for setting up passkeys and recovery codes",
		Args: ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.runOperationAndReport(cmd, api.Do.MailSetup.Spec, args[:1], api.SetupMail{Email: args[1]},
				"Sending an enrollment link to %s. The link can be used once and expires in 24 hours.", args[1])
		},
	}
}

// formatLastUsed returns the most recent time at which any passkey in c was used, or "never".
func formatLastUsed(c *api.Credentials) string {
	var last *time.Time
	for _, p := range c.Passkeys {
		if p.LastUsed != nil && (last == nil || p.LastUsed.After(*last)) {
			last = p.LastUsed
		}
	}
	return formatTimeOrNever(last)
}
