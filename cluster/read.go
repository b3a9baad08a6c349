package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/cluster/peer"
	"domicile/fsm"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/fsm/wire"
	"domicile/internal/pause"
)

// View implements state.Viewer. A confirmed view costs at most one round trip, shared by all that ask at the same time. A
// local view costs nothing, but is refused unless this node's state was confirmed within Timing.Cutoff. The error is a
// KindUnavailable *directory.Error.
func (n *Node) View(ctx context.Context, f state.Freshness) (*state.View, error) {
	seq := f.Seq()
	if n.members.isDetached() {
		return nil, unavailableError(nil, "%s", errRemoved)
	}
	if n.signedOff.Load() {
		return nil, unavailableError(nil, "%s", errDraining)
	}
	if n.divergence.isExcluded() {
		return nil, unavailableError(nil, "%s", errExcluded)
	}
	if f.IsConfirmed() {
		return n.confirmedView(ctx, seq)
	}
	if n.divergence.differsFromLeader.Load() {
		return nil, unavailableError(nil, "%s", errDiffers)
	}
	if seq == 0 {
		if age := n.reads.age(); age > n.config.Timing.Cutoff {
			return nil, unavailableError(nil, "this node is cut off from its region")
		}
		return n.fsm.View(), nil
	}
	return n.viewAt(ctx, seq)
}

func (n *Node) confirmedView(ctx context.Context, seq uint64) (*state.View, error) {
	round, err := n.reads.confirm(ctx)
	if err != nil {
		return nil, unavailableError(err, "this node could not confirm what it knows; try again")
	}
	if err := n.verifyChecksum(ctx, round.checkpoint); err != nil {
		return nil, err
	}
	view, err := n.viewAt(ctx, max(seq, round.seq))
	if err != nil {
		return nil, err
	}
	n.reads.markCaughtUp(round)
	return view, nil
}

// viewAt waits until the command with this seq is applied here.
func (n *Node) viewAt(ctx context.Context, seq uint64) (*state.View, error) {
	if view := n.fsm.View(); view.Seq() >= seq {
		return view, nil
	}
	ctx, cancel := context.WithTimeout(ctx, n.config.Timing.ReadWait)
	defer cancel()
	if err := n.fsm.WaitSeq(ctx, seq); err != nil {
		return nil, unavailableError(err, "this node is behind its region; try again")
	}
	return n.fsm.View(), nil
}

// readConfirmer confirms how new this node's state must be to reflect every acknowledged write.
//
// A leader of term T that has applied an entry of T knows every write acknowledged in T or before. A follower may apply an
// entry sooner than the leader itself, and show it to somebody; so the leader answers with the seq of a view that holds
// whatever is committed by now, of which alone followers can know. That seq is enough, as long as nobody leads in a later
// term. For that a majority of voters would have had to enter the later
// term; so if a majority of voters is seen in T after the read began, there was none. raft's own VerifyLeader would not
// do: it may count an acknowledgement that was sent before the read began. Nor would the lease, which is only a timer.
type readConfirmer struct {
	raft       *raft.Raft
	fsm        *fsm.FSM
	self       peer.Address
	leadership *leadership
	callers    *peer.Client
	hasPending func() bool // commands were proposed here and are not yet answered
	onRead     func()      // called when this node is asked for a read index
	ledgerTime func() directory.Time
	checkpoint func() agreement.Checkpoint
	onTime     func(directory.Time) // told the leader's ledger time
	timeout    time.Duration
	stopped    <-chan struct{}
	metrics    *metrics

	started time.Time
	work    sync.WaitGroup

	mu          sync.Mutex
	running     bool          // a round is under way; guarded by mu
	next        *round        // for those who came during it; guarded by mu
	confirmedAt time.Duration // since born, when the newest round began that the state has caught up with; guarded by mu
}

