package cluster

import (
	"time"

	"github.com/hashicorp/raft"
)

// shouldWithholdEntries reports whether this leader must hold back entries from a follower whose log ends at
// followerIndex.
//
// If the voters disagree about an entry, a voter that lacks the entry would copy the leader's version and give that
// version a majority. But the leader is not necessarily right, so the operator must choose which version to keep.
func (n *Node) shouldWithholdEntries(followerIndex uint64) bool {
	return followerIndex < n.divergence.disputedAt.Load() && len(n.keeping) == 0
}

// blockWhileWithholding blocks a request while shouldWithholdEntries is true. Failing the request instead would make Raft back
// off, which could delay replication for up to ten seconds after the divergence is resolved.
func (n *Node) blockWhileWithholding(followerIndex uint64) error {
	for n.shouldWithholdEntries(followerIndex) {
		if n.raft.State() != raft.Leader {
			return errDisputed
		}
		time.Sleep(disputeInterval)
	}
	return nil
}

// withholdEntries blocks a request that contains entries, unless the follower already has the entry on which the voters
// disagree. It first probes the follower's log with an empty request, because the follower's acknowledgment of that
// entry may have been lost.
func (n *Node) withholdEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest) error {
	if len(args.Entries) == 0 || !n.shouldWithholdEntries(args.PrevLogEntry) {
		return nil
	}
	var disputed raft.Log
	if n.storage.Logs.GetLog(n.divergence.disputedAt.Load(), &disputed) == nil { // A snapshot may have replaced the entry.
		probe := raft.AppendEntriesRequest{
			RPCHeader: args.RPCHeader, Term: args.Term, PrevLogEntry: disputed.Index, PrevLogTerm: disputed.Term,
		}
		var response raft.AppendEntriesResponse
		if err := n.transport.Transport.AppendEntries(id, to, &probe, &response); err != nil || response.Success {
			return err
		}
	}
	return n.blockWhileWithholding(args.PrevLogEntry)
}
