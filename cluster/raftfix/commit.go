package raftfix

import "github.com/hashicorp/raft"

// LimitCommitIndex caps the commit index of a request at the last entry that the request covers (raft issue 733).
//
// Otherwise a follower commits up to the leader's commit index without checking that its log matches that far. If the
// follower is a former leader, its log may contain entries that were never committed.
func LimitCommitIndex(args *raft.AppendEntriesRequest) {
	covered := args.PrevLogEntry
	if n := len(args.Entries); n > 0 {
		covered = args.Entries[n-1].Index
	}
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, covered)
}
