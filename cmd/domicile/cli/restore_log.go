package cli

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"domicile/cluster/backup"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// discardedReport describes the changes that a restore to an earlier time has left out.
type discardedReport struct {
	Erased      int                `json:"erased_users"`      // whose later erasure was repeated
	Revocations []listedRevocation `json:"revocations"`       // which the restore has undone
	Unknown     []backup.Period    `json:"unknown,omitempty"` // whose revocations the log does not have
}

type listedRevocation struct {
	At           time.Time `json:"at"`
	Event        string    `json:"event"`
	Organization string    `json:"organization,omitempty"`
	Subject      string    `json:"subject,omitempty"`
	UserName     string    `json:"user_name,omitempty"` // of the subject
}

// showLogProgress prints how far the log has been read, until stop is called.
func showLogProgress(cmd *cobra.Command, doing string) (progress func(time.Time), stop func()) {
	var reached atomic.Int64
	return func(t time.Time) { reached.Store(t.Unix()) }, showProgress(cmd.ErrOrStderr(), func() string {
		if reached.Load() == 0 {
			return doing
		}
		return doing + ": " + formatTimeWithSeconds(time.Unix(reached.Load(), 0))
	})
}

// replay applies the log to a view, up to the given time or else to its end.
func (l backupLocation) replay(cmd *cobra.Command, from *state.View, taken, until time.Time) (*state.View, error) {
	progress, stop := showLogProgress(cmd, "replaying the log")
	defer stop()
	return l.store.Replay(cmd.Context(), from, backup.ReplayOptions{Taken: taken, Until: until, Progress: progress})
}

// reach returns the state that a selector means, given the backup that it selects. A name means the backup alone.
func (l backupLocation) reach(cmd *cobra.Command, loaded *state.View, found backup.Backup, selector string) (*state.View, error) {
	if selector == found.Name {
		return loaded, nil
	}
	view, err := l.replay(cmd, loaded, found.At, backup.ParseTime(selector))
	if gap, ok := errors.AsType[*backup.GapError](err); ok {
		return nil, fmt.Errorf("%w. Only if you cannot correct this, restore that state with --from %s --discard-later", err, backup.FormatTime(gap.LastGood))
	}
	return view, err
}

// leaveLater refuses to restore a view that the log goes beyond, unless discard is set.
func (l backupLocation) leaveLater(cmd *cobra.Command, view *state.View, discard bool) (*state.View, *discardedReport, error) {
	stop := showWaitingMessage(cmd.ErrOrStderr(), l.store.Location)
	ahead, err := l.store.FindAhead(cmd.Context(), view)
	stop()
	switch {
	case err != nil || ahead == backup.Ahead{}:
		return view, nil, err
	case !discard && ahead.Log.IsZero():
		l.warnOfLaterChanges(cmd, view, ahead)
		return view, nil, nil
	case !discard:
		return nil, nil, newLaterChangesError(view, ahead)
	}
	return l.discardLater(cmd, view)
}

// continueDisk appends the log to the data of a surviving disk. It refuses if the location is still ahead, unless discard is set.
func (l backupLocation) continueDisk(cmd *cobra.Command, disk *state.View, discard bool) (*state.View, *discardedReport, error) {
	view := l.appendLog(cmd, disk)
	switch ahead := l.tryFindAhead(cmd, view); {
	case ahead == backup.Ahead{}:
		return view, nil, nil
	case !discard:
		return nil, nil, newLaterChangesError(view, ahead)
	}
	return l.discardLater(cmd, view)
}

func newLaterChangesError(view *state.View, ahead backup.Ahead) error {
	return fmt.Errorf("nothing was restored, because this state ends at %s and the backup location has changes until %s. Use --from latest to keep the later changes, or add --discard-later to lose them, including their revocations",
		backup.FormatTime(view.Timestamp().UTC()), backup.FormatTime(ahead.Last()))
}

// discardLater returns a view without its sessions, and without the users who were erased later.
func (l backupLocation) discardLater(cmd *cobra.Command, view *state.View) (*state.View, *discardedReport, error) {
	progress, stop := showLogProgress(cmd, "reading the later log")
	defer stop()
	later, err := l.store.ReadLater(cmd.Context(), view, progress)
	if err != nil {
		return nil, nil, err
	}
	report := &discardedReport{Revocations: []listedRevocation{}, Unknown: later.Unknown}
	for _, err := range later.Unreadable {
		cmd.PrintErrln("warning:", err)
	}
	for _, p := range later.Unknown {
		cmd.PrintErrf("warning: the log does not have the changes between %s and %s. Their revocations are undone without being listed, and so are their erasures, unless a later backup has them (see docs/operate/after-restore.md)\n",
			p.From.Format(time.RFC3339), p.To.Format(time.RFC3339))
	}
	view, report.Erased, err = fsm.WithoutErased(fsm.WithoutSessions(view), later.IsErased,
		func() command.RequestID { return command.RequestID(seal.NewRequestID()) })
	if err != nil {
		return nil, nil, fmt.Errorf("cannot repeat a later erasure: %w", err)
	}
	for _, r := range later.Revocations {
		if r.Event != state.EventErased {
			report.Revocations = append(report.Revocations, describeRevocation(view, r))
		}
	}
	return view, report, nil
}

