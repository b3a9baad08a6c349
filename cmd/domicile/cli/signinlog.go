package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/collections"
	"domicile/oidc"
)

func newSignInCommand() *cobra.Command {
	t := new(target)
	res := resource[api.SignInRow]{
		target: t, emptyText: "No entries.",
		columns: "AT at, WAY way, USER, OUTCOME, REFERENCE reference, BROWSER agent, FROM address, MEASURES measures, RULE rule, ID id",
		computed: map[string]func(*api.SignInRow) string{
			"USER":    formatSignInUser,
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
		t, list, newSignInGetCommand(t), newSignInPreviewCommand(t))
}

func newSignInGetCommand(t *target) *cobra.Command {
	res := resource[api.SignInEntry]{target: t, firstRows: "id, at, outcome, user name, connection name, rule", extraRows: signInDetailRows}
	return newShowCommand(res, "get", api.Do.GetSignIn, "Show a sign-in, including what the identity provider sent",
		"domicile sign-in get acme 1042.0")
}

func newSignInPreviewCommand(t *target) *cobra.Command {
	return newShowCommand(resource[api.SignInPreview]{target: t, extraRows: unlistedUsersRow}, "preview", api.Do.PreviewSignIn,
		"Preview who would be signed out or locked out by a change",
		"domicile sign-in preview acme --require-sso", "domicile sign-in preview acme --session-lifetime 1h",
		"domicile sign-in preview acme --delete-domain acme.example")
}

// unlistedUsersRow returns a row that says that a preview lists only some of its users, or nothing if it lists all of them.
func unlistedUsersRow(p *api.SignInPreview) [][]string {
	lockedOut, sessions := p.LockedOut, p.Sessions
	for _, person := range p.People {
		if person.Locked {
			lockedOut--
		}
		sessions -= person.Sessions
	}
	if lockedOut == 0 && sessions == 0 {
		return nil
	}
	return [][]string{{"note", fmt.Sprintf("only the first %d affected users are listed", len(p.People))}}
}

// signInDetailRows returns a row for each detail that an entry has.
func signInDetailRows(e *api.SignInEntry) [][]string {
	a := cmp.Or(e.Account, new(api.HeldAccount))
	rows := [][]string{
		{"may belong to", formatSignInCandidates(e.Candidates)},
		{"account name", a.Name}, {"account email", a.Email}, {"account user names", strings.Join(a.UserNames, ", ")},
		{"account subject", a.Subject}, {"account external id", a.ExternalID},
		{"typed address (not verified)", e.TypedEmail}, {"provider's error (not verified)", e.ProviderError},
	}
	return slices.DeleteFunc(rows, func(row []string) bool { return row[1] == "" })
}

func formatSignInCandidates(candidates []api.SignInCandidate) string {
	return strings.Join(collections.Map(candidates, func(c api.SignInCandidate) string { return c.UserName }), " or ")
}

// formatSignInUser says who signed in or tried to.
func formatSignInUser(r *api.SignInRow) string {
	if r.Unverified {
		return r.TypedEmail + " (not verified)"
	}
	name := orDash(cmp.Or(r.Email, r.UserName, r.User))
	if len(r.Candidates) > 1 {
		name += " (" + formatSignInCandidates(r.Candidates) + ")"
	}
	return name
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
