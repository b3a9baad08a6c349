package storage

import (
	"bytes"
	"io"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"domicile/internal/seal"
)

// concatFSM is a state machine whose state is the concatenation of all applied entries.
type concatFSM struct {
	mu       sync.Mutex
	state    []byte
	restores int
	applied  int // entries applied since the last restore
}

func (f *concatFSM) Apply(log *raft.Log) any {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = append(f.state, log.Data...)
	f.applied++
	return nil
}

func (f *concatFSM) Snapshot() (raft.FSMSnapshot, error) {
	return concatSnapshot(f.content()), nil
}

func (f *concatFSM) Restore(in io.ReadCloser) error {
	state, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.state = state
	f.restores++
	f.applied = 0
	return nil
}

func (f *concatFSM) content() []byte {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.state)
}

// restoreCountIfStuck returns the total number of snapshots restored. It returns 0 if the state machine has
// made progress by applying an entry since the last restore.
func (f *concatFSM) restoreCountIfStuck() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.applied > 0 {
		return 0
	}
	return f.restores
}

func (f *concatFSM) restoreCount() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.restores
}

type concatSnapshot []byte

func (s concatSnapshot) Persist(sink raft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return err
	}
	return sink.Close() // Raft calls Close a second time
}

func (concatSnapshot) Release() {}

// testRaftNode is a real Raft node that uses a Storage and listens on the loopback interface.
type testRaftNode struct {
	*raft.Raft
	machine *concatFSM
	storage *Storage
	id      raft.ServerID
	addr    raft.ServerAddress
	stopped bool
}

func startRaft(t *testing.T, bench *fixture, name raft.ServerID, trailing uint64) *testRaftNode {
	t.Helper()
	s := bench.open(t)
	transport, err := raft.NewTCPTransport("127.0.0.1:0", nil, 2, 10*time.Second, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	config := raft.DefaultConfig()
	config.LocalID = name
	config.HeartbeatTimeout = 200 * time.Millisecond
	config.ElectionTimeout = 200 * time.Millisecond
	config.LeaderLeaseTimeout = 200 * time.Millisecond
	config.CommitTimeout = 5 * time.Millisecond
	config.TrailingLogs = trailing
	config.LogOutput = io.Discard
	machine := new(concatFSM)
	node, err := raft.NewRaft(config, machine, s.Logs, s.Stable, s.Snapshots, transport)
	if err != nil {
		t.Fatal(err)
	}
	trn := &testRaftNode{Raft: node, machine: machine, storage: s, id: name, addr: transport.LocalAddr()}
	t.Cleanup(func() { trn.stop(t) })
	return trn
}

func (trn *testRaftNode) stop(t *testing.T) {
	t.Helper()
	if trn.stopped {
		return
	}
	trn.stopped = true
	if err := trn.Shutdown().Error(); err != nil {
		t.Error(err)
	}
	closeStorage(t, trn.storage)
}

// startLeader starts a single-node cluster in which most entries have been compacted into a snapshot.
func startLeader(t *testing.T, bench *fixture) *testRaftNode {
	t.Helper()
	leader := startRaft(t, bench, "a", 0)
	servers := []raft.Server{{ID: leader.id, Address: leader.addr}}
	if err := leader.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
		t.Fatal(err)
	}
	pollUntil(t, "a leader", func() bool { return leader.State() == raft.Leader })
	leader.applyEntries(t, 40)
	if err := leader.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	leader.applyEntries(t, 5)
	return leader
}

func (trn *testRaftNode) applyEntries(t *testing.T, n int) {
	t.Helper()
	for range n {
		entry := bytes.Repeat([]byte(marker), 500)
		if err := trn.Apply(entry, 10*time.Second).Error(); err != nil {
			t.Fatal(err)
		}
	}
}

func (trn *testRaftNode) addAsNonvoter(t *testing.T, other *testRaftNode) {
	t.Helper()
	if err := trn.AddNonvoter(other.id, other.addr, 0, 10*time.Second).Error(); err != nil {
		t.Fatal(err)
	}
}

func waitForEqualStates(t *testing.T, a, trn *testRaftNode) {
	t.Helper()
	pollUntil(t, "the same state on both nodes", func() bool {
		return bytes.Equal(a.machine.content(), trn.machine.content())
	})
}

