package raftfix

import (
	"time"

	"github.com/hashicorp/raft"
)

// handlePreVote has raft handle a pre-vote request, but rejects it if this node has just voted. There is no upstream issue.
//
// raft grants a pre-vote even while the election that it voted in is still open. On slow disks a candidate needs longer for its
// own vote than its followers wait, so they start rival elections, and the vote splits again and again.
func (t *Transport) handlePreVote(rpc raft.RPC) {
	response := t.call(rpc)
	result, ok := response.Response.(*raft.RequestPreVoteResponse)
	if r, voted := t.raft.Load(), t.voted.Load(); ok && r != nil && voted != nil {
		// Half of the timeout has passed for certain before a candidate of that election tries again on a fast disk.
		result.Granted = result.Granted && time.Since(*voted) > r.ReloadableConfig().ElectionTimeout/2
	}
	rpc.Respond(response.Response, response.Error)
}

// ObserveVotes returns a store that tells the transport when a vote was written.
func (t *Transport) ObserveVotes(store raft.StableStore) raft.StableStore {
	return observedVotes{StableStore: store, transport: t}
}

type observedVotes struct {
	raft.StableStore
	transport *Transport
}

// Set implements raft.StableStore.
func (s observedVotes) Set(key, value []byte) error {
	err := s.StableStore.Set(key, value)
	if string(key) == keyVoteCandidate {
		s.transport.voted.Store(new(time.Now()))
	}
	return err
}
