package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/cluster/peer"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/internal/pause"
)

// disputeInterval is the pause between two polls about the running checksum.
const disputeInterval = 100 * time.Millisecond

// disputedKey holds disputedAt in the stable store, so that a restarted leader accepts no writes before its first poll.
var disputedKey = []byte("DomicileDisputed")

var (
	errDiffers  = errors.New("this node's data differs from its leader's")
	errDisputed = errors.New("the region's nodes hold different data; writes are stopped until an operator chooses a node to keep")
	errExcluded = errors.New("this node is excluded because its data differs from that of the other nodes")
)

// divergence is what a node knows about differences between its data and that of the others. Each node judges only itself, by
// polling the voters. DESIGN.md has the rules.
type divergence struct {
	history      agreement.History
	pollRequests chan struct{} // of capacity 1; requests a poll about the running checksum

	differsFromLeader atomic.Bool // at the last confirmation; reads are refused
	// These are the indexes at which a poll found no majority, or 0.
	disputedAt   atomic.Uint64 // of the running checksum; writes are refused
	mismatchedAt atomic.Uint64 // of the full state; only an alert fires
	exclusion    atomic.Pointer[storage.Exclusion]
}

func (d *divergence) requestPoll() {
	select {
	case d.pollRequests <- struct{}{}:
	default:
	}
}

func (d *divergence) isExcluded() bool { return d.exclusion.Load() != nil }

func (d *divergence) isDisputed() bool { return d.disputedAt.Load() != 0 }

// splitIndex returns the index at which a subject has no majority.
func (d *divergence) splitIndex(s subject) *atomic.Uint64 {
	if s == subjectEntries {
		return &d.disputedAt
	}
	return &d.mismatchedAt
}

// state returns the most serious condition.
func (d *divergence) state() directory.Divergence {
	switch {
	case d.isExcluded():
		return directory.DivergenceExcluded
	case d.isDisputed():
		return directory.DivergenceDisputed
	case d.mismatchedAt.Load() != 0:
		return directory.DivergenceMismatched
	}
	return directory.DivergenceNone
}

// loadDivergence reads what the previous run of this node found. Call it after the snapshot was restored and before raft starts.
func (n *Node) loadDivergence() error {
	d := &n.divergence
	snapshots, err := n.storage.Snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) > 0 {
		d.history.Add(agreement.Checkpoint{Index: snapshots[0].Index, Sum: n.fsm.View().Checksum()})
	}
	if index, _ := n.storage.Stable.GetUint64(disputedKey); index != 0 { // The key may not exist.
		d.disputedAt.Store(index)
		d.requestPoll()
	}
	exclusion, err := storage.ReadExclusion(n.config.DataDir, n.incarnation)
	d.exclusion.Store(exclusion)
	return err
}

// watchChecksums polls the voters whenever two running checksums were seen to differ, and then until there is a majority.
func (n *Node) watchChecksums(ctx context.Context) {
	d := &n.divergence
	for !d.isExcluded() {
		select {
		case <-d.pollRequests:
		case <-ctx.Done():
			return
		}
		n.checkDivergence(ctx, subjectEntries)
		if d.isDisputed() {
			d.requestPoll()
		}
		_ = pause.For(ctx, disputeInterval)
	}
}

