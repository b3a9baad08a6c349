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
	// maxWriteRejection is the maximum time that a leadership transfer may block writes. It includes the time that Raft
	// may spend waiting for a follower.
	maxWriteRejection = transportTimeout + 2*time.Second
	// maxBarrierRejection is how long a leadership transfer may block a new leader's barrier. It is shorter than
	// maxWriteRejection, because a blocked barrier stops reads as well as writes.
	maxBarrierRejection = 3 * time.Second
)

// monitor detects failures that the Raft library does not notice. It also takes a snapshot when the log would take too
// long to replay or the last snapshot is too old.
type monitor struct {
	node *Node

	lastResponse atomic.Int64 // when Raft's main loop last responded, in Unix nanoseconds
}

func newMonitor(n *Node) *monitor {
	m := &monitor{node: n}
	m.lastResponse.Store(time.Now().UnixNano())
	return m
}

func (m *monitor) run(ctx context.Context, work *sync.WaitGroup) {
	work.Go(func() { m.pingLoop(ctx) })
	work.Go(func() { m.watchFitness(ctx) })
	work.Go(func() { m.snapshotLoop(ctx) })
	work.Go(func() {
		if err := raftfix.BackOffElections(ctx, m.node.raft); err != nil {
			m.node.logger.Error("cannot adjust the election timeout; elections may fail if disks are slow", "error", err)
		}
	})
}

// sinceLastResponse returns the time since Raft's main loop last responded.
func (m *monitor) sinceLastResponse() time.Duration {
	return time.Since(time.Unix(0, m.lastResponse.Load()))
}

// pingRaft checks that Raft's main loop still responds. It sends a bootstrap request with an empty configuration. That
// request always fails and changes nothing, but it has to pass through the main loop.
func pingRaft(r *raft.Raft) raft.Future { return r.BootstrapCluster(raft.Configuration{}) }

// pingLoop pings Raft's main loop periodically and records when it responds.
func (m *monitor) pingLoop(ctx context.Context) {
	for ctx.Err() == nil {
		done := make(chan struct{})
		go func() {
			_ = pingRaft(m.node.raft).Error()
			close(done)
		}()
		select {
		case <-done:
			m.lastResponse.Store(time.Now().UnixNano())
		case <-ctx.Done():
			return
		}
		_ = pause.For(ctx, monitorInterval)
	}
}

// watchFitness transfers leadership to another node whenever this node's disk cannot accept writes, or its clock is in doubt. If no
// other node can take over, this node remains the leader so that reads continue.
func (m *monitor) watchFitness(ctx context.Context) {
	warned := false
	for pause.For(ctx, monitorInterval/4) == nil {
		reason := m.node.storage.CheckHealth()
		moved, stayed := "transferred leadership because this node's disk cannot accept writes", "the disk cannot accept writes, and the leadership transfer failed"
		if clock := m.node.Clock(); reason == nil && clock.isDoubtful() {
			reason = newClockError(clock)
			moved, stayed = "transferred leadership because this node's clock is in doubt", "this node's clock is in doubt, and the leadership transfer failed"
		}
		if reason == nil || m.node.raft.State() != raft.Leader {
			warned = false
			continue
		}
		err := m.node.members.handOver(ctx, "")
		if err == nil {
			m.node.logger.Info(moved, "reason", reason)
		} else if !warned {
			m.node.logger.Warn(stayed, "reason", reason, "error", err)
		}
		warned = err != nil
	}
}

// watchTransfers returns a TransferWatch that exits the process if a leadership transfer blocks the log for longer than
// limit.
func (n *Node) watchTransfers(limit time.Duration) *raftfix.TransferWatch {
	return &raftfix.TransferWatch{Limit: limit, OnStuck: func(elapsed time.Duration) {
		n.dumpStacksAndExit("a leadership transfer never completed", "since", elapsed)
	}}
}

// snapshotLoop takes a snapshot when the log would take too long to replay. It also takes one after SnapshotMaxAge if
// anything was written. Raft's own trigger only counts entries, which is a poor measure because an entry holds between
// 1 and 256 commands.
func (m *monitor) snapshotLoop(ctx context.Context) {
	config := m.node.config
	lastSnapshot, seq := time.Now(), m.node.fsm.View().Seq()
	for pause.For(ctx, m.node.backlog.nextCheck(config.SnapshotInterval)) == nil && !m.node.divergence.isExcluded() {
		currentSeq := m.node.fsm.View().Seq()
		due := m.node.backlog.isSnapshotDue(config.SnapshotInterval)
		if !due && (time.Since(lastSnapshot) <= config.SnapshotMaxAge || currentSeq == seq) {
			continue
		}
		if err := await(ctx, m.node.raft.Snapshot()); err != nil {
			m.node.logger.Warn("failed to take a snapshot", "error", err)
			_ = pause.For(ctx, config.SnapshotInterval) // A busy node would otherwise retry several times a second.
			continue
		}
		lastSnapshot, seq = time.Now(), currentSeq
	}
}
