package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"domicile/cluster/peer"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

// awaitRevocation returns once no member can act on what a command took away: it has applied the command with this seq, or it refuses
// local views by itself, because Timing.Cutoff has passed since anybody confirmed its state.
func (n *Node) awaitRevocation(ctx context.Context, seq uint64) {
	ctx, span := n.config.Tracer.Start(ctx, "cluster.taken", trace.WithSpanKind(trace.SpanKindInternal))
	defer span.End()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.config.Timing.Cutoff)
	defer cancel()
	var wg sync.WaitGroup
	for _, server := range n.members.servers() {
		if server.ID != n.self.ID && n.applied.forMember(server.ID).seq.Load() < seq {
			wg.Go(func() { n.awaitMember(ctx, peer.ParseAddress(server.Address), seq) })
		}
	}
	_ = n.fsm.WaitSeq(ctx, seq) // else this node was cut off, too
	wg.Wait()
}

// appliedWait is when a member that has not answered may be one that the leader has long lost.
const appliedWait = 50 * time.Millisecond

func (n *Node) awaitMember(ctx context.Context, member peer.Address, seq uint64) {
	start := time.Now()
	for wait := minRetryDelay / 5; ; wait = min(2*wait, maxRetryDelay) {
		if n.hasApplied(ctx, member, seq) || time.Since(start) > appliedWait && n.fetchConfirmationAge(ctx, member.ID) > n.config.Timing.Cutoff {
			return
		}
		if pause.For(ctx, wait) != nil {
			return
		}
	}
}

// hasApplied asks a member for word that it has applied a command, unless it has said so already. One question at a time answers all who
// wait.
func (n *Node) hasApplied(ctx context.Context, member peer.Address, seq uint64) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*appliedWait)
	defer cancel()
	known := n.applied.forMember(member.ID)
	select {
	case known.calling <- struct{}{}:
		defer func() { <-known.calling }()
	case <-ctx.Done():
		return false
	}
	if known.seq.Load() >= seq {
		return true
	}
	var req wire.Writer
	req.Uint(seq)
	body, err := n.callers.Call(ctx, member, nil, callProgress, req.Bytes())
	if err != nil {
		return false
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return false
	}
	_ = resp.Uint() // how far its log reaches
	known.advance(resp.Uint())
	return resp.Err() == nil && known.seq.Load() >= seq
}

// appliedTracker remembers how far the other members were when they last said so.
type appliedTracker struct {
	mu      sync.Mutex
	members map[raft.ServerID]*appliedSeq
}

// appliedSeq is what one member said: the seq that it had applied. The leader says it with every result.
type appliedSeq struct {
	calling chan struct{} // full while somebody asks
	seq     atomic.Uint64
}

func (s *appliedSeq) advance(seq uint64) {
	for old := s.seq.Load(); old < seq && !s.seq.CompareAndSwap(old, seq); old = s.seq.Load() {
	}
}

func (a *appliedTracker) forMember(member raft.ServerID) *appliedSeq {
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

// fetchConfirmationAge asks the leader how long ago it last confirmed a member's state; 0 if unknown.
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

func (s *session) handleConfirmationAge(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	member := raft.ServerID(r.Text())
	if err := r.Done(); err != nil {
		return err
	}
	term, _ := s.node.leadership.establishedTerm()
	w.Int(int64(s.node.confirmed.age(term, member)))
	return nil
}

// confirmations remember when this node, leading in a term, last confirmed the state of each other member.
type confirmations struct {
	mu   sync.Mutex
	term uint64
	last map[raft.ServerID]time.Time
}

func (c *confirmations) record(term uint64, member raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forTerm(term)[member] = time.Now()
}

// age returns how long ago a member was confirmed. One that was not, in this term, may have been by an earlier leader up to
// the first question.
func (c *confirmations) age(term uint64, member raft.ServerID) time.Duration {
	if term == 0 {
		return 0 // this node does not lead
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.forTerm(term)
	at, ok := last[member]
	if !ok {
		at = time.Now()
		last[member] = at
	}
	return time.Since(at)
}

// forTerm forgets what was noted in another term. Call it with mu held.
func (c *confirmations) forTerm(term uint64) map[raft.ServerID]time.Time {
	if c.last == nil || c.term != term {
		c.term, c.last = term, make(map[raft.ServerID]time.Time)
	}
	return c.last
}

// signOff makes this node refuse all views from now on, and tells the leader, so that writes that revoke access do not wait for
// it. Whoever led until now may have to wait for an election first.
func (n *Node) signOff(ctx context.Context) {
	n.signedOff.Store(true)
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	local := func(context.Context) error {
		if n.raft.State() != raft.Leader {
			return errNotLeader // it has handed over, and not heard yet who leads
		}
		return nil // nobody took over, so there is nobody to tell
	}
	_, _ = n.runOnLeader(ctx, local, callSignOff, nil) // else the others wait until it must have noticed by itself
}

func (s *session) handleSignOff(_ context.Context, r *wire.Reader, _ *wire.Writer) error {
	if err := r.Done(); err != nil {
		return err
	}
	term, _ := s.node.leadership.establishedTerm()
	if term == 0 {
		return errNotLeader
	}
	s.signedOff.Store(true) // what it asked before may be answered after this
	s.node.confirmed.invalidate(term, s.peer.From.ID)
	return nil
}

// recordConfirmation notes that the peer learns now what is committed.
func (s *session) recordConfirmation(term uint64) {
	if !s.signedOff.Load() {
		s.node.confirmed.record(term, s.peer.From.ID)
	}
}

// invalidate notes that a member acts on nothing that was ever confirmed to it.
func (c *confirmations) invalidate(term uint64, member raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forTerm(term)[member] = time.Time{}
}
