package raftfix

import (
	"time"

	"github.com/hashicorp/raft"
)

// handlePreVote passes a pre-vote request to Raft, but denies it if this node has voted recently. There is no upstream
// issue for this bug.
//
// Raft grants a pre-vote even if it has just voted in an election that is still in progress. On slow disks, the
// followers time out before the candidate has stored its own vote. They then start competing elections, which causes
// repeated split votes.
func (t *Transport) handlePreVote(rpc raft.RPC) {
	response := t.call(rpc)
	result, ok := response.Response.(*raft.RequestPreVoteResponse)
	if r, voted := t.raft.Load(), t.voted.Load(); ok && r != nil && voted != nil {
		// Deny pre-votes for half the election timeout after voting. This never delays a candidate's retry, because
		// candidates always wait longer than that, even with a fast disk.
		result.Granted = result.Granted && time.Since(*voted) > r.ReloadableConfig().ElectionTimeout/2
	}
	rpc.Respond(response.Response, response.Error)
}

// ObserveVotes returns a store that tells the transport when this node votes.
func (t *Transport) ObserveVotes(store raft.StableStore) raft.StableStore {
	return voteObservingStore{StableStore: store, transport: t}
}

type voteObservingStore struct {
	raft.StableStore
	transport *Transport
}

// Set implements raft.StableStore.
func (v voteObservingStore) Set(key, value []byte) error {
	err := v.StableStore.Set(key, value)
	if string(key) == keyVoteCandidate {
		v.transport.voted.Store(new(time.Now()))
	}
	return err
}