// round is one confirmation, shared by all who asked for it before it began.
type round struct {
	done      chan struct{}
	requested time.Time // by the first; the round ends a wait later at the latest, so that nobody needs a timer
	started   time.Time
	readIndex
	err error
}

// confirm returns a round that began after the call.
func (r *readConfirmer) confirm(ctx context.Context) (*round, error) {
	r.mu.Lock()
	if r.next == nil {
		r.next = &round{done: make(chan struct{}), requested: time.Now()}
	} else {
		r.metrics.readsShared.Inc()
	}
	next := r.next
	if !r.running {
		r.running = true
		r.work.Go(r.run)
	}
	r.mu.Unlock()
	select {
	case <-next.done:
		return next, next.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// run does one round after the other while anybody asks.
func (r *readConfirmer) run() {
	for {
		r.mu.Lock()
		current := r.next
		r.next = nil
		if current == nil {
			r.running = false
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
		current.started = time.Now()
		ctx, cancel := context.WithDeadline(context.Background(), current.requested.Add(r.timeout))
		current.readIndex, current.err = r.confirmWithRetry(ctx)
		cancel()
		r.metrics.readIndexSeconds.Observe(time.Since(current.started).Seconds())
		close(current.done)
	}
}

// neverConfirmed is an age beyond all others: nothing was confirmed since the node started.
const neverConfirmed = 365 * 24 * time.Hour

// age is how long ago the newest confirmation began that this node's state has caught up with.
func (r *readConfirmer) age() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.confirmedAt == 0 {
		return neverConfirmed + 1
	}
	return time.Since(r.started) - r.confirmedAt
}

// markCaughtUp notes that the state reflects a round.
func (r *readConfirmer) markCaughtUp(done *round) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.confirmedAt = max(r.confirmedAt, done.started.Sub(r.started))
}

// confirmWithRetry tries until a majority confirms or ctx ends.
func (r *readConfirmer) confirmWithRetry(ctx context.Context) (readIndex, error) {
	backoff := minRetryDelay
	for {
		leader := r.leadership.current.Load()
		err := errNoLeader
		if leader.isKnown() {
			var index readIndex
			if index, err = r.confirmOnce(ctx, leader); err == nil {
				return index, nil
			}
		}
		if waitErr := leader.waitBeforeRetry(ctx, r.stopped, &backoff); waitErr != nil {
			return readIndex{}, fmt.Errorf("%w: %w", waitErr, err)
		}
	}
}

// readIndex is the leader's answer: its term, the seq of its view, its time, and who votes.
type readIndex struct {
	term   uint64
	seq    uint64
	at     directory.Time
	voters []string // server addresses
	// checkpoint is sent from level 9 on. Earlier releases reject a longer response.
	checkpoint agreement.Checkpoint
}

func readIndexFields(f wire.Fields, i *readIndex) {
	wire.Uint(f, &i.term)
	wire.Uint(f, &i.seq)
	wire.Int(f, &i.at)
	wire.Texts(f, &i.voters)
}

func (i *readIndex) encode(w *wire.Writer) {
	readIndexFields(wire.ForWriter(w), i)
	if i.checkpoint.Index != 0 {
		checkpointFields(wire.ForWriter(w), &i.checkpoint)
	}
}

func decodeReadIndex(r *wire.Reader) (readIndex, error) {
	i := wire.Read(r, readIndexFields)
	if r.Len() > 0 {
		checkpointFields(wire.ForReader(r), &i.checkpoint)
	}
	return *i, r.Done()
}

// tryLocalReadIndex answers for this node as the leader, if it may at once.
func (r *readConfirmer) tryLocalReadIndex() (readIndex, bool) {
	r.onRead()
	term, _ := r.leadership.establishedTerm()
	if term == 0 || !r.hasAppliedCommitted() {
		return readIndex{}, false
	}
	index := readIndex{term: term, seq: r.fsm.View().Seq(), at: r.ledgerTime(), checkpoint: r.checkpoint()}
	for _, server := range r.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter {
			index.voters = append(index.voters, string(server.Address))
		}
	}
	return index, true
}

