package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// raftStopTimeout bounds the wait for raft to stop: a hung disk must not keep the process.
const raftStopTimeout = 5 * time.Second

// Drain makes Ready fail, so that load balancers stop sending requests here; the node continues to work. To stop a process:
// Drain, wait a few seconds for the load balancers, stop the HTTP server, then Shutdown.
func (n *Node) Drain() { n.draining.Store(true) }

// Shutdown ends the node in order: no forwarded writes any more, leadership handed over, writes under way finished, peers
// told, raft stopped, disk closed. The node stays a member. Whatever ctx leaves no time for is skipped: with a ctx that has
// ended, the node drops every connection at once, as if its process had been killed, and only closes its files.
func (n *Node) Shutdown(ctx context.Context) error {
	n.Drain()
	n.leaving.Store(true)
	empty := n.proposals.close()
	if ctx.Err() == nil && !n.divergence.isExcluded() {
		if err := n.TransferLeadership(ctx); err != nil {
			n.logger.Warn("nobody took over leadership", "error", err)
		}
		drain, cancel := context.WithTimeout(ctx, n.config.Timing.Drain)
		select {
		case <-empty:
		case <-drain.Done():
		}
		n.drainQueue(drain)
		cancel()
		n.signOff(ctx)
		n.watch.sendGoodbye()
	}
	return n.close()
}

// drainQueue waits until the leader's queue, with commands of others, is answered.
func (n *Node) drainQueue(ctx context.Context) {
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for n.batcher.pending.Load() > 0 {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

// close stops everything that start has started so far.
func (n *Node) close() error {
	var err error
	n.stopOnce.Do(func() {
		close(n.stopped)
		if n.link != nil {
			n.link.Fence()
		}
		if n.cancel != nil {
			n.cancel()
		}
		if n.raft != nil {
			select {
			case <-n.stopRaft():
			case <-time.After(raftStopTimeout):
				err = fmt.Errorf("stop raft: %w", context.DeadlineExceeded)
				return // raft still uses the disk: leave it open for the process's end
			}
		}
		if n.transport != nil {
			_ = n.transport.Close()
		}
		n.work.Wait()
		if n.reads != nil {
			n.reads.work.Wait()
		}
		if n.callers != nil {
			n.callers.Wait()
		}
		if n.link != nil {
			n.link.Wait()
		}
		if n.storage != nil {
			err = errors.Join(err, n.storage.Close())
		}
	})
	return err
}
