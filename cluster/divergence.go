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

// disputeInterval is the time between polls of the running checksum.
const disputeInterval = 100 * time.Millisecond

// disputedKey is the key for divergence.disputedAt in Raft's stable store. The value is saved so that a restarted
// leader does not accept writes before it has polled the voters again.
var disputedKey = []byte("DomicileDisputed")

var (
	errDiffers  = errors.New("this node's data differs from its leader's")
	errDisputed = errors.New("writes are blocked because the region's nodes hold different data. An operator must choose which node's data to keep")
	errExcluded = errors.New("this node is excluded because its data differs from that of the other nodes")
)

// divergenceTracker tracks differences between this node's data and that of the other nodes. Each node polls the voters and
// decides only whether its own data has diverged. DESIGN.md describes the rules.
type divergenceTracker struct {
	history      agreement.History
	pollRequests chan struct{} // capacity 1; triggers a poll of the running checksum

	differsFromLeader atomic.Bool               // true if the checksum last differed from the leader's; reads are then rejected
	contradicted      atomic.Pointer[readIndex] // the leader's last response with a different checksum
	// The next two fields hold the log index at which no majority of voters agreed on the data, or 0 if there is none.
	disputedAt   atomic.Uint64 // index at which the running checksums differ; writes are rejected while nonzero
	mismatchedAt atomic.Uint64 // index at which the full-state digests differ; only raises an alert
	exclusion    atomic.Pointer[storage.Exclusion]
}

func (d *divergenceTracker) requestPoll() {
	select {
	case d.pollRequests <- struct{}{}:
	default:
	}
}

func (d *divergenceTracker) isExcluded() bool { return d.exclusion.Load() != nil }

func (d *divergenceTracker) isDisputed() bool { return d.disputedAt.Load() != 0 }

// disagreementIndexField returns the field that records where the voters disagree: disputedAt for the running checksum, or
// mismatchedAt for the full state.
func (d *divergenceTracker) disagreementIndexField(s pollSubject) *atomic.Uint64 {
	if s == subjectEntries {
		return &d.disputedAt
	}
	return &d.mismatchedAt
}

