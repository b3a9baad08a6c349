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
	monitorInterval = time.Second // time between checks
	// maxWriteRejection is how long a leadership transfer may block writes. Raft may wait that long for a follower.
	maxWriteRejection = transportTimeout + 2*time.Second
	// maxBarrierRejection is how long a leadership transfer may block a new leader's barrier. It is shorter, because
	// the region cannot serve reads either until the first entry of a term is applied.
	maxBarrierRejection = 3 * time.Second
)

// monitor detects failures that the Raft library does not notice itself, and takes snapshots based on backlog and age.
type monitor struct {
	node *Node

	lastResponse atomic.Int64 // when Raft's main loop last responded, in Unix nanoseconds
}

func newMonitor(n *Node) *monitor {
	g := &monitor{node: n}
	g.lastResponse.Store(time.Now().UnixNano())
	return g
}

func (g *monitor) run(ctx context.Context, work *sync.WaitGroup) {
	work.Go(func() { g.pingLoop(ctx) })
	work.Go(func() { g.watchDisk(ctx) })
	work.Go(func() { g.snapshotLoop(ctx) })
	work.Go(func() {
		if err := raftfix.BackOffElections(ctx, g.node.raft); err != nil {
			g.node.logger.Error("elections may fail on slow disks", "error", err)
		}
	})
}

// sinceLastResponse returns the time since Raft's main loop last responded.
func (g *monitor) sinceLastResponse() time.Duration {
	return time.Since(time.Unix(0, g.lastResponse.Load()))
}

// pingRaft checks that Raft's main loop still responds. Bootstrapping with an empty configuration fails in every state
// and changes nothing, but the request has to pass through the main loop.
func pingRaft(r *raft.Raft) raft.Future { return r.BootstrapCluster(raft.Configuration{}) }

// pingLoop pings Raft's main loop periodically and records when it responds.
func (g *monitor) pingLoop(ctx context.Context) {
	for ctx.Err() == nil {
		done := make(chan struct{})
		go func() {
			_ = pingRaft(g.node.raft).Error()
			close(done)
		}()
		select {
		case <-done:
			g.lastResponse.Store(time.Now().UnixNano())
		case <-ctx.Done():
			return
		}
		_ = pause.For(ctx, monitorInterval)
	}
}

// watchDisk transfers leadership while this node's disk cannot accept writes. If no other node can take over, this node
// remains the leader so that reads continue.
func (g *monitor) watchDisk(ctx context.Context) {
	warned := false
	for pause.For(ctx, monitorInterval/4) == nil {
		diskErr := g.node.storage.Healthy()
		if diskErr == nil || g.node.raft.State() != raft.Leader {
			warned = false
			continue
		}
		err := g.node.members.handOver(ctx, "")
		if err == nil {
			g.node.logger.Info("transferred leadership because the disk cannot accept writes", "reason", diskErr)
		} else if !warned {
			g.node.logger.Warn("the disk cannot accept writes, and the leadership transfer failed", "error", err)
		}
		warned = err != nil
	}
}

// watchTransfers returns a TransferWatch that exits the process if a leadership transfer blocks the log for longer than
// limit.
func (n *Node) watchTransfers(limit time.Duration) *raftfix.TransferWatch {
	return &raftfix.TransferWatch{Limit: limit, OnStuck: func(elapsed time.Duration) {
		n.failStalled("a leadership transfer never completed", "since", elapsed)
	}}
}

// snapshotLoop takes a snapshot when the backlog is large enough, or after SnapshotMaxAge if anything was written. Raft
// itself only counts entries, which is a poor measure because an entry holds between 1 and 256 commands.
func (g *monitor) snapshotLoop(ctx context.Context) {
	config := g.node.config
	lastSnapshot, seq := time.Now(), g.node.fsm.View().Seq()
	for pause.For(ctx, config.SnapshotInterval) == nil && !g.node.divergence.isExcluded() {
		currentSeq := g.node.fsm.View().Seq()
		due := g.node.backlog.isSnapshotDue(config.SnapshotInterval, config.SnapshotCost)
		if !due && (time.Since(lastSnapshot) <= config.SnapshotMaxAge || currentSeq == seq) {
			continue
		}
		if err := await(ctx, g.node.raft.Snapshot()); err != nil {
			g.node.logger.Warn("failed to take a snapshot", "error", err)
			continue
		}
		lastSnapshot, seq = time.Now(), currentSeq
	}
}
