package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"domicile/cluster/peer"
	"domicile/internal/pause"
)

// quorumMonitor logs when this node loses contact with a majority of the voters, and when it regains contact. Each
// affected node logs each event once.
type quorumMonitor struct {
	node   *Node
	lostAt time.Time // when the quorum was lost; zero while there is a quorum
}

const quorumInterval = 500 * time.Millisecond // time between checks

func (q *quorumMonitor) run(ctx context.Context) {
	for pause.For(ctx, quorumInterval) == nil {
		q.check(ctx)
	}
}

func (q *quorumMonitor) check(ctx context.Context) {
	n := q.node
	age := n.reads.age()
	if age > neverConfirmed { // Nothing has been confirmed since startup.
		age = time.Since(n.reads.started)
	}
	switch {
	case n.members.joining.Load() || n.members.isRemoved() || n.signedOff.Load() || n.divergence.isExcluded():
		q.lostAt = time.Time{}
	case !q.lostAt.IsZero() && age < unreachableAfter:
		n.logger.Info("a majority of the voters is reachable again", "lost_for", time.Since(q.lostAt).Round(time.Millisecond))
		q.lostAt = time.Time{}
	case !q.lostAt.IsZero():
		// Keep probing, so that the peer link can detect whether a certificate problem caused the loss of quorum.
		q.probeVoters(ctx)
	case age >= unreachableAfter:
		unreachable, voters := q.probeVoters(ctx)
		if len(unreachable) <= (voters-1)/2 {
			// An election is in progress, or the leader's disk is hung. Both are logged elsewhere.
			return
		}
		q.lostAt = time.Now().Add(-age)
		attributes := []any{"silent", unreachable, "voters", voters, "since", q.lostAt.UTC()}
		if cause := n.link.CertificateError(age); cause != nil {
			attributes = append(attributes, "cause", cause)
		}
		n.logger.Error("a majority of the voters is unreachable; this node cannot accept writes until quorum is restored", attributes...)
	}
}

// probeVoters calls all other voters. It returns the names of those that do not respond, and the total number of
// voters.
func (q *quorumMonitor) probeVoters(ctx context.Context) (names []string, voters int) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	all := q.node.members.voters()
	for _, voter := range all {
		if voter.ID == q.node.self.ID {
			continue
		}
		wg.Go(func() {
			if _, err := callPeer(ctx, q.node.callers, peer.ParseAddress(voter.Address), callTerm); err != nil {
				mu.Lock()
				defer mu.Unlock()
				names = append(names, peer.NodeName(voter.ID))
			}
		})
	}
	wg.Wait()
	slices.Sort(names)
	return names, len(all)
}
