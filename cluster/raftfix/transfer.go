package raftfix

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// successorTimeout is how long to wait for the target of a leadership transfer to start its election.
const successorTimeout = time.Second

// TimeoutNow implements raft.Transport. It uses a shorter timeout than the underlying transport, because the leader
// accepts no writes while it waits. If the target node starts its election after the timeout, the only cost is one
// extra election.
func (t *Transport) TimeoutNow(
	id raft.ServerID, to raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse,
) error {
	var response raft.TimeoutNowResponse
	done := make(chan error, 1)
	go func() { done <- t.Network.TimeoutNow(id, to, args, &response) }()
	select {
	case err := <-done:
		*resp = response
		return err
	case <-time.After(successorTimeout):
		return errors.New("the target of the leadership transfer did not respond")
	}
}

// TransferWatch detects a leadership transfer that never finishes (raft issue 696).
//
// If a leader steps down during a transfer, Raft may never clear its "transfer in progress" flag. When the node becomes
// the leader again, it rejects every entry but does not step down. Only a restart clears the flag.
type TransferWatch struct {
	// Limit is how long Raft may keep rejecting entries within one term before the transfer is considered stuck.
	Limit time.Duration
	// OnStuck is called each time Raft rejects an entry after Limit has elapsed.
	OnStuck func(elapsed time.Duration)

	mu    sync.Mutex
	term  uint64    // term of the first rejection; guarded by mu
	since time.Time // time of the first rejection, or zero; guarded by mu
}

// Observe records the result of an attempt to append an entry in the given term.
func (w *TransferWatch) Observe(err error, term uint64) {
	if elapsed := w.recordResult(err, term); elapsed > w.Limit {
		w.OnStuck(elapsed)
	}
}

func (w *TransferWatch) recordResult(err error, term uint64) time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !errors.Is(err, raft.ErrLeadershipTransferInProgress) {
		w.since = time.Time{}
		return 0
	}
	if w.since.IsZero() || w.term != term {
		w.term, w.since = term, time.Now()
	}
	return time.Since(w.since)
}
