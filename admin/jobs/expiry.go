package jobs

import (
	"context"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// expirySweeper writes an empty ledger entry if records have expired while the region is idle. The ledger needs a new
// entry to remove expired records and emit the corresponding events.
type expirySweeper struct{ Deps }

func (s expirySweeper) run(ctx context.Context) error {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("cannot check for expired records: %w", err)
	}
	if !view.HasExpiredRecords(toLedgerTime(s.Now())) {
		return nil
	}
	return s.propose(ctx, "", &command.AckMessages{})
}
