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
	n := resource[api.Credentials]{
		target: t, columns: "EMAIL email, IS standing, PASSKEYS passkeys, LAST USED, CODES LEFT recovery_codes_left, CHANGED updated_at, ID id",
		emptyText: "No credentials.", computed: map[string]func(*api.Credentials) string{"LAST USED": formatLastUsed},
	}
	return newCommandGroup("credentials", "What root users, break-glass addresses and invited people sign in with", t,
		newListCommand(n, "list", api.Do.ListCredentials, "List addresses with passkeys, recovery codes or a link to set them up"), newCredentialsDeleteCommand(t), newCredentialsMailCommand(t))
}

func newCredentialsDeleteCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "delete ORGANIZATION CREDENTIALS-ID|EMAIL", Short: "Delete an address's passkeys and recovery codes, and end its sessions",
		Args: ValidateArgs(cobra.ExactArgs(2)),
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
			if i := slices.IndexFunc(all, func(cred api.Credentials) bool { return strings.EqualFold(cred.Email, id) }); i >= 0 {
				id = all[i].ID
			}
			return t.sendAndReport(cmd, api.Do.DeleteCredentials.Spec, []string{args[0], id}, nil, "Passkeys and recovery codes are gone.")
		},
	}
}

func newCredentialsMailCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use: "mail ORGANIZATION EMAIL", Short: "Mail an address the link to set up passkeys and recovery codes",
		Args: ValidateArgs(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return t.sendAndReport(cmd, api.Do.MailSetup.Spec, args[:1], api.SetupMail{Email: args[1]}, "A link is on its way to %s; it works for 24 hours, and once.", args[1])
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
