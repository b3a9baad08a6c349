package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/internal/collections"
)

func newHoldCommand() *cobra.Command {
	t, do := new(target), api.Do
	res := resource[api.Hold]{
		target: t, emptyText: "No sign-ins are held.", table: newHoldTable,
		columns:  "CAUSE cause, EMAIL account.email, NAME account.name, CANDIDATES, REFERENCE reference, SINCE first_at, ID id",
		computed: map[string]func(*api.Hold) string{"CANDIDATES": formatCandidates},
	}
	refused := resource[api.RefusedAccount]{
		target: t, emptyText: "No accounts are refused.", columns: "EMAIL email, SINCE created_at, BY actor, ID id",
	}
	return newCommandGroup("hold", "Say who somebody is, when a sign-in is held or the Google Workspace sync asks", t,
		newListCommand(res, "list", do.ListHolds, "", "domicile hold list acme"),
		newShowCommand(res, "get", do.GetHold, "Show a held sign-in beside the users whose account it may be"),
		newHoldResolveCommand(t), newHoldResolveAllCommand(t),
		newListCommand(refused, "refused", do.ListRefusedAccounts, ""),
		newActionCommand(t, "allow", do.AllowAccount, "", "Account %s is no longer refused."))
}

func formatCandidates(hold *api.Hold) string {
	return strings.Join(collections.Map(hold.Candidates, func(c api.HoldCandidate) string { return c.UserName }), ", ")
}

// newHoldTable shows the account and its candidates in one column each.
func newHoldTable(hold *api.Hold) table {
	a := &hold.Account
	rows := [][]string{
		{"", "ACCOUNT"}, {"user name", strings.Join(a.UserNames, ", ")}, {"email", a.Email}, {"name", a.Name},
		{"external id", a.ExternalID}, {"subject", a.Subject}, {"state", ""}, {"roles", ""}, {"teams", ""}, {"user id", ""},
	}
	if a.Email != "" && !a.EmailVerified {
		rows[2][1] += " (not verified)"
	}
	for _, c := range hold.Candidates {
		subject := ""
		if c.Link != nil {
			subject = c.Link.Subject
		}
		for i, value := range []string{
			"USER", c.UserName, strings.Join(c.Emails, ", "), c.DisplayName, c.ExternalID, subject, c.State,
			strings.Join(append([]string{c.Role}, c.Roles...), ", "), strings.Join(c.Teams, ", "), c.User,
		} {
			rows[i] = append(rows[i], value)
		}
	}
	for _, row := range rows[1:] {
		for i := range row {
			row[i] = orDash(row[i])
		}
	}
	return table{rows: append(rows, []string{"reference", orDash(hold.Reference)}, []string{"version", fmt.Sprint(hold.Version)},
		[]string{"cause", hold.Cause + ": " + hold.Detail})}
}

var holdAnswers = []string{"same-person", "different-person", "refuse"}

func newHoldResolveCommand(t *target) *cobra.Command {
	var in api.HoldAnswer
	cmd := &cobra.Command{
		Use:   "resolve ORGANIZATION ID " + strings.Join(holdAnswers, "|"),
		Short: "Answer a held sign-in",
		Long: "same-person links the account to a user, and unlinks that user's other account. different-person creates a user if the\n" +
			"connection allows just-in-time users, or if directory sync has reused a record. refuse keeps the account out.\n\n" +
			"For the cause google_account, different-person lets the next run of the Google Workspace sync create the user. The person\n" +
			"sees no reference until they sign in with Google.\n\n" +
			"For the cause blocked_person, different-person activates the new user, and the other answers block them.\n\n" +
			"For the cause twin_of_leaver, different-person activates the user, and same-person deactivates them. To answer different-person\n" +
			"before anybody leaves, find the ID with 'domicile hold list ORGANIZATION --cause twin'.",
		Example: "domicile hold resolve acme HOLD-ID same-person\ndomicile hold resolve acme HOLD-ID different-person --delete-holder",
		Args:    ValidateArgs(cobra.ExactArgs(3)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if in.Answer = strings.ReplaceAll(args[2], "-", "_"); !slices.Contains(holdAnswers, strings.ReplaceAll(args[2], "_", "-")) {
				return UsageErrorf("the answer must be same-person, different-person or refuse")
			}
			if in.Version == 0 {
				hold, err := callOperation(t, cmd, api.Do.GetHold, args[:2], nil)
				if err != nil {
					return err
				}
				in.Version = hold.Version
			}
			done, err := callOperation(t, cmd, api.Do.ResolveHold, args[:2], in)
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), done, newAnswerTable(&done))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&in.User, "user", "", "ID or user name of the account's user (default: the only candidate)")
	flags.StringVar(&in.Reference, "reference", "", "the code that the person sees; required if the user is an owner")
	flags.BoolVar(&in.DeleteHolder, "delete-holder", false, "delete the user who has the account's address")
	flags.StringVar(&in.HolderEmail, "holder-email", "", "give the user who has the account's address this one instead")
	flags.StringArrayVar(&in.KeepGroups, "keep-group", nil, "ID of a privileged group that the new user of a reused record keeps")
	flags.Uint64Var(&in.Version, "version", 0, "fail if the held sign-in has changed since 'domicile hold get' showed this version")
	flags.BoolVar(&in.DryRun, "dry-run", false, "show the result without changing anything")
	return cmd
}

