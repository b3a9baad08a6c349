package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/internal/pause"
)

const (
	guardPause = time.Second // between two looks
	// livelockRestores is how many snapshots in a row, without an entry applied between them, mean that a follower is
	// caught installing the same one for ever (raft issue 697). The repair is made by storage.Open at the next start.
	livelockRestores = 3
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
	work.Go(func() { g.watchRestores(ctx) })
	work.Go(func() { g.snapshot(ctx) })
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

// watchRestores notices a follower that installs one snapshot after the other and never applies an entry.
func (g *guard) watchRestores(ctx context.Context) {
	loop := restoreLoop{restores: g.node.fsm.Restores(), index: g.node.fsm.Index()}
	for ctx.Err() == nil {
		if loop.caught(g.node.fsm.Restores(), g.node.fsm.Index()) && g.node.raft.State() == raft.Follower {
			g.node.stall("the same snapshot is installed over and over; the next start repairs the log")
			return
		}
		_ = pause.For(ctx, guardPause/4)
	}
}

// restoreLoop counts restores since an entry was last applied.
type restoreLoop struct{ restores, index uint64 }

func (l *restoreLoop) caught(restores, index uint64) bool {
	if index != l.index {
		l.restores, l.index = restores, index
		return false
	}
	return restores >= l.restores+livelockRestores
}

// snapshot takes a snapshot when the backlog is large enough, or after SnapshotMaxAge if anything was written. raft itself only
// counts entries, which says little: an entry holds between one command and 256.
func (g *guard) snapshot(ctx context.Context) {
	config := g.node.config
	taken, seq := time.Now(), g.node.fsm.View().Seq()
	for pause.For(ctx, config.SnapshotInterval) == nil {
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
