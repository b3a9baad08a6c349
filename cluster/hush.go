package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// idleSuppressor saves an idle leader from repeating itself. raft tells each follower the commit index every 1–2 times CommitTimeout,
// whether it has changed or not. That timeout must be short, or reads on followers would wait long for a write. So a request
// that only repeats the last one is held here until there is something new. raft is then told that the follower has answered
// it, and sends the new request at once. After maxHold the held request is sent as it is.
//
// Such an answer tells raft that the follower follows this leader and has its log, and that is at most maxAge old: each
// heartbeat the follower answers confirms it, because within a term nobody else changes its log. Raft commits nothing because
// of it, since the request has no entries. Heartbeats are always sent, and keep the lease.
type idleSuppressor struct {
	stopped <-chan struct{}
	stored  atomic.Uint64 // newest entry of the log
	applied atomic.Uint64 // newest command that is known to be committed

	mu      sync.Mutex
	acks    map[raft.ServerID]followerAck // guarded by mu
	leaving raft.ServerID                 // not held back, see farewell; guarded by mu
	waiting int                           // for news; guarded by mu
	changed chan struct{}                 // closed and replaced when there are any and somebody waits; guarded by mu
}

// followerAck is the newest request without entries that a follower agreed to.
type followerAck struct {
	requestKey
	at      time.Time
	lastAck time.Time // when it agreed to anything, heartbeats included
}

type requestKey struct{ term, entry, entryTerm, commit uint64 }

const (
	// maxHold is how long a follower hears nothing but heartbeats. One that has restarted meanwhile learns only then what is committed, unless a
	// heartbeat has missed it.
	maxHold        = 500 * time.Millisecond
	maxResponseAge = 100 * time.Millisecond
)

func newIdleSuppressor(stopped <-chan struct{}) *idleSuppressor {
	return &idleSuppressor{stopped: stopped, acks: make(map[raft.ServerID]followerAck), changed: make(chan struct{})}
}

func newRequestKey(args *raft.AppendEntriesRequest) requestKey {
	return requestKey{term: args.Term, entry: args.PrevLogEntry, entryTerm: args.PrevLogTerm, commit: args.LeaderCommitIndex}
}

// hold waits while a request would tell a follower nothing new. It returns true when there are news now, and false when the
// request is to be sent.
func (h *idleSuppressor) hold(id raft.ServerID, args *raft.AppendEntriesRequest) bool {
	if len(args.Entries) > 0 || isHeartbeat(args) {
		return false
	}
	h.mu.Lock()
	last := h.acks[id]
	repeated := last.requestKey == newRequestKey(args)
	if !repeated || id == h.leaving {
		h.mu.Unlock()
		return repeated && time.Since(last.at) < maxResponseAge
	}
	changed := h.changed
	h.waiting++
	h.mu.Unlock()
	woken := h.wait(changed, args, last.at.Add(maxHold))
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting--
	last = h.acks[id]
	return woken && last.requestKey == newRequestKey(args) && time.Since(last.lastAck) < maxResponseAge
}

// wait returns true when there are news.
func (h *idleSuppressor) wait(changed <-chan struct{}, args *raft.AppendEntriesRequest, deadline time.Time) bool {
	// What came before this was counted as waiting is seen here, what comes later closes news.
	if h.stored.Load() != args.PrevLogEntry || h.applied.Load() > args.LeaderCommitIndex {
		return true
	}
	timer := time.NewTimer(time.Until(deadline))
	defer timer.Stop()
	select {
	case <-changed:
		return true
	case <-timer.C:
	case <-h.stopped:
	}
	return false
}

// isHeartbeat reports whether a request says nothing of the log, by the sign that raft's transport goes by.
func isHeartbeat(args *raft.AppendEntriesRequest) bool {
	return args.PrevLogEntry == 0 && args.LeaderCommitIndex == 0 && len(args.Entries) == 0
}

// recordResponse notes what a follower has heard.
func (h *idleSuppressor) recordResponse(id raft.ServerID, args *raft.AppendEntriesRequest, success bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last, known := h.acks[id]
	switch {
	case !success || len(args.Entries) > 0:
		delete(h.acks, id)
		if known && isHeartbeat(args) {
			h.notifyLocked() // what is held for it is to be sent
		}
	case !isHeartbeat(args):
		h.acks[id] = followerAck{requestKey: newRequestKey(args), at: time.Now(), lastAck: time.Now()}
	case last.term == args.Term:
		last.lastAck = time.Now()
		h.acks[id] = last
	}
}

// beginRemoval makes sure that a follower learns of its own removal. If a request to it is in progress at that moment, raft stops
// sending without telling it, and a held request is nearly always in progress. So none is held for this follower, and few are
// sent. Call the returned function when the removal is complete.
func (h *idleSuppressor) beginRemoval(id raft.ServerID) (done func()) {
	setLeaving := func(leaving raft.ServerID) {
		h.mu.Lock()
		h.leaving = leaving
		h.mu.Unlock()
		h.notify()
	}
	setLeaving(id)
	return func() { setLeaving("") }
}

// notify ends the waiting: an entry was stored, or one was committed.
func (h *idleSuppressor) notify() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.notifyLocked()
}

// notifyLocked is tell with mu held.
func (h *idleSuppressor) notifyLocked() {
	if h.waiting > 0 {
		close(h.changed)
		h.changed = make(chan struct{})
	}
}

// notifyingLog tells of every entry that is stored.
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

// notifyingFSM tells of every entry that is committed.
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
