package cli

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/oidc"
)

func newSignInCommand() *cobra.Command {
	t := new(target)
	res := resource[api.SignInRow]{
		target: t, emptyText: "No entries.",
		columns: "AT at, WAY way, USER, OUTCOME, REFERENCE reference, BROWSER agent, FROM address, MEASURES measures, RULE rule",
		computed: map[string]func(*api.SignInRow) string{
			"USER":    func(r *api.SignInRow) string { return orDash(cmp.Or(r.Email, r.UserName, r.User)) },
			"OUTCOME": formatSignInOutcome,
		},
	}
	list := newLogListCommand(res, api.Do.ListSignIns, "List successful and refused sign-ins, newest first")
	list.Long = "Lists successful and refused sign-ins, newest first. Refused sign-ins appear after a delay of a few seconds."
	list.Example = "domicile sign-in list acme --reference 4F2A9C01\ndomicile sign-in list acme --refused --limit 0"
	refused := list.Flags().Bool("refused", false, "list only refused sign-ins")
	run := list.RunE
	list.RunE = func(cmd *cobra.Command, args []string) error {
		if *refused {
			if err := cmd.Flags().Set("outcome", "refused"); err != nil {
				return err
			}
		}
		return run(cmd, args)
	}
	return newCommandGroup("sign-in", "Inspect an organization's sign-ins and preview changes to its sign-in settings",
		t, list, newSignInPreviewCommand(t))
}

func newSignInPreviewCommand(t *target) *cobra.Command {
	return newShowCommand(resource[api.SignInPreview]{target: t}, "preview", api.Do.PreviewSignIn,
		"Preview who would be signed out or locked out by a change",
		"domicile sign-in preview acme --require-sso", "domicile sign-in preview acme --delete-domain acme.example")
}

// formatSignInOutcome formats the outcome of a sign-in.
func formatSignInOutcome(r *api.SignInRow) string {
	switch {
	case r.More > 0:
		return fmt.Sprintf("%s, and %d more", r.Exact, r.More)
	case oidc.IsKeptOut(r.Measures):
		return r.Exact + ": kept out until an owner readmits the account"
	case r.Reason != "":
		return r.Exact
	case r.Evidence != "":
		return "signed in, linked by " + r.Evidence
	case r.Linked:
		return "signed in, linked"
	default:
		return "signed in"
	}
}
