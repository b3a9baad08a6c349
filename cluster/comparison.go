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

// The running checksum cannot see differences that are older than itself, or equal entries that were applied differently. So the
// leader also appends markers at which every node computes a digest of its full state.

const (
	comparisonInterval = 24 * time.Hour
	// comparisonRetry is the interval after a comparison in which a member had a different digest.
	comparisonRetry = 10 * time.Minute
	// comparisonCheck is how often the leader checks whether a comparison is due.
	comparisonCheck = 10 * time.Second
	// digestInterval is the pause between two polls for the other members' digests.
	digestInterval = time.Second
)

// comparisons holds the latest comparison. It is not stored, so a leader that was restarted, as in an upgrade, begins a new one.
type comparisons struct {
	release string // Snapshots of different releases may differ, and so may their digests.
	// replayed is the end of the log at the start. The other nodes have long finished with the markers up to there.
	replayed uint64
	requests chan comparisonRequest // of capacity 1

	mu     sync.Mutex
	latest comparison // guarded by mu
}

type comparisonRequest struct {
	index uint64
	view  *state.View
}

type comparison struct {
	started time.Time
	result  agreement.Checkpoint // zero while the digest is computed
	took    time.Duration        // to compute the digest
	// incomplete is set while a member has no digest, for example because it was restarted.
	incomplete bool
	lastMatch  time.Time // when all members in service last had the same digest, in this comparison or an earlier one
}

func (c comparison) isDue(now time.Time) bool {
	switch elapsed := now.Sub(c.started); {
	case !c.lastMatch.Before(c.started):
		return elapsed >= comparisonInterval
	case c.incomplete:
		return elapsed >= comparisonCheck/2+5*c.took // A slower member may still be computing it.
	default:
		return elapsed >= comparisonRetry
	}
}

func (c *comparisons) status() comparison {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

func (c *comparisons) update(change func(*comparison)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.latest)
}

// request starts a comparison of the view at a marker, in place of one that is waiting. Only the state machine calls it.
func (c *comparisons) request(marker *raft.Log, view *state.View) {
	if string(marker.Extensions) != c.release || marker.Index <= c.replayed {
		return
	}
	select {
	case <-c.requests:
	default:
	}
	c.requests <- comparisonRequest{marker.Index, view}
}

// scheduleComparisons appends a marker whenever this node leads and a comparison is due.
func (n *Node) scheduleComparisons(ctx context.Context) {
	for pause.For(ctx, comparisonCheck) == nil {
		if term, _ := n.leadership.establishedTerm(); term == 0 || !n.hasChecksum() || n.divergence.isDisputed() ||
			!n.comparisons.status().isDue(time.Now()) {
			continue
		}
		ready := !slices.ContainsFunc(n.participants(ctx), func(m directory.Member) bool {
			return m.State != directory.MemberUp || m.Version != n.comparisons.release
		})
		if ready {
			_ = await(ctx, appendMarker(n.raft, n.comparisons.release)) // After an error, it is still due.
		}
	}
}

// participants returns the members that are not known to be excluded, with their state and health.
func (n *Node) participants(ctx context.Context) []directory.Member {
	return slices.DeleteFunc(n.surveyHealth(ctx), func(m directory.Member) bool { return m.Divergence == directory.DivergenceExcluded })
}

// runComparisons computes a digest for each request, and polls the other members until all have the same one.
func (n *Node) runComparisons(ctx context.Context) {
	var retry <-chan time.Time
	for !n.divergence.isExcluded() {
		select {
		case <-ctx.Done():
			return
		case <-retry:
		case request := <-n.comparisons.requests:
			n.comparisons.update(func(c *comparison) { *c = comparison{started: time.Now(), lastMatch: c.lastMatch} })
			sum, err := throttledDigest(request.view, n.stopped)
			if err != nil {
				return
			}
			n.comparisons.update(func(c *comparison) {
				c.result, c.took = agreement.Checkpoint{Index: request.index, Sum: sum}, time.Since(c.started)
			})
		}
		n.checkDivergence(ctx, subjectState)
		retry = time.After(digestInterval)
		poll := n.pollParticipants(ctx)
		incomplete := len(poll.Votes) == 0 || len(poll.SilentVoters()) > 0
		n.comparisons.update(func(c *comparison) { c.incomplete = incomplete })
		if !incomplete && len(poll.DifferingVoters()) == 0 && n.divergence.state() == directory.DivergenceNone {
			n.comparisons.update(func(c *comparison) { c.lastMatch = time.Now() })
			n.logger.Info("all nodes in service hold the same data", "entry", n.latestCheckpoint(subjectState).Index)
			retry = nil
		}
	}
}

// pollParticipants asks every member that is not excluded for its digest.
func (n *Node) pollParticipants(ctx context.Context) agreement.Poll {
	participants := n.participants(ctx)
	servers := slices.DeleteFunc(n.members.activeServers(), func(s raft.Server) bool {
		return !slices.ContainsFunc(participants, func(m directory.Member) bool { return m.ID == string(s.ID) })
	})
	return n.pollMembers(ctx, subjectState, n.latestCheckpoint(subjectState), servers, nil)
}

// throttledDigest hashes a view with pauses, so that requests do not notice. It fails only if the node stops.
func throttledDigest(view *state.View, stopped <-chan struct{}) (agreement.Sum, error) {
	hash := sha256.New()
	err := view.WithQuiet(0).Snapshot(stoppableWriter{&throttledWriter{writer: hash, stopped: stopped, workStart: time.Now()}, stopped})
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
