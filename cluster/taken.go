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

// awaitTaken returns once no member can act on what a command took away: it has applied the command with this seq, or it refuses
// local views by itself, because Timing.Cutoff has passed since anybody confirmed its state.
func (n *Node) awaitTaken(ctx context.Context, seq uint64) {
	ctx, span := n.config.Tracer.Start(ctx, "cluster.taken", trace.WithSpanKind(trace.SpanKindInternal))
	defer span.End()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), n.config.Timing.Cutoff)
	defer cancel()
	var members sync.WaitGroup
	for _, server := range n.members.servers() {
		if server.ID != n.self.ID && n.applied.by(server.ID).seq.Load() < seq {
			members.Go(func() { n.awaitMember(ctx, peer.ParseAddress(server.Address), seq) })
		}
	}
	_ = n.fsm.WaitSeq(ctx, seq) // else this node was cut off, too
	members.Wait()
}

// silentAfter is when a member that has not answered may be one that the leader has long lost.
const silentAfter = 50 * time.Millisecond

func (n *Node) awaitMember(ctx context.Context, member peer.Address, seq uint64) {
	asked := time.Now()
	for wait := minRetryPause / 5; ; wait = min(2*wait, maxRetryPause) {
		if n.hasApplied(ctx, member, seq) || time.Since(asked) > silentAfter && n.silence(ctx, member.ID) > n.config.Timing.Cutoff {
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
	ctx, cancel := context.WithTimeout(ctx, 2*silentAfter)
	defer cancel()
	said := n.applied.by(member.ID)
	select {
	case said.asking <- struct{}{}:
		defer func() { <-said.asking }()
	case <-ctx.Done():
		return false
	}
	if said.seq.Load() >= seq {
		return true
	}
	var question wire.Writer
	question.Uint(seq)
	body, err := n.callers.Call(ctx, member, nil, callProgress, question.Bytes())
	if err != nil {
		return false
	}
	answer, err := openAnswer(body)
	if err != nil {
		return false
	}
	_ = answer.Uint() // how far its log reaches
	said.note(answer.Uint())
	return answer.Err() == nil && said.seq.Load() >= seq
}

// applied remembers how far the other members were when they last said so.
type applied struct {
	mu      sync.Mutex
	members map[raft.ServerID]*said
}

// said is what one member said: the seq that it had applied. The leader says it with every result.
type said struct {
	asking chan struct{} // full while somebody asks
	seq    atomic.Uint64
}

func (s *said) note(seq uint64) {
	for old := s.seq.Load(); old < seq && !s.seq.CompareAndSwap(old, seq); old = s.seq.Load() {
	}
}

func (a *applied) by(member raft.ServerID) *said {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.members == nil {
		a.members = make(map[raft.ServerID]*said)
	}
	if a.members[member] == nil {
		a.members[member] = &said{asking: make(chan struct{}, 1)}
	}
	return a.members[member]
}

// silence asks the leader how long ago it last confirmed a member's state; 0 if unknown.
func (n *Node) silence(ctx context.Context, member raft.ServerID) time.Duration {
	leader := n.leadership.current.Load()
	if leader.self {
		term, _ := n.leadership.term()
		return n.confirmed.silence(term, member)
	}
	if !leader.known() {
		return 0
	}
	var w wire.Writer
	w.Text(string(member))
	body, err := n.callers.Call(ctx, leader.address, leader.changed, callSilence, w.Bytes())
	if err != nil {
		return 0
	}
	answer, err := openAnswer(body)
	if err != nil {
		return 0
	}
	return time.Duration(answer.Int())
}

func (s *session) silence(_ context.Context, r *wire.Reader, w *wire.Writer) error {
	member := raft.ServerID(r.Text())
	if err := r.Done(); err != nil {
		return err
	}
	term, _ := s.node.leadership.term()
	w.Int(int64(s.node.confirmed.silence(term, member)))
	return nil
}

// confirmations remember when this node, leading in a term, last confirmed the state of each other member.
type confirmations struct {
	mu   sync.Mutex
	term uint64
	last map[raft.ServerID]time.Time
}

func (c *confirmations) note(term uint64, member raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.in(term)[member] = time.Now()
}

// silence returns how long ago a member was confirmed. One that was not, in this term, may have been by an earlier leader up to
// the first question.
func (c *confirmations) silence(term uint64, member raft.ServerID) time.Duration {
	if term == 0 {
		return 0 // this node does not lead
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.in(term)
	at, ok := last[member]
	if !ok {
		at = time.Now()
		last[member] = at
	}
	return time.Since(at)
}

// in forgets what was noted in another term. Call it with mu held.
func (c *confirmations) in(term uint64) map[raft.ServerID]time.Time {
	if c.last == nil || c.term != term {
		c.term, c.last = term, make(map[raft.ServerID]time.Time)
	}
	return c.last
}

// signOff makes this node refuse all views from now on, and tells the leader, so that writes that revoke access do not wait for
// it. Whoever led until now may have to wait for an election first.
func (n *Node) signOff(ctx context.Context) {
	n.signedOff.Store(true)
	ctx, cancel := context.WithTimeout(ctx, askPatience)
	defer cancel()
	here := func(context.Context) error {
		if n.raft.State() != raft.Leader {
			return errNotLeader // it has handed over, and not heard yet who leads
		}
		return nil // nobody took over, so there is nobody to tell
	}
	_, _ = n.onLeader(ctx, here, callSignOff, nil) // else the others wait until it must have noticed by itself
}

func (s *session) signOff(_ context.Context, r *wire.Reader, _ *wire.Writer) error {
	if err := r.Done(); err != nil {
		return err
	}
	term, _ := s.node.leadership.term()
	if term == 0 {
		return errNotLeader
	}
	s.signedOff.Store(true) // what it asked before may be answered after this
	s.node.confirmed.forget(term, s.peer.From.ID)
	return nil
}

// confirm notes that the peer learns now what is committed.
func (s *session) confirm(term uint64) {
	if !s.signedOff.Load() {
		s.node.confirmed.note(term, s.peer.From.ID)
	}
}

// forget notes that a member acts on nothing that was ever confirmed to it.
func (c *confirmations) forget(term uint64, member raft.ServerID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.in(term)[member] = time.Time{}
}
