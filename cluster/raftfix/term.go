package raftfix

import (
	"errors"

	"github.com/hashicorp/raft"
)

var errStaleTerm = errors.New("this node is no longer the leader for the request's term")

// checkTerm returns an error unless this node is still the leader in the given term. There is no upstream issue.
//
// raft's replication goroutines keep running after the leader steps down. They may then read entries and a commit index
// that came from a later leader, and send them under the old term. Their heartbeats would also keep followers from
// electing a new leader. raft increases its term before it changes the log or the commit index, so it is sufficient to
// check the term after the request has been built.
func (t *Transport) checkTerm(term uint64) error {
	if term != t.currentTerm() || t.raft.Load().State() != raft.Leader {
		return errStaleTerm
	}
	return nil
}
