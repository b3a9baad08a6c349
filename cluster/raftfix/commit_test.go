package raftfix

import (
	"testing"

	"github.com/hashicorp/raft"
)

// A former leader must not apply its uncommitted entries when it learns the new leader's commit index. The new leader
// may have committed different entries at the same indexes and not sent them yet.
func TestLimitCommitIndex_stopsAtLastEntryOfRequest(t *testing.T) {
	for _, test := range []struct{ prev, last, commit, want uint64 }{
		{prev: 3, commit: 7, want: 3}, {prev: 3, last: 5, commit: 7, want: 5}, {prev: 3, last: 9, commit: 7, want: 7},
		{prev: 7, commit: 7, want: 7}, {},
	} {
		args := &raft.AppendEntriesRequest{Term: 3, PrevLogEntry: test.prev, LeaderCommitIndex: test.commit}
		for index := test.prev + 1; index <= test.last; index++ {
			args.Entries = append(args.Entries, &raft.Log{Index: index})
		}
		if LimitCommitIndex(args); args.LeaderCommitIndex != test.want {
			t.Errorf("%+v: got commit index %d", test, args.LeaderCommitIndex)
		}
	}
}
