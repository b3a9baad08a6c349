package cluster

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
)

// surveyInterval is how often a node asks the other members for their reports.
const surveyInterval = time.Second

// surveyLoop keeps what this node knows about the other members up to date, until ctx is done. It also asks when the leader changes,
// because a leader that has just started cannot write before a majority has responded.
func (n *Node) surveyLoop(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	ticker := time.NewTicker(surveyInterval)
	defer ticker.Stop()
	for !n.divergence.isExcluded() {
		leader, servers := n.leadership.current.Load(), n.members.servers()
		n.clocks.publish(servers)
		n.surveyOwnMemory(servers)
		// A node that never finished joining stays silent once its region is gone, because its calls would block a restore.
		mayCall := !n.members.isRemoved() && (leader.isKnown() || n.clocks.voters.Load().includeSelf)
		for _, server := range servers {
			if server.ID != n.self.ID && mayCall {
				calls.Go(func() { n.survey(ctx, server) })
			}
		}
		var soon <-chan time.Time
		if leader.self && !n.Clock().IsCompared {
			soon = time.After(5 * startInterval)
		}
		select {
		case <-ctx.Done():
			return
		case <-leader.changed:
		case <-ticker.C:
		case <-soon:
		}
	}
}

func (n *Node) survey(ctx context.Context, server raft.Server) {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout*9/10) // A call that waits longer would close the shared connection.
	defer cancel()
	// A response that has waited, as during a pause of this process, shows an outdated time.
	asked := time.Now()
	if p, err := fetchProgress(ctx, n.callers, peer.ParseAddress(server.Address)); err == nil && time.Since(asked) <= memberTimeout {
		n.clocks.record(server.ID, p.clock)
		n.clocks.publish(n.members.servers())
		n.room.record(server.ID, memoryReport{p.memoryFull, time.Now()}, n.members.servers())
	}
}

// Clock compares this node's clock with the voters'. It never blocks.
func (n *Node) Clock() Clock { return n.clocks.read() }

// TimeAhead returns how far the ledger's latest timestamp is ahead of the voters' clocks, or 0 if it is not known to be.
func (n *Node) TimeAhead() time.Duration {
	clock := n.Clock()
	if !clock.IsCompared {
		return 0
	}
	return max(0, n.fsm.View().Timestamp().UTC().Sub(clock.LaterMedian))
}

// MayRunJobs reports whether this node is the leader, and can trust its clock. Jobs delete what that clock calls expired.
func (n *Node) MayRunJobs() bool {
	clock := n.Clock()
	return n.leadership.current.Load().self && clock.IsCompared && !clock.isDoubtful()
}

func newClockError(c Clock) error {
	direction := "ahead of"
	if c.Error < 0 {
		direction = "behind"
	}
	return fmt.Errorf("this node's clock is %s %s those of the other voters", c.Error.Abs().Round(time.Second), direction)
}
