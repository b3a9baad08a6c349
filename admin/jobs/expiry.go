package jobs

import (
	"context"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// expirySweeper writes an empty ledger entry if records have expired and there is no other traffic. The ledger removes
// expired records only when it applies an entry, and applications do not get the corresponding events until then.
type expirySweeper struct{ Deps }

func (s expirySweeper) run(ctx context.Context) error {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("check for expired records: %w", err)
	}
	if !view.HasExpiredRecords(toLedgerTime(s.Now())) {
		return nil
	}
	return s.propose(ctx, "", &command.AckMessages{})
}
