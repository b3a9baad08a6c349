package cluster

import (
	"context"
	"crypto/sha256"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"domicile/cluster/agreement"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/pause"
)

// The running checksum cannot detect differences that arose before it was enabled, or identical entries that were
// applied differently. The leader therefore also appends marker entries, at which every node computes a digest of its
// full state.

const (
	comparisonInterval = 24 * time.Hour
	// comparisonRetry is how long to wait before repeating a comparison in which the digests differed.
	comparisonRetry = 10 * time.Minute
	// comparisonCheck is how often the leader checks whether a comparison is due.
	comparisonCheck = 10 * time.Second
	// digestInterval is the time between polls for the digests of the other nodes.
	digestInterval = time.Second
)

// comparisonTracker holds the latest full-state comparison. It is kept only in memory, so the leader starts a new comparison
// after every restart, including restarts for an upgrade.
type comparisonTracker struct {
	release string // this node's release; digests are comparable only within a release, because snapshots may differ
	// replayed is the last log index at startup. Marker entries up to this index are ignored, because the other nodes
	// have already processed them.
	replayed uint64
	requests chan comparisonRequest // capacity 1

	mu     sync.Mutex
	latest comparison // guarded by mu
}

type comparisonRequest struct {
	index uint64
	view  *state.View
}

type comparison struct {
	started time.Time
	result  agreement.Checkpoint // zero until the digest has been computed
	took    time.Duration        // time spent computing the digest
	// incomplete is true while any node lacks a digest, for example after a restart.
	incomplete bool
	lastMatch  time.Time // last time that all active nodes had the same digest, in this comparison or an earlier one
}

func (c comparison) isDue(now time.Time) bool {
	switch elapsed := now.Sub(c.started); {
	case !c.lastMatch.Before(c.started):
		return elapsed >= comparisonInterval
	case c.incomplete:
		return elapsed >= comparisonCheck/2+5*c.took // A slower node may still be computing its digest.
	default:
		return elapsed >= comparisonRetry
	}
}

func (c *comparisonTracker) status() comparison {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

func (c *comparisonTracker) update(change func(*comparison)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.latest)
}

// schedule requests a comparison of the state as of a marker entry, replacing any pending request. Only the state
// machine may call it.
func (c *comparisonTracker) schedule(marker *raft.Log, view *state.View) {
	if string(marker.Extensions) != c.release || marker.Index <= c.replayed {
		return
	}
	select {
	case <-c.requests:
	default:
	}
	c.requests <- comparisonRequest{marker.Index, view}
}

// scheduleComparisons appends a marker entry to the log whenever this node is the leader and a comparison is due.
func (n *Node) scheduleComparisons(ctx context.Context) {
	for pause.For(ctx, comparisonCheck) == nil {
		if term, _ := n.leadership.establishedTerm(); term == 0 || !n.hasRunningChecksum() || n.divergence.isDisputed() ||
			!n.comparisons.status().isDue(time.Now()) {
			continue
		}
		ready := !slices.ContainsFunc(n.listNonExcludedNodes(ctx), func(m directory.Member) bool {
			return m.State != directory.MemberUp || m.Version != n.comparisons.release
		})
		if ready {
			_ = await(ctx, appendMarker(n.raft, n.comparisons.release)) // After an error, the next iteration retries.
		}
	}
}

// listNonExcludedNodes returns the state and health of every node that is not known to be excluded.
func (n *Node) listNonExcludedNodes(ctx context.Context) []directory.Member {
	return slices.DeleteFunc(n.fetchMemberHealth(ctx), func(m directory.Member) bool {
		return m.Divergence == directory.DivergenceExcluded
	})
}

// runComparisons computes a digest for each request, and polls the other nodes until they all have the same digest.
func (n *Node) runComparisons(ctx context.Context) {
	var retry <-chan time.Time
	for !n.divergence.isExcluded() {
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case request := <-n.comparisons.requests:
			n.comparisons.update(func(c *comparison) { *c = comparison{started: time.Now(), lastMatch: c.lastMatch} })
			sum, err := computeThrottledDigest(request.view, n.stopped)
			if err != nil {
				return
			}
			n.comparisons.update(func(c *comparison) {
				c.result, c.took = agreement.Checkpoint{Index: request.index, Sum: sum}, time.Since(c.started)
			})
		}
		n.checkDivergence(ctx, subjectState)
		retry = time.After(digestInterval)
		poll := n.pollDigests(ctx)
		incomplete := len(poll.Votes) == 0 || len(poll.UnresponsiveVoters()) > 0
		n.comparisons.update(func(c *comparison) { c.incomplete = incomplete })
		if !incomplete && len(poll.DifferingVoters()) == 0 && n.divergence.state() == directory.DivergenceNone {
			n.comparisons.update(func(c *comparison) { c.lastMatch = time.Now() })
			n.logger.Info("all active nodes have the same data", "entry", n.latestCheckpoint(subjectState).Index)
			retry = nil
		}
	}
}

// pollDigests requests the digest of every node that is not excluded.
func (n *Node) pollDigests(ctx context.Context) agreement.Poll {
	participants := n.listNonExcludedNodes(ctx)
	servers := slices.DeleteFunc(n.members.activeServers(), func(s raft.Server) bool {
		return !slices.ContainsFunc(participants, func(m directory.Member) bool { return m.ID == string(s.ID) })
	})
	return n.pollMembers(ctx, subjectState, n.latestCheckpoint(subjectState), servers, nil)
}

// computeThrottledDigest hashes a view, pausing regularly so that it does not slow down requests. It fails only if the node
// stops.
func computeThrottledDigest(view *state.View, stopped <-chan struct{}) (agreement.Sum, error) {
	hash := sha256.New()
	err := view.WriteCanonical(stoppableWriter{
		&throttledWriter{writer: hash, stopped: stopped, workStart: time.Now()}, stopped,
	})
	return agreement.Sum(hash.Sum(nil)), err
}

type stoppableWriter struct {
	io.Writer
	stopped <-chan struct{}
}

// Write implements io.Writer.
func (w stoppableWriter) Write(p []byte) (int, error) {
	select {
	case <-w.stopped:
		return 0, errStopped
	default:
		return w.Writer.Write(p)
	}
}
