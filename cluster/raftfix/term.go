package raftfix

import (
	"errors"

	"github.com/hashicorp/raft"
)

var errStaleTerm = errors.New("this node no longer leads in the term of the request")

// checkTerm stops a request of a term in which this node no longer leads. There is no upstream issue.
//
// raft's replication goroutines outlive the leadership. They then read entries and a commit index that came from a later
// leader, and send them under the old term. raft raises its term before it changes either, so a check after the request was
// built is sufficient. Their heartbeats would also keep followers from electing a new leader.
func (t *Transport) checkTerm(term uint64) error {
	if term != t.currentTerm() || t.raft.Load().State() != raft.Leader {
		return errStaleTerm
	}
	return nil
}