// checkDivergence polls the voters about this node's latest checkpoint, and acts on the verdict.
func (n *Node) checkDivergence(ctx context.Context, s subject) {
	own, ok := n.pollCheckpoint(s)
	if !ok {
		return
	}
	poll := n.pollMembers(ctx, s, own, n.members.voters(), hasMajority)
	if ctx.Err() != nil {
		return // Responses are missing because this node stops.
	}
	var differing []string
	for _, id := range poll.DifferingVoters() {
		differing = append(differing, peer.NodeName(raft.ServerID(id)))
	}
	switch poll.Verdict() {
	case agreement.Outvoted:
		n.exclude(ctx, fmt.Sprintf("%s agree on a different %s at entry %d", strings.Join(differing, ", "), subjectNames[s], own.Index))
	case agreement.Split:
		if s == subjectEntries && !n.divergence.isDisputed() {
			own.Index = n.findFork(ctx, own.Index, poll.DifferingVoters())
		}
		if n.setSplit(s, own.Index) {
			n.logger.Error("nodes hold different data, and no version has a majority; start the voters that are down, or run domicile member keep",
				"compared", subjectNames[s], "entry", own.Index, "differing", differing, "writes_stopped", s == subjectEntries)
		}
	case agreement.Confirmed:
		if s == subjectEntries {
			n.divergence.differsFromLeader.Store(false)
		}
		if n.setSplit(s, 0) {
			n.logger.Info("a majority of the voters has this node's data again", "compared", subjectNames[s])
		}
	case agreement.Inconclusive:
	}
}

var subjectNames = map[subject]string{subjectEntries: "running checksum", subjectState: "full state"}

// findFork returns the lowest index at which all of these voters are known to differ from this node, as they do at last. Any node
// that has the log up to there holds a version of its own.
func (n *Node) findFork(ctx context.Context, last uint64, differing []string) uint64 {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	rivals := slices.DeleteFunc(n.members.voters(), func(s raft.Server) bool { return !slices.Contains(differing, string(s.ID)) })
	return uint64(sort.Search(int(last), func(i int) bool {
		sum, ok := n.divergence.history.At(uint64(i))
		own := agreement.Checkpoint{Index: uint64(i), Sum: sum}
		return ok && len(n.pollMembers(ctx, subjectEntries, own, rivals, nil).DifferingVoters()) == len(differing)
	}))
}

// pollCheckpoint returns the checkpoint for a poll. A restarted node has none until it has applied the disputed entry again, because
// the nodes still agree on earlier ones.
func (n *Node) pollCheckpoint(s subject) (own agreement.Checkpoint, ok bool) {
	own = n.latestCheckpoint(s)
	return own, own.Index != 0 && own.Index >= n.divergence.splitIndex(s).Load()
}

// setSplit begins a split at an index, or ends it with 0. It reports whether that is a change.
func (n *Node) setSplit(s subject, index uint64) bool {
	at := n.divergence.splitIndex(s)
	if before := at.Load(); (before == 0) == (index == 0) || !at.CompareAndSwap(before, index) {
		return false
	}
	if s == subjectEntries {
		if err := n.storage.Stable.SetUint64(disputedKey, index); err != nil {
			n.logger.Warn("store the state of the dispute", "error", err)
		}
	}
	return true
}

// exclude takes this node out of service for good. The process goes on, so that it can report why.
func (n *Node) exclude(ctx context.Context, reason string) {
	exclusion := &storage.Exclusion{Incarnation: n.incarnation, Time: n.config.Now().UTC(), Reason: reason}
	if !n.divergence.exclusion.CompareAndSwap(nil, exclusion) {
		return
	}
	leader := n.leadership.current.Load()
	n.stopAfterExclusion()
	if err := exclusion.Write(n.config.DataDir); err != nil {
		n.logger.Error("store the exclusion; do not restart this node with its data", "error", err)
	}
	if leader.isKnown() && !leader.self {
		// Otherwise revocations would wait until this node must have noticed that it is cut off.
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		_ = n.callLeader(ctx, leader, callSignOff, nil)
	}
}

// stopAfterExclusion stops raft on an excluded node, so that it neither leads nor votes, and its log stays as it is.
func (n *Node) stopAfterExclusion() {
	n.logger.Error(n.exclusionError().Error())
	n.stopRaft()
}

// exclusionError says why this node is excluded and how to replace it. It is nil if the node is not excluded.
func (n *Node) exclusionError() error {
	exclusion := n.divergence.exclusion.Load()
	if exclusion == nil {
		return nil
	}
	return fmt.Errorf("%w (%s); to replace it, stop it, move its data directory aside for inspection, and start it again",
		errExcluded, exclusion.Reason)
}
