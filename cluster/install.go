package cluster

import (
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"domicile/fsm"
)

// installCounter counts the snapshots that are being received or restored. Raft's main loop does not respond while it
// installs a snapshot, which can take a long time with a large ledger. The counter prevents this pause from being
// mistaken for a hang.
type installCounter struct{ count atomic.Int32 }

// countingFSM counts the restores in progress.
type countingFSM struct {
	*fsm.FSM
	installing *installCounter
}

// Restore implements raft.FSM.
func (f countingFSM) Restore(in io.ReadCloser) error {
	f.installing.count.Add(1)
	defer f.installing.count.Add(-1)
	return f.FSM.Restore(in)
}

// countingSnapshotStore counts the snapshots that are being written, including those that this node takes itself.
type countingSnapshotStore struct {
	raft.SnapshotStore
	installing *installCounter
}

// Create implements raft.SnapshotStore.
func (s countingSnapshotStore) Create(
	version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64,
	trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	s.installing.count.Add(1)
	return &countingSink{SnapshotSink: sink, installing: s.installing}, nil
}

type countingSink struct {
	raft.SnapshotSink
	installing *installCounter
	ended      atomic.Bool
}

// Close implements raft.SnapshotSink.
func (s *countingSink) Close() error {
	defer s.markDone()
	return s.SnapshotSink.Close()
}

// Cancel implements raft.SnapshotSink.
func (s *countingSink) Cancel() error {
	defer s.markDone()
	return s.SnapshotSink.Cancel()
}

func (s *countingSink) markDone() {
	if !s.ended.Swap(true) {
		s.installing.count.Add(-1)
	}
}
