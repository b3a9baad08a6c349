package cluster_test

import (
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// useShortLeaveTimeout shortens Timing.Leave from 30 seconds to 2, which is still enough for a node to learn of its removal.
func useShortLeaveTimeout(_ int, config *cluster.Config) { config.Timing.Leave = 2 * time.Second }

// A removed node rejects requests immediately and gives the reason, instead of waiting for a leader.
func TestRemove_removedNodeRejectsRequestsImmediately(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: useShortLeaveTimeout})
		c.WaitIdle()
		removed := c.Followers()[0]
		if err := c.Node(removed).Remove(t.Context(), c.Name(removed), "operator"); err != nil {
			t.Fatal(err)
		}
		clustertest.Eventually(t, "the removed node has no leader", func() bool {
			return c.Node(removed).Status().Leader == ""
		}, nil)
		start := time.Now()
		_, writeErr := c.Node(removed).Propose(t.Context(), clustertest.CreateOrganizationCommand(1))
		_, readErr := c.Node(removed).View(t.Context(), state.Confirmed())
		_, localErr := c.Node(removed).View(t.Context(), state.Local())
		for _, err := range []error{writeErr, readErr, localErr} {
			if directory.KindOf(err) != directory.KindUnavailable || !strings.Contains(err.Error(), "removed") {
				t.Errorf("the removed node returned %v", err)
			}
		}
		if took := time.Since(start); took > time.Second {
			t.Errorf("the requests took %s", took)
		}
	})
}
