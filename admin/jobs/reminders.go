package jobs

import (
	"context"
	"errors"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// reminderJob is the job that warns owners about expiring client secrets. It records a reminder in the ledger, which
// queues a message to the owners. If several reminders have become due since the last run, only one is sent.
type reminderJob struct{ Deps }

func (r reminderJob) run(ctx context.Context) error {
	view, err := r.Viewer.View(ctx, state.Local()) // a stale view is safe, because the ledger ignores duplicate reminders
	if err != nil {
		return fmt.Errorf("cannot check for expiring secrets: %w", err)
	}
	now := toLedgerTime(r.Now())
	var errs []error
	for connection := range view.AllConnections() {
		due := connection.CountDueReminders(now)
		if !connection.Enabled || due <= connection.Reminded {
			continue
		}
		if !r.IsLeader() {
			return nil // the new leader takes over
		}
		err := r.propose(ctx, connection.Organization, &command.RemindSecret{Connection: connection.ID, Stage: due})
		switch directory.KindOf(err) {
		case 0, directory.KindNotFound: // KindNotFound means that the connection was deleted in the meantime.
		case directory.KindUnavailable, directory.KindExpired:
			return fmt.Errorf("cannot record the secret expiry reminder: %w", err)
		default:
			errs = append(errs,
				fmt.Errorf("cannot record the secret expiry reminder for connection %s: %w", connection.ID, err))
		}
	}
	return errors.Join(errs...)
}
