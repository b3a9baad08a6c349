package events

import (
	"context"
	"sync"
	"time"

	"domicile/fsm/state"
)

// notifier wakes waiting readers when the ledger advances. A single goroutine watches the ledger for all readers. It
// runs only while at least one reader is waiting.
type notifier struct {
	viewer state.Viewer

	mu       sync.Mutex
	waiting  int
	seq      uint64
	advanced chan struct{} // closed and replaced when seq increases
	watching bool
	stopped  chan struct{} // closed when the service stops
}

// wait blocks until the ledger has advanced past seq and then returns true. It returns false if the timeout expires,
// ctx is canceled or the service stops.
func (n *notifier) wait(ctx context.Context, seq uint64, timeout time.Duration) bool {
	if timeout <= 0 {
		return false
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting++
	defer func() { n.waiting-- }()
	for n.seq <= seq {
		if n.advanced == nil {
			n.advanced = make(chan struct{})
		}
		if !n.watching {
			n.watching = true
			go n.watchLedger(max(seq, n.seq))
		}
		advanced := n.advanced
		n.mu.Unlock()
		select {
		case <-advanced:
		case <-timer.C:
			n.mu.Lock()
			return false
		case <-ctx.Done():
			n.mu.Lock()
			return false
		case <-n.stopped:
			n.mu.Lock()
			return false
		}
		n.mu.Lock()
	}
	return true
}

// batchDelay is how long to wait before waking readers, so that a burst of commands wakes them only once.
const batchDelay = 20 * time.Millisecond

func (n *notifier) watchLedger(seq uint64) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		view, err := n.viewer.View(ctx, state.AtLeast(seq+1))
		cancel()
		n.mu.Lock()
		if err == nil && view.Seq() > n.seq {
			seq, n.seq = view.Seq(), view.Seq()
			close(n.advanced)
			n.advanced = make(chan struct{})
		}
		if n.waiting == 0 {
			n.watching = false
			n.mu.Unlock()
			return
		}
		n.mu.Unlock()
		time.Sleep(batchDelay)
	}
}
