package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newOrgRestoreCommand(t *target) *cobra.Command {
	o := api.Do.RecoverOrganization
	var dryRun, yes bool
	cmd := newOperationCommand("restore", o.Spec, "Restore an organization from a backup",
		func(cmd *cobra.Command, args []string, in any) error {
			body := make(map[string]any)
			if fields, ok := in.(map[string]any); ok {
				maps.Copy(body, fields)
			}
			plan, err := sendRestoreRequest(t, cmd, api.Do.PreviewRecovery, args, body)
			if err != nil {
				return err
			}
			printSteps := func(r *api.Recovered, doneLabel string) error {
				return errors.Join(t.printRestoreSteps(cmd, r, doneLabel), printConnectionsCommand(cmd, args[0], body, r))
			}
			if dryRun {
				return printSteps(&plan, "possible")
			}
			if err := confirmRestorePlan(cmd, &plan, yes, printSteps); err != nil {
				return err
			}
			// Select exactly the previewed state, so that a repeated request does the same. A timestamp might then match a later one, and a
			// slug another deleted organization. This is why --yes does not skip the preview.
			body["backup"] = plan.Source()
			for total := (api.Recovered{}); ; {
				result, err := sendRestoreRequest(t, cmd, o, args, body)
				if err != nil {
					return err
				}
				next := mergeRestoreResults(total, result)
				if next.UndoBackup != total.UndoBackup || next.UndoBackup != "" && len(next.UndoAlso) > len(total.UndoAlso) {
					body["without_undo"] = true
					cmd.PrintErrf("To undo this restore, run: %s\n", formatUndoCommand(args[0], &next))
				}
				if total = next; total.Remaining == 0 {
					return errors.Join(printSteps(&total, "done"), checkRestoreComplete(&total))
				}
				cmd.PrintErrf("%d steps done, %d left\n", total.Applied, total.Remaining)
			}
		})
	cmd.Long = "Restores items that were manually deleted or changed since the backup, including invited users, teams, group mappings\nand roles. Changes made by the identity provider are kept. An item that was revoked, replaced, disabled or withheld is\nrestored only if you pass its ID with --also. So is any change to where users sign in, such as a deleted connection.\nThe command shows a preview first.\nTo restore a deleted organization, specify its slug or ID. The deletion is undone before anything else is restored.\nIf the command is interrupted, run it again to apply the remaining steps."
	cmd.Example = "domicile org restore acme --from 2026-12-22T20:00:00Z --dry-run\n" +
		"domicile org restore acme --from us-20261222T200000Z.backup --only teams --only rules\n" +
		"domicile org restore acme"
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "show what would be restored, without changing anything")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

// mergeRestoreResults adds the result of one restore request to the running total.
//
// Every response repeats the steps that cannot be applied, so only the latest copy of each is kept. One failure is
// reported only once and is never dropped: that a deleted organization could not reclaim its name.
func mergeRestoreResults(total, result api.Recovered) api.Recovered {
	earlier := slices.DeleteFunc(total.Steps, func(s api.RecoveryStep) bool {
		return s.Outcome != "done" && (s.Part != "settings" || s.Change != "returns")
	})
	seen := make(map[string]bool, len(earlier))
	for _, step := range earlier {
		seen[step.ID] = true
	}
	// Drop the steps for any --also IDs that an earlier request already handled.
	later := slices.DeleteFunc(result.Steps, func(s api.RecoveryStep) bool { return s.Part == "" && seen[s.ID] })
	result.Steps = append(earlier, later...)
	for i, route := range result.Routes { // keep the routes from before the first request
		if j := slices.IndexFunc(total.Routes, func(r api.RecoveryRoute) bool { return r.Domain == route.Domain }); j >= 0 {
			result.Routes[i].Current = total.Routes[j].Current
		}
	}
	result.Applied = total.Applied + result.Applied
	result.Gain = total.Gain + result.Gain
	result.Lose = total.Lose + result.Lose
	result.UndoBackup, result.Doubts = cmp.Or(total.UndoBackup, result.UndoBackup), append(total.Doubts, result.Doubts...)
	result.UndoAlso = slices.Compact(slices.Sorted(slices.Values(slices.Concat(total.UndoAlso, result.UndoAlso))))
	return result
}

func formatUndoCommand(organization string, r *api.Recovered) string {
	return formatRestoreCommand(organization, api.Recovery{Backup: r.UndoBackup, RemoveNewer: true, ExtraIDs: r.UndoAlso})
}

// printConnectionsCommand repeats the user's command with the steps that restore where users sign in, if any are not selected.
func printConnectionsCommand(cmd *cobra.Command, organization string, body map[string]any, r *api.Recovered) error {
	if len(r.ConnectionsAlso) == 0 {
		return nil
	}
	var in api.Recovery
	encoded, err := json.Marshal(body)
	if err = errors.Join(err, json.Unmarshal(encoded, &in)); err != nil {
		return err
	}
	in.Backup, in.ExtraIDs = r.Source(), append(in.ExtraIDs, r.ConnectionsAlso...)
	cmd.PrintErrln(sanitize("To also restore the connections and domains, run: " + formatRestoreCommand(organization, in)))
	return nil
}

func formatRestoreCommand(organization string, in api.Recovery) string {
	args := []string{"domicile org restore", organization, "--from", in.Backup}
	for _, part := range in.Parts {
		args = append(args, "--only", part)
	}
	if in.RemoveNewer {
		args = append(args, "--exactly")
	}
	for _, id := range in.ExtraIDs {
		args = append(args, "--also", id)
	}
	return strings.Join(args, " ")
}