func TestFollower_installsSnapshot(t *testing.T) {
	t.Parallel()
	leaderBench, followerBench := newFixture(t), newFixture(t)
	leader := startLeader(t, leaderBench)
	// The follower has a different keyring, which affects only its own disk.
	follower := startRaft(t, followerBench, "b", 10240)
	leader.addAsNonvoter(t, follower)
	waitForEqualStates(t, leader, follower)
	if got := follower.machine.restoreCount(); got != 1 {
		t.Errorf("got %d restores, want 1", got)
	}
	leader.applyEntries(t, 3)
	waitForEqualStates(t, leader, follower)

	sent, content := readNewestSnapshot(t, leader.storage)
	received, installed := readNewestSnapshot(t, follower.storage)
	if !bytes.Equal(content, installed) || len(content) < 2*sealedChunk {
		t.Errorf("the leader's snapshot has %d bytes, the follower's has %d", len(content), len(installed))
	}
	if sent.Size != received.Size || sent.Index != received.Index || sent.Term != received.Term {
		t.Errorf("the leader has snapshot %+v, the follower has %+v", sent, received)
	}
	assertNoPlaintext(t, leaderBench.dir)
	assertNoPlaintext(t, followerBench.dir)

	// The follower restarts from the installed snapshot.
	follower.stop(t)
	follower = startRaft(t, followerBench, "b", 10240)
	leader.addAsNonvoter(t, follower)
	waitForEqualStates(t, leader, follower)
	if got := follower.machine.restoreCount(); got != 1 {
		t.Errorf("%d restores after the restart", got)
	}
}

func readNewestSnapshot(t *testing.T, s *Storage) (*raft.SnapshotMeta, []byte) {
	t.Helper()
	metas, err := s.Snapshots.List()
	if err != nil || len(metas) == 0 {
		t.Fatalf("snapshots %v, %v", metas, err)
	}
	return readSnapshot(t, s.Snapshots, metas[0].ID)
}

// If a follower's uncommitted entries conflict with the leader's snapshot, the follower reinstalls that snapshot
// forever. Repairing the log at startup must break this loop.
func TestRepair_preventsRepeatedSnapshotInstalls(t *testing.T) {
	t.Parallel()
	leader := startLeader(t, newFixture(t))
	bench := newFixture(t)
	s := bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(1, 100, 1)) // the leader's entries have term 2 or later
	if err := s.Stable.SetUint64([]byte("CurrentTerm"), 1); err != nil {
		t.Fatal(err)
	}
	closeStorage(t, s)

	follower := startRaft(t, bench, "b", 10240)
	leader.addAsNonvoter(t, follower)
	pollUntil(t, "repeated snapshot installs", func() bool { return follower.machine.restoreCountIfStuck() >= 3 })
	follower.stop(t)

	follower = startRaft(t, bench, "b", 10240)
	leader.addAsNonvoter(t, follower)
	waitForEqualStates(t, leader, follower)
	// Expect at most two restores: the follower's own snapshot at startup, and possibly one more from the leader.
	if got := follower.machine.restoreCount(); got > 2 {
		t.Errorf("%d restores after the repair", got)
	}
}

// A backup can be restored with Raft's Restore method, which streams it through the snapshot sink and checks its size.
func TestBackup_canBeRestoredThroughRaft(t *testing.T) {
	t.Parallel()
	ring := seal.GenerateKeyring()
	bench := newFixture(t)
	bench.ring = ring
	leader := startLeader(t, bench)
	view := newBackupView(t, testIdentity, 2000)
	backup := mustWriteBackup(t, view, ring)
	summary, err := VerifyBackupForCluster(bytes.NewReader(backup), ring, testIdentity)
	if err != nil {
		t.Fatal(err)
	}
	plain, err := ReadBackup(bytes.NewReader(backup), ring, testIdentity)
	if err != nil {
		t.Fatal(err)
	}
	meta := &raft.SnapshotMeta{Version: raft.SnapshotVersionMax, Size: summary.Size}
	if err := leader.Restore(meta, plain, 10*time.Second); err != nil {
		t.Fatal(err)
	}
	var want bytes.Buffer
	if err := view.WriteSnapshot(&want); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(leader.machine.content(), want.Bytes()) {
		t.Error("the restored state differs from the original")
	}
	// The log now has a gap at the index of the restored snapshot. The node must still be able to restart.
	leader.applyEntries(t, 2)
	state := leader.machine.content()
	leader.stop(t)
	leader = startRaft(t, bench, "a", 0)
	pollUntil(t, "the state after a restart", func() bool { return bytes.Equal(state, leader.machine.content()) })
}
