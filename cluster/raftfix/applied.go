package raftfix

import "github.com/hashicorp/raft"

// skipAppliedEntries modifies an AppendEntries request by removing the entries that this node has already applied. It also
// bypasses Raft's consistency check of the preceding entry (raft issues 248 and 697).
//
// Raft rejects the request if the preceding entry is covered by a snapshot. After one lost response, a leader would
// then send the same snapshot forever. Bypassing the check is safe. Applied entries are committed, so they match the
// log of every leader whose term Raft accepts.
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