func newAnswerTable(done *api.HoldAnswered) table {
	user := orDash(done.UserName)
	if done.Created {
		user += " (new)"
	}
	rows := [][]string{{"user", user}, {"can sign in", fmt.Sprint(done.SignsIn)}}
	for _, link := range done.Unlinked {
		rows = append(rows, []string{"unlinked", link.Subject + " from " + link.UserName})
	}
	for label, id := range map[string]string{"deleted user": done.Deleted, "renamed user": done.Renamed} { // At most one is set.
		if id != "" {
			rows = append(rows, []string{label, id})
		}
	}
	for _, group := range done.PrivilegedGroups {
		label, roles := "left group", slices.Clone(group.Roles)
		if group.Kept {
			label = "kept group"
		}
		for _, team := range group.Teams {
			roles = append(roles, "administrator of "+team)
		}
		rows = append(rows, []string{label, fmt.Sprintf("%s (%s): %s", group.Name, group.ID, strings.Join(roles, ", "))})
	}
	if done.DryRun {
		rows = append(rows, []string{"dry run", "nothing was changed"})
	}
	return table{rows: rows}
}

func newHoldResolveAllCommand(t *target) *cobra.Command {
	var cause string
	var dryRun, yes bool
	cmd := &cobra.Command{
		Use:     "resolve-all ORGANIZATION --cause CAUSE",
		Short:   "Answer all held sign-ins with one cause as the same person",
		Long:    "Links each account to its only candidate. Owners, administrators and unclear cases are skipped.",
		Example: "domicile hold resolve-all acme --cause changed_external_id --dry-run",
		Args:    ValidateArgs(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case cause == "":
				return UsageErrorf("--cause is required; 'domicile hold list' shows the causes")
			case dryRun && yes:
				return UsageErrorf("--dry-run and --yes cannot be used together")
			}
			done, err := callOperation(t, cmd, api.Do.ResolveHolds, args, api.HoldsAnswer{Cause: cause, DryRun: true})
			if err == nil && !dryRun && !yes {
				err = confirmBulkAnswer(cmd, done.Count)
			}
			if err == nil && !dryRun {
				done, err = callOperation(t, cmd, api.Do.ResolveHolds, args, api.HoldsAnswer{Cause: cause, Version: done.Version})
			}
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), done, newBulkAnswerTable(&done))
		},
	}
	cmd.Flags().StringVar(&cause, "cause", "", "the cause of the held sign-ins (required)")
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "list the answers without changing anything")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

func confirmBulkAnswer(cmd *cobra.Command, count int) error {
	if !isInteractive(cmd) {
		return UsageErrorf("nothing was changed; review the answers (%d) with --dry-run, and then add --yes", count)
	}
	return promptYesNo(cmd, fmt.Sprintf("Give each of these accounts (%d) its candidate's access?", count))
}

func newBulkAnswerTable(done *api.HoldsAnswered) table {
	rows := [][]string{{"ACCOUNT", "NAME", "USER", "RESULT"}}
	add := func(hold *api.Hold, result string) {
		rows = append(rows, []string{orDash(hold.Account.Email), orDash(hold.Account.Name), formatCandidates(hold), result})
	}
	for _, hold := range done.Answered {
		add(&hold, "same person")
	}
	for _, skipped := range done.Skipped {
		add(&skipped.Hold, "skipped: "+skipped.Reason)
	}
	total := fmt.Sprintf("%d answered, %d skipped", done.Count, done.SkippedCount)
	if done.DryRun {
		total += " (dry run)"
	}
	return table{rows: append(rows, []string{"total", "", "", total})}
}

func newLinkCreateCommand(t *target) *cobra.Command {
	res := resource[api.HoldAnswered]{target: t, table: newAnswerTable}
	return newShowCommand(res, "create", api.Do.CreateLink, "Link an account to a user ahead of time, or move it from a duplicate",
		"domicile link create acme cy@agency.example --subject cy@agency.example",
		"domicile link create acme ann@acme.example --from ann.roe@acme.example --delete-duplicate")
}

func newAllowTakeoverCommand(t *target) *cobra.Command {
	res := resource[api.TakeoverPreview]{target: t, table: func(takeover *api.TakeoverPreview) table {
		rows := [][]string{{"USER", "LOSES GROUPS", "TEAMS", "ROLES"}}
		for _, u := range takeover.Users {
			rows = append(rows, []string{
				u.UserName, strings.Join(u.Groups, ", "), orDash(strings.Join(u.Teams, ", ")), orDash(strings.Join(u.Roles, ", ")),
			})
		}
		return table{rows: append(rows, []string{"users", fmt.Sprint(takeover.Count)}, []string{"allowed", fmt.Sprint(takeover.Allowed)})}
	}}
	return newShowCommand(res, "allow-takeover", api.Do.AllowTakeover, "", "domicile user allow-takeover acme --dry-run")
}
