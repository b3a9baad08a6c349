package cluster

import (
	"context"
	"sync/atomic"
	"time"

	"domicile/cluster/peer"
	"domicile/fsm/levels"
	"domicile/internal/pause"
)

const (
	startInterval     = 20 * time.Millisecond  // time between checks while a node is starting
	diskCheckInterval = 500 * time.Millisecond // time between checks of the other voters' disks

	// memberTimeout is how long a member may take to respond before it counts as down.
	memberTimeout = time.Second
	// maxLevelWait limits how long a node waits for the level to be raised. The leader may be unable to raise it, for
	// example because its disk is full.
	maxLevelWait = 5 * time.Second
)

// readiness holds the results of the readiness checks that need the network or the disk. These checks run in the
// background, so that CheckReady never blocks.
type readiness struct {
	levelSettled       atomic.Bool // the ledger is at the highest level that all nodes support, or the wait timed out
	otherVoterHasSpace atomic.Bool // this node's disk is nearly full, and another voter is ready and has free space
}

// trackReadiness keeps n.readiness up to date until ctx is done.
func (n *Node) trackReadiness(ctx context.Context) {
	for n.members.clearJoining(); n.members.joining.Load() || n.reads.age() > neverConfirmed; n.members.clearJoining() {
		if pause.For(ctx, startInterval) != nil {
			return
		}
	}
	if !n.awaitSupportedLevel(ctx) && ctx.Err() == nil {
		n.logger.Warn("timed out waiting for the feature level to be raised")
	}
	n.readiness.levelSettled.Store(true)
	for {
		n.readiness.otherVoterHasSpace.Store(n.storage.IsLowOnSpace() && n.hasWritablePeer(ctx))
		if pause.For(ctx, diskCheckInterval) != nil {
			return
		}
	}
}

// awaitSupportedLevel waits until the ledger reaches the highest level that all nodes support, because writes at a
// lower level omit data that higher levels record. It returns false if the wait times out. It does not wait if a node
// is down.
func (n *Node) awaitSupportedLevel(ctx context.Context) bool {
	deadline := time.Now().Add(maxLevelWait)
	for n.fsm.View().Level() < levels.Max {
		callCtx, cancel := context.WithTimeout(ctx, memberTimeout)
		supported, _ := n.supportedLevel(callCtx)
		cancel()
		if supported <= n.fsm.View().Level() {
			break
		}
		if time.Now().After(deadline) || pause.For(ctx, startInterval) != nil {
			return false
		}
	}
	return true
}

// hasWritablePeer reports whether another voter can serve this node's requests, including writes.
func (n *Node) hasWritablePeer(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	voters := n.members.voters()
	results := make(chan bool, len(voters))
	for _, voter := range voters {
		if voter.ID == n.self.ID {
			results <- false
			continue
		}
		go func() {
			p, err := fetchProgress(ctx, n.callers, peer.ParseAddress(voter.Address))
			results <- err == nil && !p.unwritable && !p.unready
		}()
	}
	found := false
	for range voters {
		if <-results {
			found = true
			cancel()
		}
	}
	return found
}
