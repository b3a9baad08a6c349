package raftfix

import "github.com/hashicorp/raft"

// LimitCommitIndex caps a request's commit index at the index of the request's last entry, or of the preceding entry if
// the request is empty (raft issue 733).
//
// Without the cap, a follower commits all entries up to the leader's commit index, without checking that they match the
// leader's entries. If the follower is a former leader, its log may contain entries that were never committed.
func LimitCommitIndex(args *raft.AppendEntriesRequest) {
	covered := args.PrevLogEntry
	if n := len(args.Entries); n > 0 {
		covered = args.Entries[n-1].Index
	}
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, covered)
}
