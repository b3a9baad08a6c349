package raftfix

import "github.com/hashicorp/raft"

// skipAppliedEntries trims an AppendEntries request so that it contains no entries that this node has already applied.
// It also bypasses Raft's consistency check on the preceding entry (raft issues 248 and 697).
//
// That check fails if the preceding entry is covered by a snapshot, so a single lost response could make the leader
// resend the same snapshot forever. Bypassing the check is safe because applied entries are committed, and therefore
// match the log of every legitimate leader.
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
