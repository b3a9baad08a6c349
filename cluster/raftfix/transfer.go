package raftfix

import (
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// successorTimeout is how long the successor of a leader has to start its election.
const successorTimeout = time.Second

// TimeoutNow implements raft.Transport with a shorter timeout than the network's, because the leader accepts no writes while
// it waits. If the successor starts its election later after all, that costs one election and nothing else.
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
		return errors.New("the successor does not respond")
	}
}

// TransferWatch detects a leadership transfer that never ends (raft issue 696).
//
// If a leader steps down during a transfer, raft may never clear its "transfer in progress" flag. When the node leads again,
// raft rejects every entry, and the node keeps leading. Only a restart clears the flag.
type TransferWatch struct {
	// Limit is how long raft may reject entries in one term.
	Limit time.Duration
	// OnStuck is called for every rejection after that.
	OnStuck func(elapsed time.Duration)

	mu    sync.Mutex
	term  uint64    // of the first rejection; guarded by mu
	since time.Time // of the first rejection, or zero; guarded by mu
}

// Observe takes the result of an attempt to append an entry in a term.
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
