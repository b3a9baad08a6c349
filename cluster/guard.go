package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/raftfix"
	"domicile/internal/pause"
)

const (
	guardPause = time.Second // between two looks
	// maxWriteRejection is how long a leadership transfer may block writes. raft may wait that long for a follower.
	maxWriteRejection = transportTimeout + 2*time.Second
	// maxBarrierRejection is shorter, because the region serves no reads either until the first entry of a term is applied.
	maxBarrierRejection = 3 * time.Second
)

// guard watches for the faults of the raft library that nothing in it notices, and takes snapshots by size and age.
type guard struct {
	node *Node

	answered atomic.Int64 // Unix nanoseconds when raft's main loop last answered
}

func newGuard(n *Node) *guard {
	g := &guard{node: n}
	g.answered.Store(time.Now().UnixNano())
	return g
}

func (g *guard) run(ctx context.Context, work *sync.WaitGroup) {
	work.Go(func() { g.knock(ctx) })
	work.Go(func() { g.yield(ctx) })
	work.Go(func() { g.snapshot(ctx) })
	work.Go(func() {
		if err := raftfix.BackOffElections(ctx, g.node.raft); err != nil {
			g.node.logger.Error("elections may fail on slow disks", "error", err)
		}
	})
}

// silence is for how long raft's main loop has not answered.
func (g *guard) silence() time.Duration {
	return time.Since(time.Unix(0, g.answered.Load()))
}

// knockOn checks that raft's main loop still responds. Bootstrapping with an empty configuration is refused in every state and
// changes nothing, but only the main loop can refuse it.
func knockOn(r *raft.Raft) raft.Future { return r.BootstrapCluster(raft.Configuration{}) }

// knock notes when raft's main loop answers.
func (g *guard) knock(ctx context.Context) {
	for ctx.Err() == nil {
		done := make(chan struct{})
		go func() {
			_ = knockOn(g.node.raft).Error()
			close(done)
		}()
		select {
		case <-done:
			g.answered.Store(time.Now().UnixNano())
		case <-ctx.Done():
			return
		}
		_ = pause.For(ctx, guardPause)
	}
}

// yield hands leadership over while this node's disk can take no writes. If no other one can, this node keeps leading, so reads go on.
func (g *guard) yield(ctx context.Context) {
	warned := false
	for pause.For(ctx, guardPause/4) == nil {
		trouble := g.node.storage.Healthy()
		if trouble == nil || g.node.raft.State() != raft.Leader {
			warned = false
			continue
		}
		err := g.node.members.handOver(ctx, "")
		if err == nil {
			g.node.logger.Info("handed the leadership over because of the disk", "reason", trouble)
		} else if !warned {
			g.node.logger.Warn("hand over because of the disk", "error", err)
		}
		warned = err != nil
	}
}

// watchTransfers returns a watch that ends the process if a leadership transfer blocks the log for longer than limit.
func (n *Node) watchTransfers(limit time.Duration) *raftfix.TransferWatch {
	return &raftfix.TransferWatch{Limit: limit, OnStuck: func(elapsed time.Duration) {
		n.stall("a transfer of leadership never ended", "since", elapsed)
	}}
}

// snapshot takes a snapshot when the backlog is large enough, or after SnapshotMaxAge if anything was written. raft itself only
// counts entries, which says little: an entry holds between one command and 256.
func (g *guard) snapshot(ctx context.Context) {
	config := g.node.config
	taken, seq := time.Now(), g.node.fsm.View().Seq()
	for pause.For(ctx, config.SnapshotInterval) == nil && !g.node.divergence.excluded() {
		seen := g.node.fsm.View().Seq()
		due := g.node.backlog.due(config.SnapshotInterval, config.SnapshotCost)
		if !due && (time.Since(taken) <= config.SnapshotMaxAge || seen == seq) {
			continue
		}
		if err := await(ctx, g.node.raft.Snapshot()); err != nil {
			g.node.logger.Warn("take a snapshot", "error", err)
			continue
		}
		taken, seq = time.Now(), seen
	}
}
