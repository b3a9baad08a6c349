package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// earlySender let followers write new entries to their disks while the leader still writes them to its own. raft sends entries
// only after they are on the leader's disk, so a write would take two flushes, one after the other. Here they are sent when
// raft begins to store them. When raft sends them itself, it gets the answer to the request that is already in progress.
//
// raft still counts its own disk first, and then the followers'. A follower may have entries that the leader lost, in a crash
// or because its disk refused them. They are like any entries sent before a crash: no other node creates entries of that term,
// and a leader that did not store its own steps down.
//
// While somebody reads, followers also hear of a commit at once, see announce.
type earlySender struct {
	send       appendEntries
	onAnnounce func(raft.ServerID, *raft.AppendEntriesRequest, bool) // hears whether a follower agreed

	mu        sync.Mutex
	followers map[raft.ServerID]*followerLog // guarded by mu
	committed struct{ index, term uint64 }   // the newest entry that is known to be; guarded by mu
	lastRead  time.Time                      // guarded by mu
}

// appendEntries is raft's call to a follower.
type appendEntries func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error

func newEarlySender(send appendEntries, onAnnounce func(raft.ServerID, *raft.AppendEntriesRequest, bool)) *earlySender {
	return &earlySender{send: send, onAnnounce: onAnnounce, followers: make(map[raft.ServerID]*followerLog)}
}

// followerLog is what a follower has last agreed to.
type followerLog struct {
	next    raft.AppendEntriesRequest // that follows, without its entries
	to      raft.ServerAddress
	lastAck time.Time
	early   *earlyRequest // the latest
}

// earlyRequest is one request, and its answer once done is closed.
type earlyRequest struct {
	args     raft.AppendEntriesRequest
	done     chan struct{}
	resp     raft.AppendEntriesResponse
	err      error
	finished time.Time
}

// sendEarly sends entries that this node is about to store to the followers that have everything before them. One that does not lead in their term has none.
func (s *earlySender) sendEarly(logs []*raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id, f := range s.followers {
		if f.next.Term != logs[0].Term || f.next.PrevLogEntry != logs[0].Index-1 || time.Since(f.lastAck) > maxResponseAge {
			continue
		}
		early := &earlyRequest{args: f.next, done: make(chan struct{})}
		early.args.Entries = logs
		early.args.LeaderCommitIndex = max(f.next.LeaderCommitIndex, s.committed.index)
		f.early = early
		go func() {
			defer close(early.done)
			early.err = s.send(id, f.to, &early.args, &early.resp)
			early.finished = time.Now()
			s.recordResponse(id, f.to, &early.args, early.err == nil && early.resp.Success)
		}()
	}
}

// sendOrWait is raft's request. If the same entries are under way to the follower, it waits for the answer to those.
func (s *earlySender) sendOrWait(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if early := s.findEarlyRequest(id, args); early != nil {
		<-early.done
		if time.Since(early.finished) < maxResponseAge {
			*resp = early.resp
			return early.err
		}
	}
	err := s.send(id, to, args, resp)
	s.recordResponse(id, to, args, err == nil && resp.Success)
	return err
}

// findEarlyRequest returns the head start that has the entries of a request, nil if there is none. Within a term, where they stand says which they are.
func (s *earlySender) findEarlyRequest(id raft.ServerID, args *raft.AppendEntriesRequest) *earlyRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.followers[id]
	if f == nil || f.early == nil || len(args.Entries) == 0 {
		return nil
	}
	sent := &f.early.args
	if sent.Term != args.Term || sent.PrevLogEntry != args.PrevLogEntry || len(sent.Entries) != len(args.Entries) {
		return nil
	}
	return f.early
}

// recordResponse notes up to where a follower's log agrees with this node's. In one term that only grows.
func (s *earlySender) recordResponse(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, success bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := s.followers[id]
	switch {
	case !success:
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
	f.lastAck = time.Now()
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

// recordCommit notes that an entry is committed.
func (s *earlySender) recordCommit(log *raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.committed.index, s.committed.term = log.Index, log.Term
	for id, f := range s.followers {
		s.announce(id, f)
	}
}

// recordRead notes that a read is being confirmed. Most revocations begin with one, too.
func (s *earlySender) recordRead() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastRead = time.Now()
	for id, f := range s.followers {
		s.announce(id, f)
	}
}

// announceWindow is how long after a read commits are announced. Where nobody waits for it, that would make creates dearer by a tenth.
const announceWindow = 25 * time.Millisecond

// announce tells a follower how much of what it has is committed. raft would wait for its timer, or for the next entries, which the
// follower writes to its disk first; reads and revocations wait for the follower meanwhile. Only an entry of the term in which it agreed
// counts: a later leader may have replaced what the follower agreed to. Call it with mu held.
func (s *earlySender) announce(id raft.ServerID, f *followerLog) {
	index := min(s.committed.index, f.next.PrevLogEntry)
	if s.committed.term != f.next.Term || index <= f.next.LeaderCommitIndex || time.Since(s.lastRead) > announceWindow {
		return
	}
	f.next.LeaderCommitIndex = index
	go func(to raft.ServerAddress, args raft.AppendEntriesRequest) {
		var resp raft.AppendEntriesResponse
		err := s.send(id, to, &args, &resp)
		s.onAnnounce(id, &args, err == nil && resp.Success)
	}(f.to, f.next)
}

// earlySendLog gives entries a head start.
type earlySendLog struct {
	raft.LogStore
	sender *earlySender
}

// StoreLog implements raft.LogStore.
func (l earlySendLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l earlySendLog) StoreLogs(logs []*raft.Log) error {
	if len(logs) > 0 {
		l.sender.sendEarly(logs)
	}
	return l.LogStore.StoreLogs(logs)
}
