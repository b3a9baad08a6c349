//go:build slow

package cluster_test

import (
	"context"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
)

// A read on any node sees every previously acknowledged write, even during leadership transfers.
func TestRead_seesEarlierWritesDuringLeadershipTransfers(t *testing.T) {
	onBothNetworks(t, func(t *testing.T, c *clustertest.Cluster) {
		for round := range 40 {
			if round%8 == 3 {
				leader := c.WaitForLeader()
				go func() { _ = c.Node(leader).TransferLeadership(context.Background()) }()
			}
			propose(t, c.Node(round%3), clustertest.CreateOrganizationCommand(round))
			if reader := (round + 1 + round/3%2) % 3; !hasOrganization(t, c.Node(reader), round) {
				t.Fatalf("node %d does not see write %d of node %d", reader, round, round%3)
			}
		}
		c.WaitForEqualDigests()
	})
}

// Deadlines are in the ledger's time, so nodes whose clocks differ by hours can still write.
func TestPropose_toleratesSkewedClocks(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		skews := []time.Duration{0, time.Hour, -time.Hour}
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(node int, config *cluster.Config) {
			config.Now = func() time.Time { return time.Now().Add(skews[node]) }
		}})
		c.WaitReady()
		var last directory.Time
		done := 0
		for round := range 6 {
			for node := range 3 {
				result, err := c.Node(node).Propose(t.Context(), clustertest.CreateOrganizationCommand(3*round+node))
				if directory.KindOf(err) == directory.KindUnavailable {
					continue // A leader with a different clock took over during the write, so its outcome is unknown.
				}
				if err != nil {
					t.Fatalf("node %d in round %d: %v", node, round, err)
				}
				if result.Created < last {
					t.Errorf("the ledger's time went back from %d to %d", last, result.Created)
				}
				last = result.Created
				done++
			}
			if err := c.Node(c.WaitForLeader()).TransferLeadership(t.Context()); err != nil {
				t.Logf("transfer: %v", err)
			}
			c.WaitReady()
		}
		if done < 12 {
			t.Errorf("only %d of 18 writes succeeded", done)
		}
	})
}
