package cluster

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/peer"
	"domicile/cluster/raftfix"
)

// leader is who leads, as far as this node knows. changed is closed when that is no longer so.
type leader struct {
	address peer.Address
	self    bool
	changed chan struct{}
}

func (l *leader) isKnown() bool { return l.address.ID != "" }

// Between two tries with the same leader: its connection broke, or it is trying to hand over.
const (
	minRetryDelay = 5 * time.Millisecond
	maxRetryDelay = 200 * time.Millisecond
)

// waitBeforeRetry waits for another leader or, while there is one, for a pause that grows with each try. The error says that ctx
// ended or the node stopped.
func (l *leader) waitBeforeRetry(ctx context.Context, stopped <-chan struct{}, backoff *time.Duration) error {
	var retry <-chan time.Time
	if l.isKnown() {
		timer := time.NewTimer(*backoff)
		defer timer.Stop()
		retry = timer.C
		*backoff = min(*backoff*2, maxRetryDelay)
	}
	select {
	case <-l.changed:
		*backoff = minRetryDelay
		return nil
	case <-retry:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-stopped:
		return errStopped
	}
}

var errStopped = errors.New("this node has stopped")

// leadership follows who leads, and does what a new leader owes before it may answer for reads.
type leadership struct {
	raft    *raft.Raft
	self    peer.Address
	logger  *slog.Logger
	metrics *metrics
	// transfers observes the barrier. Without a barrier no read is confirmed, so no request gets as far as a write.
	transfers   *raftfix.TransferWatch
	hasChecksum func() bool

	// established is the term in which this node leads and has committed and applied an entry of its own; 0 when it does
	// not. It may be cleared late: term compares it with raft's own term. Written under mu.
	established atomic.Uint64
	// barrierIndex is an index that was applied when this node was last established.
	barrierIndex atomic.Uint64
	current      atomic.Pointer[leader]

	mu      sync.Mutex
	changes chan struct{} // closed and replaced when established changes; guarded by mu
}

func newLeadership(self peer.Address, logger *slog.Logger, metrics *metrics) *leadership {
	l := &leadership{self: self, logger: logger, metrics: metrics, changes: make(chan struct{})}
	l.current.Store(&leader{changed: make(chan struct{})})
	return l
}

// run follows raft until ctx ends. It is the one reader of notify, on which raft's main loop blocks: so it never waits for
// anything itself.
func (l *leadership) run(ctx context.Context, notify <-chan bool) {
	observations := make(chan raft.Observation, 64)
	observer := raft.NewObserver(observations, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	l.raft.RegisterObserver(observer)
	defer l.raft.DeregisterObserver(observer)
	l.refresh()

	var work sync.WaitGroup
	defer work.Wait()
	endTerm := func() {}
	defer func() { endTerm() }()
	for {
		select {
		case <-ctx.Done():
			return
		case <-observations:
			l.refresh()
		case isLeader := <-notify:
			endTerm()
			l.refresh()
			l.setEstablished(ctx, 0)
			if !isLeader {
				l.logger.Info("leadership lost")
				continue
			}
			l.logger.Info("leadership won", "term", l.raft.CurrentTerm())
			term, cancel := context.WithCancel(ctx)
			endTerm = cancel
			work.Go(func() {
				defer cancel()
				l.establish(term)
			})
		}
	}
}

// refresh takes over who raft says is the leader.
func (l *leadership) refresh() {
	server, id := l.raft.LeaderWithID()
	next := &leader{self: id == l.self.ID, changed: make(chan struct{})}
	if server != "" {
		next.address = peer.ParseAddress(server)
	}
	old := l.current.Load()
	if old.address == next.address {
		return
	}
	if next.isKnown() {
		l.metrics.leaderChanges.Inc()
	}
	l.current.Store(next)
	close(old.changed)
}

// establish commits a barrier in the new leader's term. Until it is applied, entries of earlier terms that were
// acknowledged may be missing from the state, so no read is answered before.
func (l *leadership) establish(ctx context.Context) {
	for ctx.Err() == nil {
		term, last := l.raft.CurrentTerm(), l.raft.LastIndex()
		err := l.commitBarrier(ctx)
		l.transfers.Observe(err, term)
		if err == nil && l.raft.State() == raft.Leader && l.raft.CurrentTerm() == term {
			l.barrierIndex.Store(last)
			l.setEstablished(ctx, term)
			return
		}
		if l.raft.State() != raft.Leader {
			return
		}
		// A transfer that is being tried, most likely. It ends within an election timeout.
		select {
		case <-ctx.Done():
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// commitBarrier returns once an entry of this term is applied. With a running checksum, that entry is a marker: nodes can then compare
// past the point where leadership changed, even if nothing more is written.
func (l *leadership) commitBarrier(ctx context.Context) error {
	if !l.hasChecksum() {
		// The entries before the barrier may raise the level.
		if err := await(ctx, l.raft.Barrier(0)); err != nil || !l.hasChecksum() {
			return err
		}
	}
	return await(ctx, appendMarker(l.raft, ""))
}

// setEstablished does nothing once ctx has ended, so that a term that is over cannot overwrite its successor.
func (l *leadership) setEstablished(ctx context.Context, term uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if ctx.Err() != nil || l.established.Swap(term) == term {
		return
	}
	close(l.changes)
	l.changes = make(chan struct{})
}

// establishedTerm returns the term in which this node may answer for reads now, or 0 and a channel that closes when to ask again.
func (l *leadership) establishedTerm() (uint64, <-chan struct{}) {
	l.mu.Lock()
	changed := l.changes
	l.mu.Unlock()
	term := l.established.Load()
	if term == 0 || l.raft.State() != raft.Leader || l.raft.CurrentTerm() != term {
		return 0, changed
	}
	return term, nil
}

// await returns the future's error, or ctx's if that ends first. raft leaves futures unresolved when it shuts down, so never
// wait for one without a context.
func await(ctx context.Context, future raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- future.Error() }()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
