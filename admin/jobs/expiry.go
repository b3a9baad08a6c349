package jobs

import (
	"context"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// expirySweeper writes an empty log entry when records expire in an idle region. This is needed because the ledger
// removes expired records, and emits the corresponding events, only when it applies a new entry.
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
