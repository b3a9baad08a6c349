package e2e

import (
	"context"
	"slices"
	"testing"

	"domicile/test/region"
)

// On a busy machine, a leader can miss its heartbeats and be replaced at any time. These functions allow for that.

// findRoles returns the leader and the other nodes. It asks only once, because two answers could contradict each other.
func findRoles(t *testing.T, r *region.Region) (leader *region.Node, followers []*region.Node) {
	t.Helper()
	eventually(t, "the region has a leader", func() bool {
		leader, _ = r.AwaitLeader(t.Context())
		return leader != nil
	})
	return leader, slices.DeleteFunc(slices.Clone(r.Nodes), func(n *region.Node) bool { return n == leader })
}

// transferLeadership runs "member transfer" at a node until another node leads, and returns that node. A transfer starts an
// election, which the old leader wins if its successor is slow.
func transferLeadership(t *testing.T, r *region.Region, at *region.Node) (next *region.Node) {
	t.Helper()
	eventually(t, "another node is the leader", func() bool {
		before, _ := findRoles(t, r)
		if err := runCLI(t, r, at, "member", "transfer"); err != nil {
			t.Log(err)
			return false
		}
		next, _ = findRoles(t, r)
		return next != before
	})
	return next
}

// hasLostLeader reports whether a node has been without a leader since the fixture was created, or is too busy to say. Only
// such a node has a reason to respond with 503.
func (f *fixture) hasLostLeader(ctx context.Context, node *region.Node) bool {
	status, err := node.FetchStatus(ctx)
	return err != nil || status.Leader == "" || status.Term != f.term
}
