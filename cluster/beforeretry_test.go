package cluster_test

import (
	"context"
	"errors"
	"testing"

	"domicile/cluster/clustertest"
)

func TestFailover_writeIsNotRetriedIfItsCallerObjects(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, others := c.WaitForLeader(), c.Followers()
		c.Network.Isolate(leader)
		outdated, objection := clustertest.CreateOrganizationCommand(1), errors.New("the write is outdated")
		outdated.BeforeRetry = func(context.Context) error { return objection }
		done := make(chan error, 1)
		go func() {
			_, err := c.Node(leader).Propose(t.Context(), outdated)
			done <- err
		}()
		propose(t, c.Node(others[0]), clustertest.CreateOrganizationCommand(2))
		c.Network.Heal()
		if err := <-done; !errors.Is(err, objection) {
			t.Errorf("the outdated write returned %v, want the objection", err)
		}
		propose(t, c.Node(others[0]), clustertest.CreateOrganizationCommand(1)) // This conflicts if the outdated write was applied.
	})
}
