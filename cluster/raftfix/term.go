package raftfix

import "errors"

var errTermOver = errors.New("this node has left the term of the request")

// checkTerm stops a request of a term that this node has left. There is no upstream issue.
//
// raft's replication goroutines outlive the leadership. They then read entries and a commit index that came from a later
// leader, and send them under the old term. raft raises its term before it changes either, so a check after the request was
// built is sufficient.
func (t *Transport) checkTerm(term uint64) error {
	if term != t.currentTerm() {
		return errTermOver
	}
	return nil
}
