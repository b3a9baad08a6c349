package cli

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
	"domicile/text"
)

func newLossCommand() *cobra.Command {
	t := new(target)
	res := resource[api.Loss]{
		target: t, emptyText: "No access was lost in the last 30 days.",
		columns: "ID id, BEGUN begun_at, PEOPLE people, PLACES memberships, MUCH much, RESTORED restored, BY actor, LAST last_at, MOSTLY why",
	}
	return newCommandGroup("loss", "Review and restore access that users lost", t,
		newListCommand(res, "list", api.Do.ListLosses, "List records of lost access, newest first",
			"domicile loss list acme"), newLossGetCommand(t),
		newLossRestoreCommand(t), newEndRestorationCommand(t),
		newKeepRestorationCommand(t, "extend", api.Do.ExtendLossRestoration,
			"Let restored access last for 30 days from now, for all users or only for the specified ones",
			"Users whose restored access now ends in 30 days: %d"),
		newKeepRestorationCommand(t, "make-manual", api.Do.MakeLossRestorationManual,
			"Replace restored access with manual assignments, for all users or only for the specified ones",
			"Users whose restored access was made manual: %d"))
}

func newLossGetCommand(t *target) *cobra.Command {
	o := api.Do.GetLoss.Spec
	return newOperationCommand("get", o, "Show which access each user lost, and when, why and by whom it was removed",
		func(cmd *cobra.Command, args []string, _ any) error {
			c, path, err := t.resolvePath(cmd, o, args)
			if err != nil {
				return err
			}
			all, err := listAll[api.LossOfUser](cmd.Context(), c, path, "users", nil, 0)
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), all, newLostAccessTable(all))
		})
}

// newLostAccessTable returns a table with one row for each account, group, team or role that a user lost.
func newLostAccessTable(users []api.LossOfUser) table {
	tbl := table{
		headers:   []string{"USER", "NOW", "LOST", "AT", "WHY", "BY", "REQUEST", "ID", "RESTORED UNTIL"},
		emptyText: "None of the affected users exist anymore.",
	}
	for _, user := range users {
		for _, item := range user.Lost {
			at, until := "", ""
			if item.State == "restored" && user.RestoredUntil != nil {
				until = formatTime(*user.RestoredUntil)
			}
			if item.At != nil {
				at = formatTimeWithSeconds(*item.At)
			}
			tbl.rows = append(tbl.rows, []string{
				user.UserName, user.State, describeLostAccess(&item), at, item.Description, item.Actor, item.Request, user.ID, until,
			})
		}
	}
	return tbl
}

// describeLostAccess describes one item that a user lost. If the item's state has changed since the loss, the
// description includes the current state.
func describeLostAccess(item *api.LostThing) string {
	desc := "account"
	switch item.Kind {
	case "group":
		desc = "group " + cmp.Or(item.Name, "(name unknown)")
	case "team":
		desc = "team " + item.Name
		if item.Role != "member" {
			desc += ", as " + item.Role
		}
	case "role":
		desc = "role " + item.Role
	}
	if item.Settled {
		desc += " (settled)"
	} else if item.State != "lost" {
		desc += " (" + item.State + ")"
	}
	return desc
}

func newLossRestoreCommand(t *target) *cobra.Command {
	res := resource[api.LossRestored]{target: t, extraRows: describeRestoredUsers, omitRows: func(r *api.LossRestored) []string {
		if r.DryRun { // These rows would describe a restore that has not happened.
			return []string{"restored", "restored by", "restored until", "users changed"}
		}
		return nil
	}}
	cmd := &cobra.Command{
		Use:     "restore ORGANIZATION LOSS-ID [ID|NAME|EMAIL...]",
		Short:   "Restore lost access for all affected users, or only for the specified ones",
		Long:    "Restored access applies in addition to that from the identity provider, and role overrides that ended with the loss\nreturn as ordinary overrides. Restored access ends after 30 days, when a group grants it again, or with\n'domicile loss end'. A restored group membership also ends when the identity provider removes the user from the group.\nAccess that somebody ended in one of these two ways is restored again only for users whom you name.\nDeactivated users are not reactivated. To restore deleted users, run 'domicile user restore'.",
		Example: "domicile loss restore acme 4711 ada@acme.example\ndomicile loss restore acme 4711 --group IT --since '2026-12-22 20:14:03Z'",
		Args:    ValidateArgs(cobra.MinimumNArgs(2)),
	}
	people := cmd.Flags().StringArray("person", nil,
		"restore access only for the user with this ID, name or email address (repeatable)")
	groups := cmd.Flags().StringArray("group", nil,
		"restore only access that was lost through the group with this ID or name (repeatable)")
	since := cmd.Flags().String("since", "",
		"restore only access lost at or after this date or time (see 'domicile loss get')")
	until := cmd.Flags().String("until", "", "restore only access lost up to and including this date or time")
	dryRun := cmd.Flags().Bool("dry-run", false, "show each user's resulting roles without changing anything")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ids, err := t.resolveUsers(cmd, args[0], append(args[2:], *people...)...)
		if err != nil {
			return err
		}
		body := api.LossRestoration{Users: ids, Groups: append([]string{}, *groups...), DryRun: *dryRun}
		if body.Since, err = parseTimeFlag("since", *since, text.ParsePeriodStart); err != nil {
			return err
		}
		if body.Until, err = parseTimeFlag("until", *until, text.ParsePeriodEnd); err != nil {
			return err
		}
		return res.runAndPrint(cmd, api.Do.RestoreLoss.Spec, args[:2], body)
	}
	return cmd
}

