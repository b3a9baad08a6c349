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
	applying atomic.Int64 // nanoseconds spent on applying since the start
	covered  atomic.Int64 // of those, on what the newest snapshot holds
	cost     atomic.Int64 // nanoseconds that writing the newest took; until one is written, those that reading one took

	seen  time.Duration // applying, when due was asked last
	quiet int           // how often in a row it was asked of a quiet node

	stopped <-chan struct{} // closed when the node stops
}

const (
	// snapshotShare: a busy node takes a snapshot once applying has taken so many times what a snapshot costs, which bounds what it spends on
	// them. A quiet one has the time, and takes it when the next start would be longer by this part of the cost.
	snapshotShare = 4
	// quietShare: a node is quiet while applying takes less than this part of the time, and that for so many intervals.
	quietShare     = 500
	quietIntervals = 2
	// maxSnapshotCost is what a snapshot counts at most: a disk that hung once says little of the next time.
	maxSnapshotCost = 15 * time.Second
)

// due reports whether to take a snapshot. It is asked once an interval; least is what a snapshot counts at least.
func (b *backlog) due(interval, least time.Duration) bool {
	applying := time.Duration(b.applying.Load())
	if b.quiet++; applying-b.seen >= interval/quietShare {
		b.quiet = 0
	}
	b.seen = applying
	missing := applying - time.Duration(b.covered.Load())
	cost := min(max(time.Duration(b.cost.Load()), least), maxSnapshotCost)
	return missing >= cost*snapshotShare || b.quiet >= quietIntervals && missing >= cost/snapshotShare
}

// weighedFSM measures for a backlog.
type weighedFSM struct {
	restoringFSM
	backlog *backlog
}

// ApplyBatch implements raft.BatchingFSM.
func (f weighedFSM) ApplyBatch(logs []*raft.Log) []any {
	began := time.Now()
	defer func() { f.backlog.applying.Add(int64(time.Since(began))) }()
	return f.restoringFSM.ApplyBatch(logs)
}

// Restore implements raft.FSM.
func (f weighedFSM) Restore(in io.ReadCloser) error {
	began := time.Now()
	err := f.restoringFSM.Restore(in)
	if err == nil {
		f.backlog.wrote(f.backlog.applying.Load(), time.Since(began))
	}
	return err
}

// Snapshot implements raft.FSM.
func (f weighedFSM) Snapshot() (raft.FSMSnapshot, error) {
	snapshot, err := f.restoringFSM.Snapshot()
	if err != nil {
		return nil, err
	}
	return weighedSnapshot{snapshot, f.backlog, f.backlog.applying.Load()}, nil
}

type weighedSnapshot struct {
	raft.FSMSnapshot
	backlog *backlog
	applied int64 // what it holds took so long
}

// Persist implements raft.FSMSnapshot.
func (s weighedSnapshot) Persist(sink raft.SnapshotSink) error {
	resting := &restingWriter{writer: sink, stopped: s.backlog.stopped, began: time.Now()}
	err := s.FSMSnapshot.Persist(restingSink{sink, resting})
	if err == nil {
		s.backlog.wrote(s.applied, resting.worked)
	}
	return err
}

func (b *backlog) wrote(applied int64, took time.Duration) {
	b.covered.Store(applied)
	b.cost.Store(int64(took))
}

type restingSink struct {
	raft.SnapshotSink
	resting *restingWriter
}

// Write implements io.Writer.
func (s restingSink) Write(p []byte) (int, error) { return s.resting.Write(p) }

// restingWriter rests twice as long as it and its caller work, so that requests hardly notice them, unless the node stops.
type restingWriter struct {
	writer  io.Writer
	stopped <-chan struct{}
	began   time.Time // to work, after a rest
	worked  time.Duration
}

// Write implements io.Writer.
func (s *restingWriter) Write(p []byte) (int, error) {
	n, err := s.writer.Write(p)
	took := time.Since(s.began)
	s.worked += took
	select {
	case <-s.stopped:
	case <-time.After(2 * took):
	}
	s.began = time.Now()
	return n, err
}
