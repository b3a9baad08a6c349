package cli

import (
	"domicile/internal/api"

	"github.com/spf13/cobra"
)

func newBreakGlassCommand() *cobra.Command {
	t := new(target)
	res := resource[api.BreakGlassAccount]{target: t, columns: "EMAIL email, STATUS status, USERS users", emptyText: "No break-glass accounts."}
	return newCommandGroup("break-glass", "See and clear the marks that leavers have left on break-glass accounts", t,
		newListCommand(res, "list", api.Do.ListBreakGlassAccounts, "List the break-glass accounts, and whether they work"),
		&cobra.Command{
			Use: "clear-mark ORGANIZATION EMAIL", Short: "Let a leaver's break-glass account work again, with its passkeys and recovery codes",
			Args: ValidateArgs(cobra.ExactArgs(2)),
			RunE: func(cmd *cobra.Command, args []string) error {
				return t.runOperationAndReport(cmd, api.Do.ClearBreakGlassMark.Spec, args[:1], api.BreakGlassChoice{Email: args[1]},
					"The break-glass account %s is active.", args[1])
			},
		})
}
