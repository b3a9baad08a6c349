package cluster

import (
	"context"
	"fmt"
	"time"

	"domicile/fsm"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/pause"
)

// A LogShipper copies the committed entries to a place outside the region's disks.
type LogShipper interface {
	// Add is called on every node with the entries that it has just applied. It must not block.
	Add([]state.AppliedEntry)
	// Reset is called when the next entries follow the view, and not the earlier entries. It must not block.
	Reset(*state.View)
	// CheckRollback returns an error if the backup location has later changes than the view, which the region has therefore lost.
	CheckRollback(context.Context, *state.View) error
	// Ship runs during each term of a leader, until ctx is done.
	Ship(context.Context)
}

// rollbackInterval is how often a leader that refuses to serve checks again.
const rollbackInterval = 2 * time.Second

// passToShipper passes on the results of a batch. A restore changes the state outside the log, so no entry of a quiet region is
// shipped, and no chain of entries crosses a restore.
func (n *Node) passToShipper(before *state.View, results []any) {
	shipper := n.config.Shipper
	if shipper == nil {
		return
	}
	if before.QuietSince() != 0 {
		shipper.Reset(n.fsm.View())
		return
	}
	var entries []state.AppliedEntry
	for _, result := range results {
		if applied, ok := result.(fsm.ApplyResult); ok && len(applied.Data) > 0 {
			entries = append(entries, applied.AppliedEntry)
		}
	}
	shipper.Add(entries)
}

// resetShipper tells the shipper that the state has been replaced.
func (n *Node) resetShipper() {
	if n.config.Shipper != nil {
		n.config.Shipper.Reset(n.fsm.View())
	}
}

// mayBeRolledBack reports whether this node has started from its disk, and no leader has vouched for its data since.
func (n *Node) mayBeRolledBack() bool {
	return n.config.Shipper != nil && n.leadership.established.Load() == 0 && n.reads.age() > neverConfirmed
}

// awaitCurrentDisks blocks a new leader while the backup location shows that the region's disks were rolled back.
func (n *Node) awaitCurrentDisks(ctx context.Context) error {
	defer n.leadership.refusal.Store(nil)
	for n.mayBeRolledBack() {
		err := n.config.Shipper.CheckRollback(ctx, n.fsm.View())
		if err == nil || ctx.Err() != nil {
			break
		}
		if n.leadership.refusal.Swap(directory.Errorf(directory.KindConflict, "", "%s", err)) == nil {
			n.logger.Error("the region refuses to serve", "reason", err)
		}
		if pause.For(ctx, rollbackInterval) != nil {
			break
		}
	}
	return ctx.Err()
}

// newUnconfirmedError returns the error for a view that no leader has confirmed. It omits the details of a refusal, because anyone
// can see it.
func (n *Node) newUnconfirmedError(cause error, message string) error {
	if n.reads.refusal.get() != nil {
		message = "the region does not serve, because its disks were rolled back; the nodes' logs say what to do"
	}
	return newUnavailableError(cause, "%s", message)
}

// errUncheckedDisks keeps writes out until the check, because any entry would hide a rollback.
var errUncheckedDisks = fmt.Errorf("%w until it has compared its data with the backup location", errNotLeader)
