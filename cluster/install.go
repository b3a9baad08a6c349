package cluster

import (
	"io"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"domicile/fsm"
)

// installCounter counts the snapshots that are being received or restored. Raft's main loop does not respond during an
// installation, which can take a long time with a large ledger. The counter keeps the loop from being considered hung
// during that time.
type installCounter struct{ count atomic.Int32 }

// restoringFSM counts the restores in progress.
type restoringFSM struct {
	*fsm.FSM
	installing *installCounter
}

// Restore implements raft.FSM.
func (f restoringFSM) Restore(in io.ReadCloser) error {
	f.installing.count.Add(1)
	defer f.installing.count.Add(-1)
	return f.FSM.Restore(in)
}

// receivingSnapshots counts the snapshots that are being written, including those that this node takes itself.
type receivingSnapshots struct {
	raft.SnapshotStore
	installing *installCounter
}

// Create implements raft.SnapshotStore.
func (s receivingSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration, configurationIndex uint64,
	trans raft.Transport,
) (raft.SnapshotSink, error) {
	sink, err := s.SnapshotStore.Create(version, index, term, configuration, configurationIndex, trans)
	if err != nil {
		return nil, err
	}
	s.installing.count.Add(1)
	return &receivingSink{SnapshotSink: sink, installing: s.installing}, nil
}

type receivingSink struct {
	raft.SnapshotSink
	installing *installCounter
	ended      atomic.Bool
}

// Close implements raft.SnapshotSink.
func (s *receivingSink) Close() error {
	defer s.end()
	return s.SnapshotSink.Close()
}

// Cancel implements raft.SnapshotSink.
func (s *receivingSink) Cancel() error {
	defer s.end()
	return s.SnapshotSink.Cancel()
}

func (s *receivingSink) end() {
	if !s.ended.Swap(true) {
		s.installing.count.Add(-1)
	}
}
