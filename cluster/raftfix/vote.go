package raftfix

import "github.com/hashicorp/raft"

// These are Raft's keys in the stable store.
const (
	keyCurrentTerm   = "CurrentTerm"
	keyVoteTerm      = "LastVoteTerm"
	keyVoteCandidate = "LastVoteCand"
)

// NewOrderedVoteStore returns a store that saves a vote in a safe order: first the candidate, then the term (raft
// issues 746 and 661).
//
// Raft writes the term first. After a crash between the two writes, the node appears to have voted in the new term for
// the candidate of an earlier term. Raft would then grant that candidate its vote without comparing logs. With the
// order reversed, a crash can only leave a vote in a past term, which is harmless.
func NewOrderedVoteStore(store raft.StableStore) raft.StableStore {
	return &orderedVoteStore{StableStore: store}
}

// orderedVoteStore delays writing a vote's term until the candidate is stored. It needs no lock, because only Raft's
// main loop writes votes, and it always writes both values.
type orderedVoteStore struct {
	raft.StableStore
	pendingTerm uint64
}

// SetUint64 implements raft.StableStore.
func (v *orderedVoteStore) SetUint64(key []byte, value uint64) error {
	if string(key) == keyVoteTerm {
		v.pendingTerm = value
		return nil
	}
	return v.StableStore.SetUint64(key, value)
}

// Set implements raft.StableStore.
func (v *orderedVoteStore) Set(key, value []byte) error {
	if err := v.StableStore.Set(key, value); err != nil || string(key) != keyVoteCandidate {
		return err
	}
	return v.StableStore.SetUint64([]byte(keyVoteTerm), v.pendingTerm)
}
