package cluster

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"domicile/cluster/peer"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

// awaitRevocation waits until the revocation with the given seq is effective on all nodes. Each node must either have
// applied the command or have stopped serving local views. A node stops serving them when its state has not been
// confirmed for Timing.Cutoff.
func (n *Node) awaitRevocation(ctx context.Context, seq uint64) {
	ctx, span := n.config.Tracer.Start(ctx, "cluster.taken", trace.WithSpanKind(trace.SpanKindInternal))
	defer span.End()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.config.Timing.Cutoff)
	defer cancel()
	var wg sync.WaitGroup
	awaitMembers := func(except []raft.Server) []raft.Server {
		servers := n.members.servers()
		for _, server := range servers {
			if server.ID != n.self.ID && !containsServer(except, server.ID) && n.applied.appliedSeqFor(server.ID).seq.Load() < seq {
				wg.Go(func() { n.awaitRevocationOnMember(ctx, peer.ParseAddress(server.Address), seq) })
			}
		}
		return servers
	}
	known := awaitMembers(nil)
	_ = n.fsm.WaitForSeq(ctx, seq) // If this times out, this node is also cut off and rejects local views.
	awaitMembers(known)            // This node may only now have learned of a new member.
	wg.Wait()
}

// appliedWait is how long to wait for a node to apply a command before checking whether the node has lost contact with
// the leader.
const appliedWait = 50 * time.Millisecond

func (n *Node) awaitRevocationOnMember(ctx context.Context, member peer.Address, seq uint64) {
	known := n.applied.appliedSeqFor(member.ID)
	isCutOff := func() bool {
		cutOff := n.fetchConfirmationAge(ctx, member.ID) > n.config.Timing.Cutoff
		known.wasCutOff.Store(cutOff)
		return cutOff
	}
	// Ask the leader first if the node is probably still down, so that an outage does not slow down every revocation.
	if known.wasCutOff.Load() && isCutOff() {
		return
	}
	start := time.Now()
	for wait := minRetryDelay / 5; ; wait = min(2*wait, maxRetryDelay) {
		if n.hasApplied(ctx, member, seq) || time.Since(start) > appliedWait && isCutOff() {
			return
		}
		if pause.For(ctx, wait) != nil {
			return
		}
	}
}

// hasApplied reports whether a node has applied the command with the given seq. It asks the node, unless the answer is
// known from an earlier response. Only one call per node is in flight at a time, and concurrent waiters share its
// result.
func (n *Node) hasApplied(ctx context.Context, member peer.Address, seq uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*appliedWait)
	defer cancel()
	known := n.applied.appliedSeqFor(member.ID)
	select {
	case known.calling <- struct{}{}:
		defer func() { <-known.calling }()
	case <-ctx.Done():
		return false
	}
	if known.seq.Load() >= seq {
		return true
	}
	p, err := fetchPosition(ctx, n.callers, member, nil, seq)
	if err != nil {
		return false
	}
	known.advance(p.seq)
	return known.seq.Load() >= seq
}

// appliedTracker records the last applied seq that each other node has reported.
type appliedTracker struct {
	mu      sync.Mutex
	members map[raft.ServerID]*appliedSeq
}

// appliedSeq is the highest seq that a particular node is known to have applied. For the leader, the value is also
// updated from the results of forwarded commands.
type appliedSeq struct {
	calling   chan struct{} // semaphore that is held while a call is in flight
	seq       atomic.Uint64
	wasCutOff atomic.Bool // whether the node had lost contact with the leader when a revocation last checked
}

func (s *appliedSeq) advance(seq uint64) {
	for old := s.seq.Load(); old < seq && !s.seq.CompareAndSwap(old, seq); old = s.seq.Load() {
	}
}

func (a *appliedTracker) appliedSeqFor(member raft.ServerID) *appliedSeq {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.members == nil {
		a.members = make(map[raft.ServerID]*appliedSeq)
	}
	if a.members[member] == nil {
		a.members[member] = &appliedSeq{calling: make(chan struct{}, 1)}
	}
	return a.members[member]
}

