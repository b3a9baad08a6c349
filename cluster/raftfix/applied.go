package raftfix

import "github.com/hashicorp/raft"

// skipApplied removes from a request what this node has already applied, including the entry that raft would look up to check
// its log against the leader's (raft issues 248 and 697).
//
// raft rejects the request if that entry is covered by a snapshot. After one lost response, a leader would then send the same
// snapshot forever. Applied entries are committed, so they match the log of every leader whose term raft accepts.
func (t *Transport) skipApplied(args *raft.AppendEntriesRequest) {
	r := t.raft.Load()
	if r == nil || args.PrevLogEntry == 0 {
		return
	}
	if applied := r.AppliedIndex(); args.PrevLogEntry <= applied && args.PrevLogEntry < r.LastIndex() {
		args.Entries = args.Entries[min(applied-args.PrevLogEntry, uint64(len(args.Entries))):]
		args.PrevLogEntry, args.PrevLogTerm = 0, 0
	}
}