// hasAppliedCommitted tells that the view of this leader holds every command that is committed. What raft commits for itself
// never comes to the state machine; with no command under way there is nothing else.
func (r *readConfirmer) hasAppliedCommitted() bool {
	commit := r.raft.CommitIndex()
	return r.fsm.Index() >= commit || !r.hasPending()
}

// applyInterval is between two looks at whether the leader has applied what it committed.
const applyInterval = 200 * time.Microsecond

// localReadIndex answers for this node as the leader; it waits until it may.
func (r *readConfirmer) localReadIndex(ctx context.Context) (readIndex, error) {
	for {
		index, ok := r.tryLocalReadIndex()
		if ok {
			return index, nil
		}
		term, changed := r.leadership.establishedTerm()
		if term != 0 {
			if pause.For(ctx, applyInterval) != nil {
				return readIndex{}, errNotLeader
			}
			continue
		}
		if r.raft.State() != raft.Leader {
			return readIndex{}, errNotLeader
		}
		select {
		case <-changed:
		case <-r.stopped:
			return readIndex{}, errNotLeader
		case <-ctx.Done():
			return readIndex{}, errNotLeader
		}
	}
}

// confirmOnce makes one try with one leader.
func (r *readConfirmer) confirmOnce(ctx context.Context, from *leader) (readIndex, error) {
	index, err := r.fetchReadIndex(ctx, from)
	if err == nil {
		err = r.verifyQuorum(ctx, from, index)
	}
	if err != nil {
		return readIndex{}, err
	}
	r.onTime(index.at) // A new leader must not keep its predecessor's time either.
	return index, nil
}

func (r *readConfirmer) fetchReadIndex(ctx context.Context, from *leader) (readIndex, error) {
	if from.self {
		return r.localReadIndex(ctx)
	}
	body, err := r.callers.Call(ctx, from.address, from.changed, callIndex)
	if err != nil {
		return readIndex{}, err
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return readIndex{}, err
	}
	return decodeReadIndex(resp)
}

// errNewerTerm says that a voter has left the leader's term.
var errNewerTerm = errors.New("a voter is in another term than the leader")

// verifyQuorum returns nil once a majority of the voters was seen in the leader's term. The leader's own answer counts, and this
// node's own term does; with three voters and a follower asking, that is already a majority.
func (r *readConfirmer) verifyQuorum(ctx context.Context, from *leader, index readIndex) error {
	need := len(index.voters)/2 + 1
	var others []peer.Address
	for _, voter := range index.voters {
		switch to := peer.ParseAddress(raft.ServerAddress(voter)); to.ID {
		case r.self.ID:
			if r.raft.CurrentTerm() != index.term {
				return errNewerTerm
			}
			need--
		case from.address.ID:
			need--
		default:
			others = append(others, to)
		}
	}
	if need <= 0 {
		return nil
	}
	if need > len(others) {
		return fmt.Errorf("%d voters cannot be asked", need)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	results := make(chan error, len(others))
	for _, to := range others {
		go func() { results <- r.checkTerm(ctx, from, to, index.term) }()
	}
	var lastErr error
	for range others {
		if err := <-results; err != nil {
			lastErr = err
			continue
		}
		if need--; need == 0 {
			return nil
		}
	}
	return lastErr
}

// checkTerm asks one voter for its term.
func (r *readConfirmer) checkTerm(ctx context.Context, from *leader, to peer.Address, term uint64) error {
	body, err := r.callers.Call(ctx, to, from.changed, callTerm)
	if err != nil {
		return err
	}
	resp, err := decodeResponse(body)
	if err != nil {
		return err
	}
	if got := resp.Uint(); got != term {
		return fmt.Errorf("%w: %d, not %d", errNewerTerm, got, term)
	}
	return resp.Done()
}
