package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// earlySender lets followers write new entries to disk in parallel with the leader. By default, Raft sends entries only
// after they are on the leader's disk, so each write waits for two consecutive flushes. earlySender sends the entries
// as soon as Raft starts to store them. When Raft later tries to send the same entries, it gets the response to the
// early request instead.
//
// Raft counts the followers' writes only after the leader's own write has finished. A follower may end up with entries
// that the leader lost in a crash or a failed write. This is as safe as sending any other entry just before a crash: no
// other node creates entries in that term, and a leader steps down if it fails to store its own entries.
//
// While reads are being served, earlySender also announces commits to followers immediately; see sendCommitIndex.
type earlySender struct {
	send appendEntriesFunc
	// onAnnounce is called with the result of each request that sendCommitIndex sends.
	onAnnounce func(raft.ServerID, *raft.AppendEntriesRequest, bool)

	mu        sync.Mutex
	followers map[raft.ServerID]*followerLog // guarded by mu
	committed struct{ index, term uint64 }   // latest entry known to be committed; guarded by mu
	lastRead  time.Time                      // guarded by mu
}

// appendEntriesFunc is the signature of Raft's AppendEntries RPC.
type appendEntriesFunc func(raft.ServerID, raft.ServerAddress, *raft.AppendEntriesRequest, *raft.AppendEntriesResponse) error

func newEarlySender(send appendEntriesFunc, onAnnounce func(raft.ServerID, *raft.AppendEntriesRequest, bool)) *earlySender {
	return &earlySender{send: send, onAnnounce: onAnnounce, followers: make(map[raft.ServerID]*followerLog)}
}

// followerLog tracks the part of the log that a follower has acknowledged.
type followerLog struct {
	next    raft.AppendEntriesRequest // template for the next request, without entries
	to      raft.ServerAddress
	lastAck time.Time
	early   *earlyRequest // most recent early request
}

// earlyRequest is an AppendEntries request that was sent ahead of Raft. Its result is valid once done is closed.
type earlyRequest struct {
	args     raft.AppendEntriesRequest
	done     chan struct{}
	resp     raft.AppendEntriesResponse
	err      error
	finished time.Time
}

// sendEarly sends entries to the followers just before this node stores them. A follower is skipped unless it has all
// preceding entries. Nothing is sent unless this node is the leader of the entries' term.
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

// sendOrWait handles an AppendEntries request from Raft. If the same entries were already sent to the follower, it
// waits for that response instead of sending them again.
func (s *earlySender) sendOrWait(
	id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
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

// findEarlyRequest returns the early request that has the same entries as args, or nil. Within a term, entries are
// identified by their indexes.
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

// recordResponse records the index up to which a follower's log matches this node's. Within a term, that index never
// decreases.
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
	s.sendCommitIndex(id, f)
}

// recordCommit records that an entry is committed, and announces it to the followers if necessary.
func (s *earlySender) recordCommit(log *raft.Log) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.committed.index, s.committed.term = log.Index, log.Term
	for id, f := range s.followers {
		s.sendCommitIndex(id, f)
	}
}

// recordRead records the time of the latest read. For announceWindow after a read, commits are announced to followers
// immediately. This also speeds up most revocations, because they start with a read.
func (s *earlySender) recordRead() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastRead = time.Now()
	for id, f := range s.followers {
		s.sendCommitIndex(id, f)
	}
}

// announceWindow is the period after a read during which commits are announced. Announcing every commit would make
// create operations about 10% more expensive.
const announceWindow = 25 * time.Millisecond

// sendCommitIndex sends the commit index to a follower immediately. Raft sends the index only on a timer or with the
// next entries, which the follower must first write to disk. Either way, reads and revocations would be delayed.
//
// The index is sent only if the commit and the follower's acknowledgment are from the same term, because a later leader
// may have replaced the acknowledged entries. The caller must hold mu.
func (s *earlySender) sendCommitIndex(id raft.ServerID, f *followerLog) {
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

// earlySendLog is a log store that sends entries to the followers before it stores them.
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
