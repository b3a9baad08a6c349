package jobs

import (
	"context"
	"fmt"

	"domicile/fsm/command"
	"domicile/fsm/state"
)

// expirySweeper writes a ledger entry if there is no other traffic: expired records are swept with the next entry, and only then do
// applications get their events.
type expirySweeper struct{ Deps }

func (o expirySweeper) run(ctx context.Context) error {
	view, err := o.Viewer.View(ctx, state.Local())
	if err != nil {
		return fmt.Errorf("look for what has ended: %w", err)
	}
	if !view.HasExpiredRecords(toLedgerTime(o.Now())) {
		return nil
	}
	return o.propose(ctx, "", &command.AckMessages{})
}
