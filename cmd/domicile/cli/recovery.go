package cli

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"domicile/internal/api"
)

func newOrgRestoreCommand(t *target) *cobra.Command {
	o := api.Do.RecoverOrganization
	var look, yes bool
	cmd := commandFor("restore", o.Row, "Bring an organization back to what a backup has of it", func(cmd *cobra.Command, args []string, in any) error {
		planned, err := restored(t, cmd, api.Do.PreviewRecovery, args, in)
		if err != nil {
			return err
		}
		if look {
			return t.printRecovery(cmd, &planned, "possible")
		}
		if err := agreeTo(cmd, t, &planned, yes); err != nil {
			return err
		}
		body, _ := in.(map[string]any)
		body["backup"] = planned.Backup.Name // a time may select another backup by now
		for total := (api.Recovered{}); ; {
			did, err := restored(t, cmd, o, args, in)
			if err != nil {
				return err
			}
			if did.Undo != "" {
				body["without_undo"] = true
				cmd.PrintErrf("To undo this: domicile org restore %s --from %s --exactly\n", args[0], did.Undo)
			}
			did.Undo = cmp.Or(total.Undo, did.Undo)
			taken := slices.DeleteFunc(total.Steps, func(s api.RecoveryStep) bool { return s.Outcome != "done" })
			did.Steps, did.Done = append(taken, did.Steps...), total.Done+did.Done
			did.Gain, did.Lose = total.Gain+did.Gain, total.Lose+did.Lose
			if total = did; did.Left == 0 {
				return errors.Join(t.printRecovery(cmd, &total, "done"), incomplete(&total))
			}
			cmd.PrintErrf("%d steps done, %d left\n", did.Done, did.Left)
		}
	})
	cmd.Long = "Who and what was deleted or changed by hand since the backup comes back: invited users, teams, rules, roles, connections and more.\n" +
		"What the identity provider did stays, and so does what was revoked, unless its id is given with --also. A preview is shown first.\n" +
		"An organization that was deleted comes back whole, by its slug or id.\n" +
		"Run the command again if it was interrupted: it goes on with what is left."
	cmd.Example = "domicile org restore acme --from 2026-12-22T20:00:00Z --dry-run\ndomicile org restore acme --from us-20261222T200000Z.backup --only teams --only rules"
	cmd.Flags().BoolVar(&look, "dry-run", false, "only show what would come back")
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask for confirmation")
	return cmd
}

// backupPatience is how long a region may take to read a backup. Until then it asks the client to retry.
const backupPatience = 10 * time.Minute

// waitForBackups makes a client wait while the region is busy with a backup, but not for a backup location that has failed.
func (c *client) waitForBackups() { c.patience, c.maxPause = backupPatience, api.BackupLocationRetry }

// restored runs one request of a recovery, or previews it.
func restored(t *target, cmd *cobra.Command, o api.Operation[api.Recovery, api.Recovered], args []string, in any) (did api.Recovered, err error) {
	c, path, err := t.find(cmd, o.Row, args)
	if deleted, ok := errors.AsType[noOrganization](err); ok { // the backup knows it
		c, err = t.client()
		path = strings.Replace(o.Path, ":id", url.PathEscape(string(deleted)), 1)
	}
	if err != nil {
		return did, err
	}
	c.waitForBackups()
	defer showWaiting(t.notes, "the region to read the backup and work through the changes")()
	err = c.call(cmd.Context(), o.Method, path, in, &did)
	return did, err
}

// agreeTo shows the plan and asks for confirmation.
func agreeTo(cmd *cobra.Command, t *target, planned *api.Recovered, yes bool) error {
	switch {
	case yes:
		return nil
	case !atTerminal(cmd):
		return Usagef("look with --dry-run, then add --yes")
	}
	if err := t.printRecovery(cmd, planned, "possible"); err != nil {
		return err
	}
	return ask(cmd, fmt.Sprintf("Take these %d steps?", planned.Done))
}

// printRecovery shows the steps, and says what they mean for people.
func (t *target) printRecovery(cmd *cobra.Command, r *api.Recovered, done string) error {
	if err := t.print(cmd.OutOrStdout(), r, recoveryTable(r, done)); err != nil {
		return err
	}
	cmd.PrintErrf("From %s. People who gain access: %d; who lose access: %d.\n", r.Backup.Name, r.Gain, r.Lose)
	return nil
}

// incomplete returns an error if a step of the recovery was refused.
func incomplete(r *api.Recovered) error {
	refused := 0
	for _, step := range r.Steps {
		if step.Outcome == "refused" {
			refused++
		}
	}
	if refused == 0 {
		return nil
	}
	return fmt.Errorf("steps that were refused: %d; see above", refused)
}

// recoveryTable has a row for each step. done is the label for steps that were taken, or would be.
func recoveryTable(r *api.Recovered, done string) table {
	shown := table{
		headers: []string{"PART", "CHANGE", "NAME", "ID", "OUTCOME"}, none: "Nothing that comes back: the organization has all that it had.",
	}
	for _, step := range r.Steps {
		outcome := map[string]string{"done": done, "chosen": "only with --also", "refused": "refused"}[step.Outcome]
		shown.rows = append(shown.rows, []string{step.Part, step.Change, step.Name, step.ID, strings.TrimSuffix(outcome+": "+step.Why, ": ")})
	}
	return shown
}
