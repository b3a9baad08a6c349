package raftfix

import (
	"errors"

	"github.com/hashicorp/raft"
)

var errStaleTerm = errors.New("this node is no longer the leader for the request's term")

// checkStillLeaderInTerm returns an error unless this node is still the leader in the given term. There is no upstream
// issue for this bug.
//
// Raft's replication goroutines keep running after the leader steps down. They may then read a later leader's entries
// and commit index, and send them under the old term. Their heartbeats would also keep followers from electing a new
// leader. It is enough to check once, after the request is built, because Raft increases its term before it changes the
// log or the commit index.
func (t *Transport) checkStillLeaderInTerm(term uint64) error {
	if term != t.currentTerm() || t.raft.Load().State() != raft.Leader {
		return errStaleTerm
	}
	return nil
}
