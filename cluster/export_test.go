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

// FaultyDisk is a disk that is full, or whose writes to the log hang or fail, while it is told so.
type FaultyDisk struct {
	Full atomic.Bool

	mu   sync.Mutex
	hang chan struct{} // open while hanging; guarded by mu
	fail error         // answered to a write that was done; guarded by mu
}

// FailOnce lets the next write to the log happen and answers that it failed, as a disk does whose sync fails.
func (d *FaultyDisk) FailOnce(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fail = err
}

// Hang makes every later write hang until the returned function is called.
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

func (d *FaultyDisk) space(string) (free, total uint64, err error) {
	if d.Full.Load() {
		return 0, 1 << 40, nil
	}
	return 1 << 39, 1 << 40, nil
}

// StartWithDisk is Start on a disk that can fill up, hang or fail.
func StartWithDisk(ctx context.Context, config Config, disk *FaultyDisk) (*Node, error) {
	settings := storage.DefaultSettings()
	settings.Faults, settings.DiskSpace, settings.SpaceCheckInterval = disk, disk.space, 20*time.Millisecond
	return start(ctx, config, settings)
}

// ReadIndexFromEmptyState asks this node, as the leader, for a read index over a state that has applied nothing of what is committed,
// while commands are under way for as long as underWay says. It gives up with ctx.
func (n *Node) ReadIndexFromEmptyState(ctx context.Context, hasPending func() bool) error {
	confirmer := &readConfirmer{
		onRead: func() {},
		raft:   n.raft, fsm: fsm.New(state.Identity{}, func(error) {}), self: n.self, leadership: n.leadership,
		hasPending: hasPending, ledgerTime: n.ledgerTime, checkpoint: n.checkpoint, stopped: n.stopped,
	}
	_, err := confirmer.localReadIndex(ctx)
	return err
}

// SupportedLevel is supported.
func (n *Node) SupportedLevel(ctx context.Context) (level uint64, laggard string) {
	return n.supportedLevel(ctx)
}

// AwaitLevel is awaitLevel.
func (n *Node) AwaitLevel(ctx context.Context, level uint64) error { return n.awaitLevel(ctx, level) }

// HandOverUnchecked makes a voter the leader without asking whether it answers.
func (n *Node) HandOverUnchecked(to string) error {
	for _, server := range n.members.servers() {
		if matchNameOrID(to)(server) {
			return n.raft.LeadershipTransferToServer(server.ID, server.Address).Error()
		}
	}
	return errNotLeader
}

// StartSimulated is Start with a disk and raft requests that the test controls.
// An empty release means this one.
func StartSimulated(config Config, settings storage.Settings, release string, intercept func(raftfix.Network) raftfix.Network) (*Node, error) {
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

// DetectsDivergence reports whether the node believes that any data differs.
func (n *Node) DetectsDivergence() bool {
	return n.divergence.state() != "" || n.divergence.differsFromLeader.Load()
}

// Compare starts a comparison of the full state. The node must lead.
func (n *Node) Compare() error { return appendMarker(n.raft, n.comparisons.release).Error() }

// Fence closes the node's connections, as the end of its process would.
func (n *Node) Fence() { n.link.Fence() }

// Campaign starts an election, as the crash watch does.
func (n *Node) Campaign() { n.watch.campaign() }

// ReceiveForwarded handles a write from a node that takes this one for the leader.
func (n *Node) ReceiveForwarded(c command.Command) error {
	r := &request{command: c, lifetime: requestLifetime, setsDeadline: true}
	r.command.RequestID = command.RequestID(seal.NewRequestID())
	n.encodeRequest(r)
	return n.enqueue(&proposal{command: r.encoded, deadline: time.Now().Add(time.Second), responder: make(localResponder, 1)}, true)
}
