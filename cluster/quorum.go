package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"domicile/cluster/peer"
	"domicile/internal/pause"
)

// quorum says in the log when this node has lost the majority of its region, and when it has it again: once for each event, on every
// node that notices.
type quorum struct {
	node *Node
	lost time.Time // since when; zero: it is there
}

const quorumPause = 500 * time.Millisecond // between two looks

func (q *quorum) run(ctx context.Context) {
	for pause.For(ctx, quorumPause) == nil {
		q.look(ctx)
	}
}

func (q *quorum) look(ctx context.Context) {
	n := q.node
	age := n.reads.age()
	if age > never { // not since the start
		age = time.Since(n.reads.born)
	}
	switch {
	case len(n.members.servers()) == 0 || n.members.removed() || n.signedOff.Load() || n.divergence.excluded():
		q.lost = time.Time{}
	case !q.lost.IsZero() && age < missedAfter:
		n.logger.Info("a majority of the voters answers again", "lost_for", time.Since(q.lost).Round(time.Millisecond))
		q.lost = time.Time{}
	case !q.lost.IsZero():
		q.silent(ctx) // the link learns from these calls whether a certificate is the cause
	case age >= missedAfter:
		silent, voters := q.silent(ctx)
		if len(silent) <= (voters-1)/2 { // they elect a leader, or this one's disk hangs: others tell
			return
		}
		q.lost = time.Now().Add(-age)
		attributes := []any{"silent", silent, "voters", voters, "since", q.lost.UTC()}
		if cause := n.link.CertificateProblem(age); cause != nil {
			attributes = append(attributes, "cause", cause)
		}
		n.logger.Error("the majority of the voters does not answer: the region takes no writes here until enough of them are back", attributes...)
	}
}

// silent asks all voters, and returns the names of those that do not answer, and how many voters there are.
func (q *quorum) silent(ctx context.Context) (names []string, voters int) {
	var mu sync.Mutex
	var asked sync.WaitGroup
	all := q.node.members.voters()
	for _, voter := range all {
		if voter.ID == q.node.self.ID {
			continue
		}
		asked.Go(func() {
			if _, err := q.node.members.ask(ctx, peer.ParseAddress(voter.Address), callTerm); err != nil {
				mu.Lock()
				defer mu.Unlock()
				names = append(names, peer.NodeName(voter.ID))
			}
		})
	}
	asked.Wait()
	slices.Sort(names)
	return names, len(all)
}
