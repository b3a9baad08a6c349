package cluster

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/cluster/raftfix"
	"domicile/cluster/storage"
	"domicile/fsm"
	"domicile/fsm/command"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// FaultyDisk simulates a disk that is full, or whose log writes hang or fail.
type FaultyDisk struct {
	Full atomic.Bool

	mu   sync.Mutex
	hang chan struct{} // closed to release hung writes; guarded by mu
	fail error         // error to return from the next write, after performing it; guarded by mu
}

// FailOnce makes the next log write return err even though the write is performed. This simulates a failed sync.
func (d *FaultyDisk) FailOnce(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fail = err
}

// Hang blocks all subsequent log writes until the returned function is called.
func (d *FaultyDisk) Hang() (release func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	hang := make(chan struct{})
	d.hang = hang
	return sync.OnceFunc(func() { close(hang) })
}

// Call implements storage.Faults.
func (d *FaultyDisk) Call(op string, call func() error) error {
	if op != storage.OpStoreLogs {
		return call()
	}
	d.mu.Lock()
	hang, fail := d.hang, d.fail
	d.fail = nil
	d.mu.Unlock()
	if hang != nil {
		<-hang
	}
	if err := call(); err != nil {
		return err
	}
	return fail
}

func (d *FaultyDisk) diskSpace(string) (free, total uint64, err error) {
	if d.Full.Load() {
		return 0, 1 << 40, nil
	}
	return 1 << 39, 1 << 40, nil
}

// StartWithDisk is like Start, but uses a disk that can fill up, hang or fail.
func StartWithDisk(ctx context.Context, config Config, disk *FaultyDisk) (*Node, error) {
	settings := storage.DefaultSettings()
	settings.Faults = disk
	settings.DiskSpace = disk.diskSpace
	settings.SpaceCheckInterval = 20 * time.Millisecond
	return start(ctx, config, settings)
}

// ReadIndexFromEmptyState requests a read index from this leader as if no committed entry had been applied yet. The
// hasPending function reports whether commands are in flight. The call fails when ctx is done.
func (n *Node) ReadIndexFromEmptyState(ctx context.Context, hasPending func() bool) error {
	confirmer := &readConfirmer{
		onRead: func() {},
		raft:   n.raft, fsm: fsm.New(state.Identity{}, func(error) {}), self: n.self, leadership: n.leadership,
		hasPending: hasPending, ledgerTime: n.LedgerTime, checkpoint: n.checkpoint, stopped: n.stopped,
	}
	_, err := confirmer.waitForLocalReadIndex(ctx)
	return err
}

// SupportedLevel exports supportedLevel for tests.
func (n *Node) SupportedLevel(ctx context.Context) (level uint64, laggard string) {
	return n.supportedLevel(ctx)
}

// AwaitLevel exports awaitLevel for tests.
func (n *Node) AwaitLevel(ctx context.Context, level uint64) error { return n.awaitLevel(ctx, level) }

// TryBootstrapOrJoin exports tryBootstrapOrJoin for tests.
func (n *Node) TryBootstrapOrJoin(ctx context.Context) error {
	return n.members.tryBootstrapOrJoin(ctx)
}

// HandOverUnchecked transfers leadership to a voter without first checking that it responds.
func (n *Node) HandOverUnchecked(to string) error {
	for _, server := range n.members.servers() {
		if matchNameOrID(to)(server) {
			return n.raft.LeadershipTransferToServer(server.ID, server.Address).Error()
		}
	}
	return errNotLeader
}

// StartSimulated is like Start, but the test controls the disk and the Raft RPCs. If release is empty, the current
// release is used.
func StartSimulated(
	config Config, settings storage.Settings, release string, intercept func(raftfix.Network) raftfix.Network,
) (*Node, error) {
	n, err := New(config)
	if err != nil {
		return nil, err
	}
	n.intercept, n.comparisons.release = intercept, cmp.Or(release, n.comparisons.release)
	return n, n.start(context.Background(), settings)
}

func (n *Node) Raft() *raft.Raft              { return n.raft }
func (n *Node) RaftTransport() raft.Transport { return n.transport }
func (n *Node) Storage() *storage.Storage     { return n.storage }
func (n *Node) StopRaft() <-chan struct{}     { return n.stopRaft() }
func (n *Node) FSM() *fsm.FSM                 { return n.fsm }

func (n *Node) Checkpoint() agreement.Checkpoint { return n.checkpoint() }

// HasDetectedDivergence reports whether the node has detected any divergence.
func (n *Node) HasDetectedDivergence() bool {
	return n.divergence.state() != "" || n.divergence.differsFromLeader.Load()
}

// MarkCommitted records that a log entry is committed, as if this node had applied it.
func (n *Node) MarkCommitted(index uint64) {
	n.commits.advance(storage.Position{Index: index, Term: n.raft.CurrentTerm()})
}

// StartComparison starts a comparison of the full state. The node must be the leader.
func (n *Node) StartComparison() error { return appendMarker(n.raft, n.comparisons.release).Error() }

// CloseConnections closes the node's connections, as if its process had exited.
func (n *Node) CloseConnections() { n.link.Fence() }

// StartElection starts an election, as the crash watch does.
func (n *Node) StartElection() { n.watch.startElection() }

// HandleForwardedWrite handles a write from a node that believes this node is the leader.
func (n *Node) HandleForwardedWrite(c command.Command) error {
	r := &request{command: c, lifetime: requestLifetime, setsDeadline: true}
	r.command.RequestID = command.RequestID(seal.NewRequestID())
	n.encodeRequest(r)
	return n.enqueue(&proposal{
		command: r.encoded, deadline: time.Now().Add(time.Second), responder: make(localResponder, 1),
	}, true)
}
