package events

import (
	"context"
	"sync"
	"time"

	"domicile/fsm/state"
)

// news wakes waiting readers when the ledger advances. One goroutine watches for all of them, and only while a reader waits.
type news struct {
	viewer state.Viewer

	mu       sync.Mutex
	waiting  int
	seq      uint64
	came     chan struct{} // closed and replaced when seq rises
	watching bool
	over     chan struct{} // closed when the service stops
}

// wait returns true once there is something after seq, and false when the time is over or the caller has gone.
func (n *news) wait(ctx context.Context, seq uint64, atMost time.Duration) bool {
	if atMost <= 0 {
		return false
	}
	timer := time.NewTimer(atMost)
	defer timer.Stop()
	n.mu.Lock()
	defer n.mu.Unlock()
	n.waiting++
	defer func() { n.waiting-- }()
	for n.seq <= seq {
		if n.came == nil {
			n.came = make(chan struct{})
		}
		if !n.watching {
			n.watching = true
			go n.watch(max(seq, n.seq))
		}
		came := n.came
		n.mu.Unlock()
		select {
		case <-came:
		case <-timer.C:
			n.mu.Lock()
			return false
		case <-ctx.Done():
			n.mu.Lock()
			return false
		case <-n.over:
			n.mu.Lock()
			return false
		}
		n.mu.Lock()
	}
	return true
}

// pause batches changes in quick succession, so that many waiting readers do not wake for each command.
const pause = 20 * time.Millisecond

func (n *news) watch(seq uint64) {
	for {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		view, err := n.viewer.View(ctx, state.AtLeast(seq+1))
		cancel()
		n.mu.Lock()
		if err == nil && view.Seq() > n.seq {
			seq, n.seq = view.Seq(), view.Seq()
			close(n.came)
			n.came = make(chan struct{})
		}
		if n.waiting == 0 {
			n.watching = false
			n.mu.Unlock()
			return
		}
		n.mu.Unlock()
		time.Sleep(pause)
	}
}
