package raftfix

import "github.com/hashicorp/raft"

// skipAppliedEntries removes the entries that this node has already applied from an AppendEntries request. It also bypasses
// Raft's consistency check of the preceding entry (raft issues 248 and 697).
//
// Raft rejects the request if the preceding entry is covered by a snapshot. After one lost response, a leader would
// then send the same snapshot forever. Bypassing the check is safe because applied entries are committed. They
// therefore match the log of any leader that Raft accepts.
func (t *Transport) skipAppliedEntries(args *raft.AppendEntriesRequest) {
	r := t.raft.Load()
	if r == nil || args.PrevLogEntry == 0 {
		return
	}
	if applied := r.AppliedIndex(); args.PrevLogEntry <= applied && args.PrevLogEntry < r.LastIndex() {
		args.Entries = args.Entries[min(applied-args.PrevLogEntry, uint64(len(args.Entries))):]
		args.PrevLogEntry, args.PrevLogTerm = 0, 0
	}
}