// backupRetryTimeout is how long the client waits for a region to read a backup. While the region is reading, it
// responds with Retry-After.
const backupRetryTimeout = 10 * time.Minute

// enableRetriesDuringBackup makes the client retry while the region is busy with a backup. The client does not retry errors
// from the backup location.
func (c *client) enableRetriesDuringBackup() {
	c.retryTimeout = backupRetryTimeout
	c.maxRetryAfter = api.BackupLocationRetry
}

// sendRestoreRequest sends one request that either restores an organization or previews the restore.
func sendRestoreRequest(
	t *target, cmd *cobra.Command, o api.Operation[api.Recovery, api.Recovered], args []string, in any,
) (result api.Recovered, err error) {
	c, path, err := t.resolvePath(cmd, o.Spec, args)
	if name, ok := errors.AsType[organizationNotFoundError](err); ok { // a deleted organization may still be in the backup
		c, err = t.client()
		path = strings.Replace(o.Spec.Path, ":id", url.PathEscape(string(name)), 1)
	}
	if err != nil {
		return result, err
	}
	c.enableRetriesDuringBackup()
	defer showWaitingMessage(t.progress, "the region to read the backup and process the changes")()
	err = c.forOperation(o.Spec).call(cmd.Context(), o.Spec.Method, path, in, &result)
	return result, err
}

// confirmRestorePlan prints the plan and asks for confirmation, unless --yes was given.
func confirmRestorePlan(cmd *cobra.Command, plan *api.Recovered, yes bool, printSteps func(*api.Recovered, string) error) error {
	switch {
	case yes:
		return nil
	case !isInteractive(cmd):
		return UsageErrorf("confirmation required: preview with --dry-run, then add --yes to apply the changes")
	}
	if err := printSteps(plan, "possible"); err != nil {
		return err
	}
	return promptYesNo(cmd, fmt.Sprintf("Apply these %d steps?", plan.Applied+plan.Remaining))
}

// printRestoreSteps prints the steps of a restore and the number of users who gain or lose access.
func (t *target) printRestoreSteps(cmd *cobra.Command, r *api.Recovered, doneLabel string) error {
	if err := t.print(cmd.OutOrStdout(), r, newRestoreStepsTable(r, doneLabel)); err != nil {
		return err
	}
	cmd.PrintErrf("Backup: %s. Users who gain access: %d. Users who lose access: %d.\n", r.Source(), r.Gain, r.Lose)
	for _, route := range r.Routes {
		cmd.PrintErrln(sanitize(describeRoute(route)))
	}
	if len(r.Doubts) > 0 {
		cmd.PrintErrln("The deleted organization has no saved copy, so it returns locked. Review these warnings:")
	}
	for _, doubt := range r.Doubts {
		cmd.PrintErrln("  - " + sanitize(doubt))
	}
	if r.Remaining > 0 {
		cmd.PrintErrf("The preview timed out and is INCOMPLETE. The counts omit the remaining %d steps. Use --only to preview one part at a time.\n", r.Remaining)
	}
	return nil
}

// describeRoute says where a domain's users sign in after a restore.
func describeRoute(route api.RecoveryRoute) string {
	describe := func(c *api.RoutedConnection) string {
		if c == nil {
			return "no connection"
		}
		return fmt.Sprintf("%s (%s, %s)", c.Name, c.ID, c.Issuer)
	}
	text := fmt.Sprintf("Sign-ins for %s go to %s", cmp.Or(route.Domain, "the organization's link"), describe(route.New))
	if !route.Changes() {
		return text + ", as before."
	}
	return text + " INSTEAD OF " + describe(route.Current) + "."
}

// checkRestoreComplete returns an error if any step of the restore was rejected.
func checkRestoreComplete(r *api.Recovered) error {
	rejected := 0
	for _, step := range r.Steps {
		if step.Outcome == "refused" {
			rejected++
		}
	}
	if rejected == 0 {
		return nil
	}
	return fmt.Errorf("could not apply %d of the steps; see above for details", rejected)
}

// newRestoreStepsTable returns a table with one row for each field that a restore step changes. Steps that were applied
// (or would be, in a preview) show doneLabel as their outcome.
func newRestoreStepsTable(r *api.Recovered, doneLabel string) table {
	tbl := table{
		headers:   []string{"PART", "CHANGE", "NAME", "ID", "OUTCOME", "FIELD", "CURRENT", "NEW"},
		emptyText: "Nothing to restore: no items in the backup are missing from the organization.",
	}
	outcomes := map[string]string{"done": doneLabel, "chosen": "only with --also", "untried": "not tried"}
	for _, step := range r.Steps {
		outcome := cmp.Or(outcomes[step.Outcome], step.Outcome)
		if step.WidensAccess {
			outcome += ", WIDENS ACCESS"
		}
		row := []string{step.Part, step.Change, step.Name, step.ID, strings.TrimSuffix(outcome+": "+step.Reason, ": ")}
		if len(step.Fields) == 0 {
			tbl.rows = append(tbl.rows, append(row, "", "", ""))
		}
		for _, field := range step.Fields {
			if field.Hidden {
				field.Current, field.New = "(hidden)", "(hidden)"
			}
			tbl.rows = append(tbl.rows, append(row, field.Field, orDash(field.Current), orDash(field.New)))
			row = make([]string, len(row))
		}
	}
	return tbl
}