func describeRevocation(view *state.View, r backup.TimedRevocation) listedRevocation {
	row := listedRevocation{At: r.At, Event: r.Event, Organization: string(r.Organization), Subject: r.Subject}
	if o, ok := view.Organization(r.Organization); ok {
		row.Organization = o.Record().Slug
		if user, ok := o.User(directory.ResourceID(r.Subject)); ok {
			row.UserName = user.UserName
		}
	}
	return row
}

func (r *discardedReport) toTable() table {
	t := table{headers: []string{"UNDONE REVOCATION", "EVENT", "ORGANIZATION", "SUBJECT", "USER"}, emptyText: "No later revocation was undone."}
	for _, p := range r.Unknown {
		t.rows = append(t.rows, []string{p.From.Format(time.RFC3339), "unknown until " + p.To.Format(time.RFC3339), "-", "-", "-"})
	}
	for _, row := range r.Revocations {
		t.rows = append(t.rows, []string{row.At.Format(time.RFC3339), row.Event, orDash(row.Organization), orDash(row.Subject), orDash(row.UserName)})
	}
	return t
}

// appendLog applies the log that continues a surviving disk. The disk may be the best data there is, so a problem with the location
// only causes a warning.
func (l backupLocation) appendLog(cmd *cobra.Command, disk *state.View) *state.View {
	if disk.QuietSince() != 0 { // The log is that of the region from which this one was restored.
		return disk
	}
	view, err := l.replay(cmd, disk, time.Time{}, time.Time{})
	if err != nil {
		cmd.PrintErrf("warning: cannot append the log in %s to its end: %s\n", l.store.Location, err)
	}
	if view == nil || view == disk {
		return disk
	}
	cmd.PrintErrf("The disk ends at %s. The log in %s adds the changes until %s.\n",
		disk.Timestamp().UTC().Format(time.RFC3339), l.store.Location, view.Timestamp().UTC().Format(time.RFC3339))
	return view
}

// tryFindAhead returns how far the location goes beyond a view. It only warns if it cannot tell, because the location may be lost too.
func (l backupLocation) tryFindAhead(cmd *cobra.Command, view *state.View) backup.Ahead {
	ctx, cancel := context.WithTimeout(cmd.Context(), 2*backup.QuickTimeout)
	defer cancel()
	defer showWaitingMessage(cmd.ErrOrStderr(), l.store.Location)()
	ahead, err := l.store.FindAhead(ctx, view)
	if err != nil {
		cmd.PrintErrf("warning: cannot check whether the backup location has later changes: %s\n", err)
	}
	return ahead
}

func (l backupLocation) warnOfLaterChanges(cmd *cobra.Command, view *state.View, ahead backup.Ahead) {
	if ahead == (backup.Ahead{}) {
		return
	}
	cmd.PrintErrf("warning: %s is further ahead: it has changes until %s, and this data ends at %s. The later changes are lost, including revocations and erasures. To keep them, restore with --from latest instead\n",
		l.store.Location, ahead.Last().Format(time.RFC3339), view.Timestamp().UTC().Format(time.RFC3339))
}

func newBackupAcceptRollbackCommand(t *target) *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "accept-rollback",
		Short: "Let a region serve from disks that are older than its backups",
		Args:  ValidateArgs(cobra.NoArgs),
		Long:  "A region refuses to serve if its backup location has later changes than the data on its disks. To get the later\nchanges back, run 'domicile restore --from latest'. Use this command only to continue WITHOUT those changes: users\nwho were deactivated, blocked or erased since then have access again, and so do revoked credentials.\n\nThe waiting nodes serve within seconds. The later log and backups stay in the location until they expire.",
		RunE: func(cmd *cobra.Command, _ []string) error {
			l, err := openBackupLocation(cmd.Context(), file)
			if err != nil {
				return err
			}
			stop := showWaitingMessage(cmd.ErrOrStderr(), l.store.Location)
			accepted, err := l.store.AcceptRollback(cmd.Context(), time.Now())
			stop()
			switch {
			case err != nil:
				return err
			case !accepted:
				return t.PrintResult(cmd.OutOrStdout(), "%s has no log and no readable backups; nothing was changed", l.store.Location)
			}
			return t.PrintResult(cmd.OutOrStdout(), "the region can now serve from its disks, without the later changes in %s", l.store.Location)
		},
	}
	cmd.Flags().StringVar(&file, "config", "", configUsage)
	return cmd
}
