package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// headStarts let followers write new entries to their disks while the leader still writes them to its own. raft sends entries
// only after they are on the leader's disk, so a write would take two flushes, one after the other. Here they are sent when
// raft begins to store them. When raft sends them itself, it gets the answer to the request that is already in progress.
//
// raft still counts its own disk first, and then the followers'. A follower may have entries that the leader lost, in a crash
// or because its disk refused them. They are like any entries sent before a crash: no other node creates entries of that term,
// and a leader that did not store its own steps down.
//
// While somebody reads, followers also hear of a commit at once, see announce.
type headStarts struct {
	send      appendEntries
	announced func(raft.ServerID, *raft.AppendEntriesRequest, bool) // hears whether a follower agreed

	mu        sync.Mutex
	followers map[raft.ServerID]*followerLog // guarded by mu
	committed struct{ index, term uint64 }   // the newest entry that is known to be; guarded by mu
	lastRead  time.Time                      // guarded by mu
}

// appendEntries is raft's call to a follower.
type appendEntries func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error

func newHeadStarts(send appendEntries, announced func(raft.ServerID, *raft.AppendEntriesRequest, bool)) *headStarts {
	return &headStarts{send: send, announced: announced, followers: make(map[raft.ServerID]*followerLog)}
}

// followerLog is what a follower has last agreed to.
type followerLog struct {
	next  raft.AppendEntriesRequest // that follows, without its entries
	to    raft.ServerAddress
	alive time.Time
	start *headStart // the latest
}

// headStart is one request, and its answer once done is closed.
type headStart struct {
	args raft.AppendEntriesRequest
	done chan struct{}
	resp raft.AppendEntriesResponse
	err  error
	at   time.Time
}

// give sends entries that this node is about to store to the followers that have everything before them. One that does not lead in their term has none.
func (s *headStarts) give(logs []*raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, f := range s.followers {
		if f.next.Term != logs[0].Term || f.next.PrevLogEntry != logs[0].Index-1 || time.Since(f.alive) > maxAge {
			continue
		}
		start := &headStart{args: f.next, done: make(chan struct{})}
		start.args.Entries = logs
		start.args.LeaderCommitIndex = max(f.next.LeaderCommitIndex, s.committed.index)
		f.start = start
		go func() {
			defer close(start.done)
			start.err = s.send(id, f.to, &start.args, &start.resp)
			start.at = time.Now()
			s.answered(id, f.to, &start.args, start.err == nil && start.resp.Success)
		}()
	}
}

// call is raft's request. If the same entries are under way to the follower, it waits for the answer to those.
func (s *headStarts) call(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if start := s.same(id, args); start != nil {
		<-start.done
		if time.Since(start.at) < maxAge {
			*resp = start.resp
			return start.err
		}
	}
	err := s.send(id, to, args, resp)
	s.answered(id, to, args, err == nil && resp.Success)
	return err
}

// same returns the head start that has the entries of a request, nil if there is none. Within a term, where they stand says which they are.
func (s *headStarts) same(id raft.ServerID, args *raft.AppendEntriesRequest) *headStart {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.followers[id]
	if f == nil || f.start == nil || len(args.Entries) == 0 {
		return nil
	}
	sent := &f.start.args
	if sent.Term != args.Term || sent.PrevLogEntry != args.PrevLogEntry || len(sent.Entries) != len(args.Entries) {
		return nil
	}
	return f.start
}

// answered notes up to where a follower's log agrees with this node's. In one term that only grows.
func (s *headStarts) answered(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, agreed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.followers[id]
	switch {
	case !agreed:
		delete(s.followers, id)
		return
	case f == nil && isHeartbeat(args):
		return
	case f == nil || f.next.Term < args.Term:
		f = &followerLog{next: *args, to: to}
		s.followers[id] = f
	case f.next.Term > args.Term:
		return
	}
	f.alive = time.Now()
	f.next.Entries = nil
	index, term := args.PrevLogEntry, args.PrevLogTerm
	if n := len(args.Entries); n > 0 {
		index, term = args.Entries[n-1].Index, args.Entries[n-1].Term
	}
	if index > f.next.PrevLogEntry {
		f.next.PrevLogEntry, f.next.PrevLogTerm = index, term
	}
	f.next.LeaderCommitIndex = max(f.next.LeaderCommitIndex, args.LeaderCommitIndex)
	s.announce(id, f)
}

// commit notes that an entry is committed.
func (s *headStarts) commit(log *raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.committed.index, s.committed.term = log.Index, log.Term
	for id, f := range s.followers {
		s.announce(id, f)
	}
}

// read notes that a read is being confirmed. Most revocations begin with one, too.
func (s *headStarts) read() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastRead = time.Now()
	for id, f := range s.followers {
		s.announce(id, f)
	}
}

// announceFor is how long after a read commits are announced. Where nobody waits for it, that would make creates dearer by a tenth.
const announceFor = 25 * time.Millisecond

// announce tells a follower how much of what it has is committed. raft would wait for its timer, or for the next entries, which the
// follower writes to its disk first; reads and revocations wait for the follower meanwhile. Only an entry of the term in which it agreed
// counts: a later leader may have replaced what the follower agreed to. Call it with mu held.
func (s *headStarts) announce(id raft.ServerID, f *followerLog) {
	index := min(s.committed.index, f.next.PrevLogEntry)
	if s.committed.term != f.next.Term || index <= f.next.LeaderCommitIndex || time.Since(s.lastRead) > announceFor {
		return
	}
	f.next.LeaderCommitIndex = index
	go func(to raft.ServerAddress, args raft.AppendEntriesRequest) {
		var resp raft.AppendEntriesResponse
		err := s.send(id, to, &args, &resp)
		s.announced(id, &args, err == nil && resp.Success)
	}(f.to, f.next)
}

// aheadLog gives entries a head start.
type aheadLog struct {
	raft.LogStore
	starts *headStarts
}

// StoreLog implements raft.LogStore.
func (l aheadLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l aheadLog) StoreLogs(logs []*raft.Log) error {
	if len(logs) > 0 {
		l.starts.give(logs)
	}
	return l.LogStore.StoreLogs(logs)
}
