package events

import (
	"context"
	"sync"
	"time"

	"domicile/fsm/state"
)

// notifier wakes waiting readers when the ledger advances. One goroutine watches for all of them, and only while a reader waits.
type notifier struct {
	viewer state.Viewer

	mu       sync.Mutex
	waiting  int
	seq      uint64
	advanced chan struct{} // closed and replaced when seq rises
	watching bool
	stopped  chan struct{} // closed when the service stops
}

// wait returns true once there is something after seq, and false when the time is over or the caller has gone.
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
			go n.watch(max(seq, n.seq))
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

// batchDelay batches changes in quick succession, so that many waiting readers do not wake for each command.
const batchDelay = 20 * time.Millisecond

func (n *notifier) watch(seq uint64) {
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