// state returns the most severe divergence state that applies.
func (d *divergenceTracker) state() directory.Divergence {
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

// loadDivergence loads the divergence state that was saved before this node restarted. It must be called after the
// snapshot is restored and before Raft starts.
func (n *Node) loadDivergence() error {
	d := &n.divergence
	snapshots, err := n.storage.Snapshots.List()
	if err != nil {
		return err
	}
	if len(snapshots) > 0 {
		n.recordLoadedSnapshot(snapshots[0])
	}
	if index, _ := n.storage.Stable.GetUint64(disputedKey); index != 0 { // The key may not exist.
		d.disputedAt.Store(index)
		d.requestPoll()
	}
	exclusion, err := storage.ReadExclusion(n.config.DataDir, n.incarnation)
	d.exclusion.Store(exclusion)
	return err
}

// watchChecksums polls the voters whenever two running checksums differ, and keeps polling until a majority agrees.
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
func (n *Node) checkDivergence(ctx context.Context, s pollSubject) {
	own, ok := n.checkpointForPoll(s)
	if !ok {
		return
	}
	poll := n.pollMembers(ctx, s, own, n.votersToPoll(), hasMajority)
	if ctx.Err() != nil {
		return // Responses are missing because this node is stopping.
	}
	var differing []string
	for _, id := range poll.DifferingVoters() {
		differing = append(differing, peer.NodeName(raft.ServerID(id)))
	}
	switch poll.Verdict() {
	case agreement.Outvoted:
		n.excludeSelf(ctx,
			fmt.Sprintf("%s all report a %s that differs from this node's at log entry %d", strings.Join(differing, ", "),
				subjectNames[s], own.Index))
	case agreement.Split:
		if s == subjectEntries && !n.divergence.isDisputed() {
			own.Index = n.findDivergenceIndex(ctx, own.Index, poll.DifferingVoters())
		}
		if n.setDisagreementIndex(s, own.Index) {
			n.logger.Error("nodes hold different data, and no version has a majority. Start any voters that are down, or run 'domicile member keep' to choose which data to keep",
				"compared", subjectNames[s], "entry", own.Index, "differing", differing, "writes_stopped", s == subjectEntries)
		}
	case agreement.Confirmed:
		if s == subjectEntries {
			n.divergence.differsFromLeader.Store(false)
		}
		if n.setDisagreementIndex(s, 0) {
			n.logger.Info("this node agrees with a majority of the voters again", "compared", subjectNames[s])
		}
	case agreement.Inconclusive:
	}
}

// votersToPoll returns the region's voters. A node that holds the log of another history does not know them, so it
// takes them from the leader that it differs from.
func (n *Node) votersToPoll() (voters []raft.Server) {
	index := n.divergence.contradicted.Load()
	if index == nil || containsServer(n.members.servers(), index.leader.ID) || !n.divergence.differsFromLeader.Load() {
		return n.members.voters()
	}
	for _, voter := range index.voters {
		address := raft.ServerAddress(voter)
		voters = append(voters, raft.Server{Suffrage: raft.Voter, ID: peer.ParseAddress(address).ID, Address: address})
	}
	return voters
}

var subjectNames = map[pollSubject]string{subjectEntries: "running checksum", subjectState: "full state"}

// findDivergenceIndex returns the lowest log index at which all of the given voters are known to differ from this node.
// The search ends at index last, where they are already known to differ. Any node whose log reaches the returned index
// holds one of the conflicting versions of the data.
func (n *Node) findDivergenceIndex(ctx context.Context, last uint64, differing []string) uint64 {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	rivals := slices.DeleteFunc(n.votersToPoll(), func(s raft.Server) bool {
		return !slices.Contains(differing, string(s.ID))
	})
	return uint64(sort.Search(int(last), func(i int) bool {
		sum, ok := n.divergence.history.At(uint64(i))
		own := agreement.Checkpoint{Index: uint64(i), Sum: sum}
		return ok && len(n.pollMembers(ctx, subjectEntries, own, rivals, nil).DifferingVoters()) == len(differing)
	}))
}

// checkpointForPoll returns the checkpoint to compare with the other voters. After a restart, ok is false until the
// node has reapplied the entry on which the voters disagreed. Comparing an earlier entry would be misleading, because
// the nodes still agree there.
func (n *Node) checkpointForPoll(s pollSubject) (own agreement.Checkpoint, ok bool) {
	own = n.latestCheckpoint(s)
	return own, own.Index != 0 && own.Index >= n.divergence.disagreementIndexField(s).Load()
}

// setDisagreementIndex records the log index at which no majority of voters agreed. An index of 0 clears the record. It
// reports whether anything changed.
func (n *Node) setDisagreementIndex(s pollSubject, index uint64) bool {
	at := n.divergence.disagreementIndexField(s)
	if before := at.Load(); (before == 0) == (index == 0) || !at.CompareAndSwap(before, index) {
		return false
	}
	if s == subjectEntries {
		if err := n.storage.Stable.SetUint64(disputedKey, index); err != nil {
			n.logger.Warn("failed to record whether the nodes' data has diverged", "error", err)
		}
	}
	return true
}

// excludeSelf permanently takes this node out of service. The process keeps running so that it can report the reason.
func (n *Node) excludeSelf(ctx context.Context, reason string) {
	exclusion := &storage.Exclusion{Incarnation: n.incarnation, Time: n.config.Now().UTC(), Reason: reason}
	if !n.divergence.exclusion.CompareAndSwap(nil, exclusion) {
		return
	}
	leader := n.leadership.current.Load()
	n.stopAfterExclusion()
	if err := exclusion.Write(n.config.DataDir); err != nil {
		n.logger.Error("failed to record that this node is excluded; do not restart it with its current data", "error", err)
	}
	if leader.isKnown() && !leader.self {
		// Notify the leader. Otherwise revocations would wait for this node until Timing.Cutoff has passed.
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		_ = n.callLeader(ctx, leader, callSignOff, nil)
	}
}

// stopAfterExclusion stops Raft on an excluded node, so that the node neither leads nor votes and its log is preserved.
func (n *Node) stopAfterExclusion() {
	n.logger.Error(n.exclusionError().Error())
	n.stopRaft()
}

// exclusionError returns an error that explains why this node is excluded and how to replace the node. It returns nil
// if the node is not excluded.
func (n *Node) exclusionError() error {
	exclusion := n.divergence.exclusion.Load()
	if exclusion == nil {
		return nil
	}
	return fmt.Errorf("%w (%s). To replace this node, stop it, move its data directory aside for inspection, and start it again",
		errExcluded, exclusion.Reason)
}
