package e2e

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"domicile/test/region"
	"domicile/test/wait"
)

// On a busy machine, a leader can miss its heartbeats and be replaced at any time. These functions allow for that.

// findRoles returns the leader and the other nodes. It asks only once, because two answers could contradict each other.
func findRoles(t *testing.T, r *region.Region) (leader *region.Node, followers []*region.Node) {
	t.Helper()
	wait.Until(t, "the region has a leader", func() bool {
		leader, _ = r.AwaitLeader(t.Context())
		return leader != nil
	})
	return leader, slices.DeleteFunc(slices.Clone(r.Nodes), func(n *region.Node) bool { return n == leader })
}

// transferLeadership runs "member transfer" at a node, and returns the new leader. A transfer starts an election, which the old
// leader wins if its successor is slow. Only then is the command repeated.
func transferLeadership(t *testing.T, r *region.Region, at *region.Node) *region.Node {
	t.Helper()
	for attempt := 1; ; attempt++ {
		before, _ := findRoles(t, r)
		term := fetchTerm(t, before)
		err := runCLI(t, r, at, "member", "transfer")
		next, _ := findRoles(t, r)
		if err == nil && next != before {
			return next
		}
		if attempt == 3 || fetchTerm(t, next) == term {
			t.Fatalf("after attempt %d, %s is the leader: %v", attempt, next.Name, err)
		}
	}
}

func fetchTerm(t *testing.T, node *region.Node) (term uint64) {
	t.Helper()
	wait.Until(t, node.Name+" reports its term", func() bool {
		status, err := node.FetchStatus(t.Context())
		term = status.Term
		return err == nil
	})
	return term
}

// elections tracks a region's elections, because only they give a node a reason to respond with 503.
type elections struct {
	mu   sync.Mutex
	term uint64    // guarded by mu
	last time.Time // when a test last saw a sign of an election; guarded by mu
}

// expectNoElection forgets the elections so far, such as those that the test has caused.
func (e *elections) expectNoElection(t *testing.T, node *region.Node) {
	t.Helper()
	term := fetchTerm(t, node)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.term, e.last = term, time.Time{}
}

// hasLostLeader reports whether a node is without a leader, has recently been, or is too busy to say.
func (e *elections) hasLostLeader(ctx context.Context, node *region.Node) bool {
	status, err := node.FetchStatus(ctx)
	e.mu.Lock()
	defer e.mu.Unlock()
	if err != nil || status.Leader == "" || status.Term > e.term {
		e.term, e.last = max(e.term, status.Term), time.Now()
	}
	return time.Since(e.last) < cutoff
}
