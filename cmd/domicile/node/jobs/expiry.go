package jobs

import (
	"context"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// expirySweeper writes an empty log entry when records expire in an idle region. This is needed because the ledger
// removes expired records, and emits the corresponding events, only when it applies a new entry. It also writes one each day, so
// that the next write does not look like a jump of the clocks.
type expirySweeper struct{ Deps }

// maxSweepsPerRun limits the entries of one run. An entry removes only a few hundred records of each table.
const maxSweepsPerRun = 100

func (s expirySweeper) run(ctx context.Context) error {
	for range maxSweepsPerRun {
		view, err := s.Viewer.View(ctx, state.Local())
		if err != nil {
			return fmt.Errorf("cannot check for expired records: %w", err)
		}
		now := toLedgerTime(s.Now())
		isIdle := now-view.Timestamp() > directory.MaxIdleTime
		if !isIdle && !view.HasExpiredRecords(now) {
			return nil
		}
		if err := s.propose(ctx, "", &command.AckMessages{}); err != nil {
			return err
		}
	}
	return nil
}
