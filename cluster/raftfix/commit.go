package raftfix

import "github.com/hashicorp/raft"

// LimitCommitIndex limits the commit index of a request to the entries that the request covers (raft issue 733).
//
// A follower commits up to the leader's index whatever its own log holds there. A former leader may hold entries there that
// were never committed.
func LimitCommitIndex(args *raft.AppendEntriesRequest) {
	covered := args.PrevLogEntry
	if n := len(args.Entries); n > 0 {
		covered = args.Entries[n-1].Index
	}
	args.LeaderCommitIndex = min(args.LeaderCommitIndex, covered)
}
