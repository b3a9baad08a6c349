package raftfix

import (
	"time"

	"github.com/hashicorp/raft"
)

// handlePreVote passes a pre-vote request to raft, but denies the pre-vote if this node has voted recently. There is no
// upstream issue.
//
// raft grants a pre-vote even while the election that it voted in is still in progress. On slow disks, a candidate
// takes longer to store its own vote than its followers wait, so they start competing elections and the vote splits
// repeatedly.
func (t *Transport) handlePreVote(rpc raft.RPC) {
	response := t.call(rpc)
	result, ok := response.Response.(*raft.RequestPreVoteResponse)
	if r, voted := t.raft.Load(), t.voted.Load(); ok && r != nil && voted != nil {
		// Even on a fast disk, a candidate waits longer than half the timeout before it retries, so this does not delay
		// its next attempt.
		result.Granted = result.Granted && time.Since(*voted) > r.ReloadableConfig().ElectionTimeout/2
	}
	rpc.Respond(response.Response, response.Error)
}

// ObserveVotes returns a store that records the time of each vote in the transport.
func (t *Transport) ObserveVotes(store raft.StableStore) raft.StableStore {
	return observedVotes{StableStore: store, transport: t}
}

type observedVotes struct {
	raft.StableStore
	transport *Transport
}

// Set implements raft.StableStore.
func (v observedVotes) Set(key, value []byte) error {
	err := v.StableStore.Set(key, value)
	if string(key) == keyVoteCandidate {
		v.transport.voted.Store(new(time.Now()))
	}
	return err
}
