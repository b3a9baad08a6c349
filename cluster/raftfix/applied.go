package raftfix

import "github.com/hashicorp/raft"

// skipApplied removes the entries that this node has already applied from an AppendEntries request, and skips raft's
// consistency check of the preceding entry (raft issues 248 and 697).
//
// raft rejects the request if the preceding entry is covered by a snapshot. After one lost response, a leader would
// then send the same snapshot forever. Skipping the check is safe: applied entries are committed, so they match the log
// of every leader whose term raft accepts.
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
