package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// raftStopTimeout limits the wait for Raft to stop, so that a hung disk cannot prevent the process from exiting.
const raftStopTimeout = 5 * time.Second

// Drain causes CheckReady to fail, so that load balancers stop sending requests to this node. The node keeps working. To
// shut down gracefully: call Drain, wait a few seconds for the load balancers, stop the HTTP server, and then call
// Shutdown.
func (n *Node) Drain() { n.draining.Store(true) }

// Shutdown stops the node gracefully. It stops accepting forwarded writes, transfers leadership, finishes writes in
// flight, notifies its peers, stops Raft and closes the disk. The node remains a member of the cluster.
//
// Once ctx is done, the remaining waits are skipped. If ctx is done before the call, the node drops all connections
// immediately, as if its process had been killed, and then just closes its files.
func (n *Node) Shutdown(ctx context.Context) error {
	n.Drain()
	n.leaving.Store(true)
	empty := n.proposals.close()
	if ctx.Err() == nil && !n.divergence.isExcluded() {
		if err := n.TransferLeadership(ctx); err != nil {
			n.logger.Warn("failed to transfer leadership before shutdown", "error", err)
		}
		drain, cancel := context.WithTimeout(ctx, n.config.Timing.Drain)
		select {
		case <-empty:
		case <-drain.Done():
		}
		n.drainQueue(drain)
		cancel()
		n.stopServingViews(ctx)
		n.watch.announceShutdown()
	}
	return n.close()
}

// drainQueue waits until all queued commands, including those forwarded by other nodes, have a result.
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

// close stops all components that have been started so far.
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
				return // Raft is still using the disk, so leave it open until the process exits.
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
