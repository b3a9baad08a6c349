package cluster

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// backlog weighs what a snapshot would save against what it costs. A node that starts applies again, before it answers, whatever the newest
// snapshot lacks. Both are times that the node has measured, so they follow the machine, its disk, and what the commands do.
type backlog struct {
	applyTime   atomic.Int64 // nanoseconds spent on applying since the start
	coveredTime atomic.Int64 // of those, on what the newest snapshot holds
	cost        atomic.Int64 // nanoseconds that writing the newest took; until one is written, those that reading one took

	lastApplyTime time.Duration // applying, when due was asked last
	idleChecks    int           // how often in a row it was asked of a quiet node

	stopped <-chan struct{} // closed when the node stops
}

const (
	// snapshotCostRatio: a busy node takes a snapshot once applying has taken so many times what a snapshot costs, which bounds what it spends on
	// them. A quiet one has the time, and takes it when the next start would be longer by this part of the cost.
	snapshotCostRatio = 4
	// idleRatio: a node is quiet while applying takes less than this part of the time, and that for so many intervals.
	idleRatio     = 500
	idleIntervals = 2
	// maxSnapshotCost is what a snapshot counts at most: a disk that hung once says little of the next time.
	maxSnapshotCost = 15 * time.Second
)

// isSnapshotDue reports whether to take a snapshot. It is asked once an interval; least is what a snapshot counts at least.
func (b *backlog) isSnapshotDue(interval, minCost time.Duration) bool {
	applyTime := time.Duration(b.applyTime.Load())
	if b.idleChecks++; applyTime-b.lastApplyTime >= interval/idleRatio {
		b.idleChecks = 0
	}
	b.lastApplyTime = applyTime
	replayTime := applyTime - time.Duration(b.coveredTime.Load())
	cost := min(max(time.Duration(b.cost.Load()), minCost), maxSnapshotCost)
	return replayTime >= cost*snapshotCostRatio || b.idleChecks >= idleIntervals && replayTime >= cost/snapshotCostRatio
}

// timedFSM measures for a backlog.
type timedFSM struct {
	restoringFSM
	backlog *backlog
}

// ApplyBatch implements raft.BatchingFSM.
func (f timedFSM) ApplyBatch(logs []*raft.Log) []any {
	start := time.Now()
	defer func() { f.backlog.applyTime.Add(int64(time.Since(start))) }()
	return f.restoringFSM.ApplyBatch(logs)
}

// Restore implements raft.FSM.
func (f timedFSM) Restore(in io.ReadCloser) error {
	start := time.Now()
	err := f.restoringFSM.Restore(in)
	if err == nil {
		f.backlog.recordSnapshot(f.backlog.applyTime.Load(), time.Since(start))
	}
	return err
}

// Snapshot implements raft.FSM.
func (f timedFSM) Snapshot() (raft.FSMSnapshot, error) {
	snapshot, err := f.restoringFSM.Snapshot()
	if err != nil {
		return nil, err
	}
	return timedSnapshot{snapshot, f.backlog, f.backlog.applyTime.Load()}, nil
}

type timedSnapshot struct {
	raft.FSMSnapshot
	backlog   *backlog
	applyTime int64 // what it holds took so long
}

// Persist implements raft.FSMSnapshot.
func (s timedSnapshot) Persist(sink raft.SnapshotSink) error {
	throttled := &throttledWriter{writer: sink, stopped: s.backlog.stopped, workStart: time.Now()}
	err := s.FSMSnapshot.Persist(throttledSink{sink, throttled})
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

// throttledWriter rests twice as long as it and its caller work, so that requests hardly notice them, unless the node stops.
type throttledWriter struct {
	writer    io.Writer
	stopped   <-chan struct{}
	workStart time.Time // to work, after a rest
	workTime  time.Duration
}

// Write implements io.Writer.
func (s *throttledWriter) Write(p []byte) (int, error) {
	n, err := s.writer.Write(p)
	took := time.Since(s.workStart)
	s.workTime += took
	select {
	case <-s.stopped:
	case <-time.After(2 * took):
	}
	s.workStart = time.Now()
	return n, err
}
