package cli

import (
	"cmp"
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
	cmd := newOperationCommand("restore", o.Spec, "Bring an organization back to what a backup has of it", func(cmd *cobra.Command, args []string, in any) error {
		body := make(map[string]any)
		if fields, ok := in.(map[string]any); ok {
			maps.Copy(body, fields)
		}
		plan, err := sendRecovery(t, cmd, api.Do.PreviewRecovery, args, body)
		if err != nil {
			return err
		}
		if dryRun {
			return t.printRecovery(cmd, &plan, "possible")
		}
		if err := confirmRecovery(cmd, t, &plan, yes); err != nil {
			return err
		}
		body["backup"] = plan.Backup.Name // pin the backup, because a time could select a different one by now
		for total := (api.Recovered{}); ; {
			result, err := sendRecovery(t, cmd, o, args, body)
			if err != nil {
				return err
			}
			next := mergeRecovery(total, result)
			if next.Undo != total.Undo || next.Undo != "" && len(next.UndoAlso) > len(total.UndoAlso) {
				body["without_undo"] = true
				cmd.PrintErrf("To undo this: %s\n", undoCommand(args[0], &next))
			}
			if total = next; total.Left == 0 {
				return errors.Join(t.printRecovery(cmd, &total, "done"), checkRecoveryComplete(&total))
			}
			cmd.PrintErrf("%d steps done, %d left\n", total.Done, total.Left)
		}
	})
	cmd.Long = "Who and what was deleted or changed by hand since the backup comes back: invited users, teams, rules, roles, connections and more.\n" +
		"What the identity provider did stays, and so does what was revoked, replaced, disabled or withheld, unless its id is given with --also.\n" +
		"A preview is shown first. A deleted organization, named by its slug or id, first returns as it was when it was deleted.\n" +
		"Run the command again if it was interrupted: it goes on with what is left."
	cmd.Example = "domicile org restore acme --from 2026-12-22T20:00:00Z --dry-run\n" +
		"domicile org restore acme --from us-20261222T200000Z.backup --only teams --only rules\n" +
		"domicile org restore acme"
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "only show what would come back")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

// mergeRecovery adds the result of one restore request to the total of the earlier requests. Every response repeats the
// steps that cannot be applied, so those are dropped from the total. The exception is the steps for names that a
// deleted organization could not get back, which are reported only once.
func mergeRecovery(total, result api.Recovered) api.Recovered {
	earlier := slices.DeleteFunc(total.Steps, func(s api.RecoveryStep) bool {
		return s.Outcome != "done" && (s.Part != "settings" || s.Change != "returns")
	})
	seen := make(map[string]bool, len(earlier))
	for _, step := range earlier {
		seen[step.ID] = true
	}
	later := slices.DeleteFunc(result.Steps, func(s api.RecoveryStep) bool { return s.Part == "" && seen[s.ID] }) // an --also ID that an earlier request already handled
	result.Steps, result.Done, result.Gain, result.Lose = append(earlier, later...), total.Done+result.Done, total.Gain+result.Gain, total.Lose+result.Lose
	result.Undo, result.Doubts = cmp.Or(total.Undo, result.Undo), append(total.Doubts, result.Doubts...)
	result.UndoAlso = slices.Compact(slices.Sorted(slices.Values(slices.Concat(total.UndoAlso, result.UndoAlso))))
	return result
}

func undoCommand(organization string, r *api.Recovered) string {
	args := []string{"domicile org restore", organization, "--from", r.Undo, "--exactly"}
	for _, id := range r.UndoAlso {
		args = append(args, "--also", id)
	}
	return strings.Join(args, " ")
}

// backupRetryTimeout is how long the client waits for a region to read a backup. While the region is reading, it
// responds with Retry-After.
const backupRetryTimeout = 10 * time.Minute

// enableBackupRetries makes the client retry while the region is busy with a backup, but not when the backup location
// has failed.
func (c *client) enableBackupRetries() {
	c.retryTimeout, c.maxRetryAfter = backupRetryTimeout, api.BackupLocationRetry
}

// sendRecovery sends one request that restores an organization or previews the restore.
func sendRecovery(t *target, cmd *cobra.Command, o api.Operation[api.Recovery, api.Recovered], args []string, in any) (result api.Recovered, err error) {
	c, path, err := t.resolvePath(cmd, o.Spec, args)
	if name, ok := errors.AsType[organizationNotFoundError](err); ok { // a deleted organization may still be in the backup
		c, err = t.client()
		path = strings.Replace(o.Path, ":id", url.PathEscape(string(name)), 1)
	}
	if err != nil {
		return result, err
	}
	c.enableBackupRetries()
	defer showWaiting(t.progress, "the region to read the backup and work through the changes")()
	err = c.call(cmd.Context(), o.Method, path, in, &result)
	return result, err
}

// confirmRecovery prints the plan and asks for confirmation, unless yes is set.
func confirmRecovery(cmd *cobra.Command, t *target, plan *api.Recovered, yes bool) error {
	switch {
	case yes:
		return nil
	case !isInteractive(cmd):
		return Usagef("look with --dry-run, then add --yes")
	}
	if err := t.printRecovery(cmd, plan, "possible"); err != nil {
		return err
	}
	return promptYesNo(cmd, fmt.Sprintf("Take these %d steps?", plan.Done+plan.Left))
}

// printRecovery prints the steps of a restore and the number of users who gain or lose access.
func (t *target) printRecovery(cmd *cobra.Command, r *api.Recovered, doneLabel string) error {
	if err := t.print(cmd.OutOrStdout(), r, recoveryTable(r, doneLabel)); err != nil {
		return err
	}
	cmd.PrintErrf("From %s. People who gain access: %d; who lose access: %d.\n", r.Backup.Name, r.Gain, r.Lose)
	if len(r.Doubts) > 0 {
		cmd.PrintErrln("The deleted organization has no copy, so changes since the backup are not known:")
	}
	for _, doubt := range r.Doubts {
		cmd.PrintErrln("  - " + sanitize(doubt))
	}
	if r.Left > 0 {
		cmd.PrintErrf("The preview is INCOMPLETE: there was no time to try %d steps, and the numbers leave them out. Preview one part at a time with --only.\n", r.Left)
	}
	return nil
}

// checkRecoveryComplete returns an error if any step of the restore was rejected.
func checkRecoveryComplete(r *api.Recovered) error {
	rejected := 0
	for _, step := range r.Steps {
		if step.Outcome == "refused" {
			rejected++
		}
	}
	if rejected == 0 {
		return nil
	}
	return fmt.Errorf("steps that were refused: %d; see above", rejected)
}

// recoveryTable returns a table with one row for each field that a step changes. doneLabel is the outcome shown for
// steps that were applied, or would be.
func recoveryTable(r *api.Recovered, doneLabel string) table {
	tbl := table{
		headers:   []string{"PART", "CHANGE", "NAME", "ID", "OUTCOME", "FIELD", "CURRENT", "NEW"},
		emptyText: "Nothing that comes back: the organization has all that it had.",
	}
	outcomes := map[string]string{"done": doneLabel, "chosen": "only with --also", "untried": "not tried"}
	for _, step := range r.Steps {
		outcome := cmp.Or(outcomes[step.Outcome], step.Outcome)
		if step.Widens {
			outcome += ", WIDENS ACCESS"
		}
		row := []string{step.Part, step.Change, step.Name, step.ID, strings.TrimSuffix(outcome+": "+step.Why, ": ")}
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
