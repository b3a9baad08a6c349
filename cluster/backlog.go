package cluster

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// backlog decides when to take a snapshot. It weighs the time needed to write a snapshot against the time a restart
// would spend replaying the entries since the last one. Both times are measured, so they reflect the machine, its disk
// and the workload.
type backlog struct {
	minCost time.Duration   // minimum cost to assume for a snapshot
	stopped <-chan struct{} // closed when the node stops

	applyTime   atomic.Int64              // nanoseconds spent applying entries since startup
	coveredTime atomic.Int64              // value of applyTime when the latest snapshot was taken
	cost        atomic.Int64              // nanoseconds it took to write or restore the latest snapshot
	restUntil   atomic.Pointer[time.Time] // a busy node starts no snapshot before this time; nil if it has written none

	lastApplyTime time.Duration // applyTime at the previous call of isSnapshotDue
	idleChecks    int           // number of consecutive intervals in which the node was idle
	busy          bool          // whether the previous call found the node busy
}

const (
	// A busy node takes a snapshot when the replay time reaches busyCostRatio times the snapshot's cost (the time needed to
	// write it). An idle node takes one earlier, at cost/idleCostRatio.
	busyCostRatio = 2
	idleCostRatio = 4
	// A busy node spends at most 1/snapshotTimeRatio of its time on snapshots.
	snapshotTimeRatio = 4
	// A node counts as idle once applying entries has taken less than 1/idleRatio of its time in each of the last
	// idleIntervals intervals.
	idleRatio     = 500
	idleIntervals = 2
	// busyChecks is the number of checks per interval on a busy node, whose replay time can double within one interval.
	busyChecks = 8
	// maxSnapshotCost caps the measured cost, so that a single disk stall does not distort the estimate for the next
	// snapshot.
	maxSnapshotCost = 15 * time.Second
)

// nextCheck returns how long to wait before calling isSnapshotDue.
func (b *backlog) nextCheck(interval time.Duration) time.Duration {
	if b.busy {
		return interval / busyChecks
	}
	return interval
}

// isSnapshotDue reports whether to take a snapshot. It must be called at the times that nextCheck returns.
func (b *backlog) isSnapshotDue(interval time.Duration) bool {
	applyTime := time.Duration(b.applyTime.Load())
	if !b.busy {
		b.idleChecks++
	}
	if b.busy = applyTime-b.lastApplyTime >= interval/idleRatio; b.busy {
		b.idleChecks = 0
	}
	b.lastApplyTime = applyTime
	covered, restUntil := b.coveredTime.Load(), b.restUntil.Load()
	return b.isReplayLong(covered) && (restUntil == nil || !time.Now().Before(*restUntil)) ||
		b.idleChecks >= idleIntervals && applyTime-time.Duration(covered) >= b.assumedCost()/idleCostRatio
}

// isReplayLong reports whether the entries since the given value of applyTime are worth a snapshot even on a busy node.
func (b *backlog) isReplayLong(since int64) bool {
	return time.Duration(b.applyTime.Load()-since) >= b.assumedCost()*busyCostRatio
}

func (b *backlog) assumedCost() time.Duration {
	return min(max(time.Duration(b.cost.Load()), b.minCost), maxSnapshotCost)
}

// timedFSM measures how long it takes to apply entries and to write and restore snapshots. It records the times in a
// backlog.
type timedFSM struct {
	countingFSM
	backlog *backlog
}

// ApplyBatch implements raft.BatchingFSM.
func (f timedFSM) ApplyBatch(logs []*raft.Log) []any {
	start := time.Now()
	defer func() { f.backlog.applyTime.Add(int64(time.Since(start))) }()
	return f.countingFSM.ApplyBatch(logs)
}

// Restore implements raft.FSM.
func (f timedFSM) Restore(in io.ReadCloser) error {
	start := time.Now()
	err := f.countingFSM.Restore(in)
	if err == nil {
		f.backlog.recordSnapshot(f.backlog.applyTime.Load(), time.Since(start))
	}
	return err
}

// Snapshot implements raft.FSM.
func (f timedFSM) Snapshot() (raft.FSMSnapshot, error) {
	snapshot, err := f.countingFSM.Snapshot()
	if err != nil {
		return nil, err
	}
	return timedSnapshot{snapshot, f.backlog, f.backlog.applyTime.Load()}, nil
}

type timedSnapshot struct {
	raft.FSMSnapshot
	backlog   *backlog
	applyTime int64 // backlog.applyTime when the snapshot was taken
}

// Persist implements raft.FSMSnapshot.
func (s timedSnapshot) Persist(sink raft.SnapshotSink) error {
	start := time.Now()
	throttled := &throttledWriter{
		writer: sink, stopped: s.backlog.stopped, workStart: start,
		isLate: func() bool { return s.backlog.isReplayLong(s.applyTime) },
	}
	err := s.FSMSnapshot.Persist(throttledSink{sink, throttled})
	s.backlog.restUntil.Store(new(start.Add(throttled.workTime * snapshotTimeRatio)))
	if err == nil {
		s.backlog.recordSnapshot(s.applyTime, throttled.workTime)
	}
	return err
}

func (b *backlog) recordSnapshot(applyTime int64, took time.Duration) {
	b.coveredTime.Store(applyTime)
	b.cost.Store(int64(took))
}

type throttledSink struct {
	raft.SnapshotSink
	throttled *throttledWriter
}

// Write implements io.Writer.
func (s throttledSink) Write(p []byte) (int, error) { return s.throttled.Write(p) }

// throttledWriter sleeps after each write to minimize the impact on requests. It sleeps for twice the time spent
// producing and writing the data. It no longer sleeps once the node is stopping, or the result is late.
type throttledWriter struct {
	writer    io.Writer
	stopped   <-chan struct{}
	isLate    func() bool // may be nil
	workStart time.Time   // when the last sleep ended
	workTime  time.Duration
}

// Write implements io.Writer.
func (w *throttledWriter) Write(p []byte) (int, error) {
	n, err := w.writer.Write(p)
	took := time.Since(w.workStart)
	w.workTime += took
	if w.isLate == nil || !w.isLate() {
		select {
		case <-w.stopped:
		case <-time.After(2 * took):
		}
	}
	w.workStart = time.Now()
	return n, err
}
