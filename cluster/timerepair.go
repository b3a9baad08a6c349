package cluster

import (
	"context"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// RepairTime sets the ledger's time back to the voters' clocks, on behalf of the given actor. The error is KindConflict if this node's
// clock is in doubt, or if the ledger is not ahead.
func (n *Node) RepairTime(ctx context.Context, actor string) error {
	view, err := n.View(ctx, state.Confirmed())
	if err != nil {
		return err
	}
	clock := n.Clock()
	if !clock.IsCompared || clock.isDoubtful() || clock.LaterMedian.Sub(clock.Median) > ClockTolerance {
		return directory.Errorf(directory.KindConflict, "",
			"a majority of the voters does not confirm this node's clock; synchronize the clocks, and try again")
	}
	to := directory.Time(clock.trustedTime().UnixMicro())
	if view.Timestamp()-to <= directory.MinTimeRepair {
		return directory.Errorf(directory.KindConflict, "",
			"the region's time is not ahead of the voters' clocks; if the clocks are wrong, correct them first")
	}
	_, err = n.Propose(ctx, command.Command{Actor: actor, Payload: &command.RepairTime{To: to}})
	return err
}

// DeletionsDelayedUntil returns when the delay that follows a jump of the ledger's time ends, or nil if deletions are not delayed.
func (n *Node) DeletionsDelayedUntil() *time.Time {
	return n.fsm.View().DeletionsDelayedUntil(directory.Time(n.Clock().Median.UnixMicro())).UTCOrNil()
}

// MayDeleteBackups reports whether this node's clock may decide which backups have expired.
func (n *Node) MayDeleteBackups() bool {
	return n.MayRunJobs() && n.fsm.View().MayDeleteBackups(directory.Time(n.config.Now().UnixMicro()))
}
