package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// idleSuppressor keeps an idle leader from sending redundant AppendEntries requests. Raft sends the commit index to
// each follower at intervals of 1–2 times CommitTimeout, even if the index has not changed. That timeout must be short,
// or reads on followers would wait a long time after a write.
//
// idleSuppressor holds back any request that only repeats the previous one. When the log or the commit index changes,
// it gives Raft a synthetic success response, and Raft immediately sends a new request. If nothing changes within
// maxHold, the held request is sent as is.
//
// The synthetic response tells Raft that the follower still accepts this leader and has the leader's log. It is given
// only if the follower has responded within maxResponseAge. A heartbeat response is enough, because no other node
// changes the follower's log within a term. Raft commits nothing based on the synthetic response, since the request has
// no entries. Heartbeats are always sent, and they maintain the lease.
type idleSuppressor struct {
	stopped <-chan struct{}
	stored  atomic.Uint64 // index of the last log entry
	applied atomic.Uint64 // index of the last command known to be committed

	mu      sync.Mutex
	acks    map[raft.ServerID]followerAck // guarded by mu
	leaving raft.ServerID                 // follower whose requests are never held (see beginRemoval); guarded by mu
	waiting int                           // number of held requests; guarded by mu
	changed chan struct{}                 // closed and replaced to wake held requests; guarded by mu
}

// followerAck describes the latest empty request (one without entries) that a follower has acknowledged.
type followerAck struct {
	requestKey
	at      time.Time
	lastAck time.Time // when the follower last acknowledged any request, including heartbeats
}

type requestKey struct{ term, entry, entryTerm, commit uint64 }

const (
	// maxHold limits how long a request is held back. Heartbeats do not carry the commit index, so a restarted follower
	// may have to wait this long to learn it. A failed heartbeat releases the request early.
	maxHold        = 500 * time.Millisecond
	maxResponseAge = 100 * time.Millisecond
)

func newIdleSuppressor(stopped <-chan struct{}) *idleSuppressor {
	return &idleSuppressor{stopped: stopped, acks: make(map[raft.ServerID]followerAck), changed: make(chan struct{})}
}

func newRequestKey(args *raft.AppendEntriesRequest) requestKey {
	return requestKey{term: args.Term, entry: args.PrevLogEntry, entryTerm: args.PrevLogTerm, commit: args.LeaderCommitIndex}
}

// blockIfRedundant blocks as long as the request contains no new information for the follower. It returns true if the
// caller should give Raft a synthetic success response, and false if the request must be sent.
func (s *idleSuppressor) blockIfRedundant(id raft.ServerID, args *raft.AppendEntriesRequest) bool {
	if len(args.Entries) > 0 || isHeartbeat(args) {
		return false
	}
	s.mu.Lock()
	last := s.acks[id]
	repeated := last.requestKey == newRequestKey(args)
	if !repeated || id == s.leaving {
		s.mu.Unlock()
		return repeated && time.Since(last.at) < maxResponseAge
	}
	changed := s.changed
	s.waiting++
	s.mu.Unlock()
	woken := s.wait(changed, args, last.at.Add(maxHold))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting--
	last = s.acks[id]
	return woken && last.requestKey == newRequestKey(args) && time.Since(last.lastAck) < maxResponseAge
}

// wait blocks until the log or the commit index changes, and then returns true. It returns false if the deadline passes
// or the node stops first.
func (s *idleSuppressor) wait(changed <-chan struct{}, args *raft.AppendEntriesRequest, deadline time.Time) bool {
	// The log may have changed before this request was registered as waiting, so check once now. Any later change
	// closes the channel.
	if s.stored.Load() != args.PrevLogEntry || s.applied.Load() > args.LeaderCommitIndex {
		return true
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-changed:
		return true
	case <-timer.C:
	case <-s.stopped:
	}
	return false
}

// isHeartbeat reports whether a request is a heartbeat, using the same criteria as Raft's transport.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0
}

// recordResponse records a follower's response to a request.
func (s *idleSuppressor) recordResponse(id raft.ServerID, args *raft.AppendEntriesRequest, success bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	last, known := s.acks[id]
	switch {
	case !success || len(args.Entries) > 0:
		delete(s.acks, id)
		if known && isHeartbeat(args) {
			s.notifyLocked() // Release the request that is held for this follower.
		}
	case !isHeartbeat(args):
		s.acks[id] = followerAck{requestKey: newRequestKey(args), at: time.Now(), lastAck: time.Now()}
	case last.term == args.Term:
		last.lastAck = time.Now()
		s.acks[id] = last
	}
}

// beginRemoval ensures that a follower learns of its own removal. If a request to the follower is in progress during
// the removal, Raft stops replicating and never notifies the follower. Because held requests count as in progress, this
// would almost always happen. After beginRemoval, repeated requests to this follower are no longer held, and most get
// an immediate synthetic response. Call the returned function when the removal is complete.
func (s *idleSuppressor) beginRemoval(id raft.ServerID) (done func()) {
	setLeaving := func(leaving raft.ServerID) {
		s.mu.Lock()
		s.leaving = leaving
		s.mu.Unlock()
		s.notify()
	}
	setLeaving(id)
	return func() { setLeaving("") }
}

// notify wakes the held requests after an entry was stored or committed.
func (s *idleSuppressor) notify() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notifyLocked()
}

// notifyLocked is like notify, but the caller must hold mu.
func (s *idleSuppressor) notifyLocked() {
	if s.waiting > 0 {
		close(s.changed)
		s.changed = make(chan struct{})
	}
}

// notifyingLog notifies the idleSuppressor of every stored entry.
type notifyingLog struct {
	raft.LogStore
	idle *idleSuppressor
}

// StoreLog implements raft.LogStore.
func (l notifyingLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l notifyingLog) StoreLogs(logs []*raft.Log) error {
	err := l.LogStore.StoreLogs(logs)
	if err == nil && len(logs) > 0 {
		l.idle.stored.Store(logs[len(logs)-1].Index)
		l.idle.notify()
	}
	return err
}

// notifyingFSM notifies the idleSuppressor and the earlySender of every committed entry.
type notifyingFSM struct {
	timedFSM
	idle   *idleSuppressor
	sender *earlySender
}

// Apply implements raft.FSM.
func (f notifyingFSM) Apply(log *raft.Log) any { return f.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (f notifyingFSM) ApplyBatch(logs []*raft.Log) []any {
	f.sender.recordCommit(logs[len(logs)-1])
	f.idle.applied.Store(logs[len(logs)-1].Index)
	f.idle.notify()
	return f.timedFSM.ApplyBatch(logs)
}