// describeRestoredUsers returns the outcome of a restore, and a row with each user's resulting roles.
func describeRestoredUsers(r *api.LossRestored) [][]string {
	outcome := "Access was restored."
	switch {
	case r.Changed == 0:
		outcome = "Nothing to restore."
	case r.DryRun:
		outcome = "Nothing was changed, because this is a dry run."
	}
	rows := [][]string{{"result", outcome}}
	for _, user := range r.Users {
		var roles []string
		for _, team := range user.Teams {
			roles = append(roles, team.Role+" of team "+team.Name)
		}
		roles = append(roles, user.Role+" of the organization")
		rows = append(rows, []string{"user", user.UserName + ": " + strings.Join(append(roles, user.Roles...), ", ")})
	}
	return rows
}

// parseTimeFlag parses the value of --since or --until, which is a date or a timestamp as printed in tables. For
// --since it returns the start of that day or second, and for --until the end. It returns nil if the value is empty.
func parseTimeFlag(flag, value string, normalize func(string) (string, error)) (*time.Time, error) {
	normalized, err := normalize(value)
	if err != nil {
		return nil, UsageErrorf("--%s: %s", flag, err)
	}
	at, err := time.Parse(time.RFC3339, normalized)
	if err != nil { // the flag is empty
		return nil, nil
	}
	if _, err := text.ParseDate(value); flag == "until" && err == nil {
		at = at.Add(-time.Microsecond) // the date was normalized to the start of the next day
	} else if flag == "until" && at.Nanosecond() == 0 {
		at = at.Add(time.Second - time.Microsecond) // include the whole second, because tables omit fractions
	}
	return &at, nil
}

func newEndRestorationCommand(t *target) *cobra.Command {
	return &cobra.Command{
		Use:   "end ORGANIZATION LOSS-ID [ID|NAME|EMAIL...]",
		Short: "Revoke previously restored access for all users, or only for the specified ones",
		Args:  ValidateArgs(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ids, err := t.resolveUsers(cmd, args[0], args[2:]...)
			if err != nil {
				return err
			}
			if len(ids) == 0 {
				ids = []string{""} // an empty ID selects all users
			}
			ended := false
			for _, id := range ids {
				_, err = callOperation(t, cmd, api.Do.EndLossRestoration, args[:2], url.Values{"user": {id}})
				if err != nil && errorStatus(err) != http.StatusNotFound { // A user without restored access is skipped.
					return err
				}
				if err != nil && len(ids) > 1 {
					cmd.PrintErrf("Skipped %s, who has no access that was restored from this loss.\n", sanitize(id))
				}
				ended = ended || err == nil
			}
			if !ended {
				return err
			}
			return t.PrintResult(cmd.OutOrStdout(), "Revoked the access that was restored from loss %s.", args[1])
		},
	}
}

func newKeepRestorationCommand(
	t *target, name string, operation api.Operation[api.RestoredUsers, api.RestorationKept], short, done string,
) *cobra.Command {
	return &cobra.Command{
		Use:     name + " ORGANIZATION LOSS-ID [ID|NAME|EMAIL...]",
		Short:   short,
		Example: "domicile loss " + name + " acme 4711 ada@acme.example",
		Args:    ValidateArgs(cobra.MinimumNArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ids, err := t.resolveUsers(cmd, args[0], args[2:]...)
			if err != nil {
				return err
			}
			kept, err := callOperation(t, cmd, operation, args[:2], api.RestoredUsers{Users: ids})
			if err != nil {
				return err
			}
			return t.print(cmd.OutOrStdout(), kept, table{emptyText: fmt.Sprintf(done, kept.Changed)})
		},
	}
}
