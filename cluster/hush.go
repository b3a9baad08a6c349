package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// hush saves an idle leader from repeating itself. raft tells each follower the commit index every 1–2 times CommitTimeout,
// whether it has changed or not. That timeout must be short, or reads on followers would wait long for a write. So a request
// that only repeats the last one is held here until there is something new. raft is then told that the follower has answered
// it, and sends the new request at once. After maxHush the held request is sent as it is.
//
// Such an answer tells raft that the follower follows this leader and has its log, and that is at most maxAge old: each
// heartbeat the follower answers confirms it, because within a term nobody else changes its log. Raft commits nothing because
// of it, since the request has no entries. Heartbeats are always sent, and keep the lease.
type hush struct {
	stopped <-chan struct{}
	stored  atomic.Uint64 // newest entry of the log
	applied atomic.Uint64 // newest command that is known to be committed

	mu      sync.Mutex
	heard   map[raft.ServerID]heard // guarded by mu
	leaving raft.ServerID           // not held back, see farewell; guarded by mu
	waiting int                     // for news; guarded by mu
	news    chan struct{}           // closed and replaced when there are any and somebody waits; guarded by mu
}

// heard is the newest request without entries that a follower agreed to.
type heard struct {
	contents
	at    time.Time
	alive time.Time // when it agreed to anything, heartbeats included
}

type contents struct{ term, entry, entryTerm, commit uint64 }

const (
	// maxHush is how long a follower hears nothing but heartbeats. One that has restarted meanwhile learns only then what is committed, unless a
	// heartbeat has missed it.
	maxHush = 500 * time.Millisecond
	maxAge  = 100 * time.Millisecond
)

func newHush(stopped <-chan struct{}) *hush {
	return &hush{stopped: stopped, heard: make(map[raft.ServerID]heard), news: make(chan struct{})}
}

func contentsOf(args *raft.AppendEntriesRequest) contents {
	return contents{term: args.Term, entry: args.PrevLogEntry, entryTerm: args.PrevLogTerm, commit: args.LeaderCommitIndex}
}

// hold waits while a request would tell a follower nothing new. It returns true when there are news now, and false when the
// request is to be sent.
func (h *hush) hold(id raft.ServerID, args *raft.AppendEntriesRequest) bool {
	if len(args.Entries) > 0 || isHeartbeat(args) {
		return false
	}
	h.mu.Lock()
	last := h.heard[id]
	repeated := last.contents == contentsOf(args)
	if !repeated || id == h.leaving {
		h.mu.Unlock()
		return repeated && time.Since(last.at) < maxAge
	}
	news := h.news
	h.waiting++
	h.mu.Unlock()
	told := h.wait(news, args, last.at.Add(maxHush))
	h.mu.Lock()
	defer h.mu.Unlock()
	h.waiting--
	last = h.heard[id]
	return told && last.contents == contentsOf(args) && time.Since(last.alive) < maxAge
}

// wait returns true when there are news.
func (h *hush) wait(news <-chan struct{}, args *raft.AppendEntriesRequest, until time.Time) bool {
	// What came before this was counted as waiting is seen here, what comes later closes news.
	if h.stored.Load() != args.PrevLogEntry || h.applied.Load() > args.LeaderCommitIndex {
		return true
	}
	timer := time.NewTimer(time.Until(until))
	defer timer.Stop()
	select {
	case <-news:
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

// answered notes what a follower has heard.
func (h *hush) answered(id raft.ServerID, args *raft.AppendEntriesRequest, agreed bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last, known := h.heard[id]
	switch {
	case !agreed || len(args.Entries) > 0:
		delete(h.heard, id)
		if known && isHeartbeat(args) {
			h.rouse() // what is held for it is to be sent
		}
	case !isHeartbeat(args):
		h.heard[id] = heard{contents: contentsOf(args), at: time.Now(), alive: time.Now()}
	case last.term == args.Term:
		last.alive = time.Now()
		h.heard[id] = last
	}
}

// farewell makes sure that a follower learns of its own removal. If a request to it is in progress at that moment, raft stops
// sending without telling it, and a held request is nearly always in progress. So none is held for this follower, and few are
// sent. Call the returned function when the removal is complete.
func (h *hush) farewell(id raft.ServerID) (over func()) {
	say := func(leaving raft.ServerID) {
		h.mu.Lock()
		h.leaving = leaving
		h.mu.Unlock()
		h.tell()
	}
	say(id)
	return func() { say("") }
}

// tell ends the waiting: an entry was stored, or one was committed.
func (h *hush) tell() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rouse()
}

// rouse is tell with mu held.
func (h *hush) rouse() {
	if h.waiting > 0 {
		close(h.news)
		h.news = make(chan struct{})
	}
}

// toldLog tells of every entry that is stored.
type toldLog struct {
	raft.LogStore
	hush *hush
}

// StoreLog implements raft.LogStore.
func (l toldLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l toldLog) StoreLogs(logs []*raft.Log) error {
	err := l.LogStore.StoreLogs(logs)
	if err == nil && len(logs) > 0 {
		l.hush.stored.Store(logs[len(logs)-1].Index)
		l.hush.tell()
	}
	return err
}

// toldFSM tells of every entry that is committed.
type toldFSM struct {
	weighedFSM
	hush   *hush
	starts *headStarts
}

// Apply implements raft.FSM.
func (f toldFSM) Apply(log *raft.Log) any { return f.ApplyBatch([]*raft.Log{log})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (f toldFSM) ApplyBatch(logs []*raft.Log) []any {
	f.starts.commit(logs[len(logs)-1])
	f.hush.applied.Store(logs[len(logs)-1].Index)
	f.hush.tell()
	return f.weighedFSM.ApplyBatch(logs)
}