// fetchConfirmationAge asks the leader for the time since it last confirmed a node's state. The result is 0 if the time
// is unknown.
func (n *Node) fetchConfirmationAge(ctx context.Context, member raft.ServerID) time.Duration {
	leader := n.leadership.current.Load()
	if leader.self {
		term, _ := n.leadership.establishedTerm()
		return n.confirmed.age(term, member)
	}
	if !leader.isKnown() {
		return 0
	}
	var w wire.Writer
	w.Text(string(member))
	body, err := n.callers.Call(ctx, leader.address, leader.changed, callConfirmationAge, w.Bytes())
	if err != nil {
		return 0
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return 0
	}
	return time.Duration(resp.Int())
}

func (s *peerSession) handleConfirmationAge(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	member := raft.ServerID(r.Text())
	if err := r.Finish(); err != nil {
		return err
	}
	term, _ := s.node.leadership.establishedTerm()
	w.Int(int64(s.node.confirmed.age(term, member)))
	return nil
}

// confirmationTracker records when each of the other nodes last had its state confirmed by this leader. The records cover a
// single term.
type confirmationTracker struct {
	mu        sync.Mutex
	term      uint64
	since     time.Time // when the records of this term began
	last      map[raft.ServerID]time.Time
	suspended []raft.ServerID // nodes that are about to be removed, in any term
}

// record records a confirmation, and reports whether the node may get one.
func (c *confirmationTracker) record(term uint64, member raft.ServerID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if slices.Contains(c.suspended, member) {
		return false
	}
	c.timesForTerm(term)[member] = time.Now()
	return true
}

// suspend denies a node all confirmations until resume is called.
func (c *confirmationTracker) suspend(member raft.ServerID) (resume func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.suspended = append(c.suspended, member)
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		i := slices.Index(c.suspended, member)
		c.suspended = slices.Delete(c.suspended, i, i+1)
	}
}

// age returns the time since a node's state was last confirmed. If there is no record for this term, age counts from
// the start of the records, because the previous leader may have confirmed the node's state just before the term began.
func (c *confirmationTracker) age(term uint64, member raft.ServerID) time.Duration {
	if term == 0 {
		return 0 // This node is not the leader.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	at, ok := c.timesForTerm(term)[member]
	if !ok {
		at = c.since
	}
	return time.Since(at)
}

// timesForTerm returns the confirmation times for term, discarding those of any other term. The caller must hold mu.
func (c *confirmationTracker) timesForTerm(term uint64) map[raft.ServerID]time.Time {
	if c.last == nil || c.term != term {
		c.term, c.since, c.last = term, time.Now(), make(map[raft.ServerID]time.Time)
	}
	return c.last
}

// stopServingViews makes this node reject all further requests for views. It also notifies the leader, so that revocations do
// not wait for this node. If this node has just stepped down as the leader, it may have to wait for an election first.
func (n *Node) stopServingViews(ctx context.Context) {
	n.signedOff.Store(true)
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	local := func(context.Context) error {
		if n.raft.State() != raft.Leader {
			return errNotLeader // Leadership was transferred, but the new leader is not known yet.
		}
		return nil // This node is still the leader, so there is no other node to notify.
	}
	_, _ = n.runOnLeader(ctx, local, callSignOff, nil) // On error, revocations wait for Timing.Cutoff instead.
}

func (s *peerSession) handleStoppedServingViews(_ context.Context, r *wire.Reader, _ *wire.Writer) error {
	if err := r.Finish(); err != nil {
		return err
	}
	term, _ := s.node.leadership.establishedTerm()
	if term == 0 {
		return errNotLeader
	}
	s.signedOff.Store(true) // Prevent read index requests that are still in flight from recording a new confirmation.
	s.node.confirmed.invalidate(term, s.peer.From.ID)
	return nil
}

// recordConfirmation records that the peer's state is being confirmed with a read index. It reports whether the
// peer may get one, which only a member may. Nothing is recorded if the peer has announced that it no longer serves views.
func (s *peerSession) recordConfirmation(term uint64) bool {
	// The configuration is read last, because a suspension ends only after the node has been removed from it.
	return (s.signedOff.Load() || s.node.confirmed.record(term, s.peer.From.ID)) &&
		containsServer(s.node.members.servers(), s.peer.From.ID)
}

// invalidate records that a node has stopped serving views, so that revocations no longer wait for it.
func (c *confirmationTracker) invalidate(term uint64, member raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.timesForTerm(term)[member] = time.Time{}
}
