//go:build slow

package cluster_test

import (
	"slices"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
)

// Nodes find each other after their addresses have changed, and the Raft configuration is updated.
func TestMembership_survivesAddressChanges(t *testing.T) {
	for name, test := range map[string]struct {
		nodes int
		move  []int
		seeds func(node int, old, now []string) []string // returns the seeds to use after the addresses change
	}{
		"all at once": {3, []int{0, 1, 2}, func(_ int, _, now []string) []string { return now }},
		"all, one with old seeds": {
			3, []int{0, 1, 2}, func(node int, old, now []string) []string { return [][]string{old, now, now}[node] },
		},
		"one, with old seeds":         {3, []int{2}, func(_ int, old, _ []string) []string { return old }},
		"one, with unreachable seeds": {3, []int{2}, func(int, []string, []string) []string { return []string{"127.0.0.1:9"} }},
		"all of five, and one seed":   {5, []int{0, 1, 2, 3, 4}, func(_ int, _, now []string) []string { return now[:1] }},
	} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				var old []string
				var c *clustertest.Cluster
				c = clustertest.New(t, test.nodes, clustertest.Options{Configure: func(node int, config *cluster.Config) {
					if old != nil {
						config.Seeds = test.seeds(node, old, c.Addresses())
					}
				}})
				c.WaitReady()
				propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
				for _, node := range test.move {
					c.Stop(node)
				}
				old = c.Addresses()
				for _, node := range test.move {
					c.ChangeAddress(node)
				}
				for _, node := range test.move {
					c.Start(node)
				}
				c.WaitReady()
				if !hasOrganization(t, c.Node(2), 1) {
					t.Error("a write was lost in the move")
				}
				want := c.Addresses()
				clustertest.Eventually(t, "every node has the new addresses in its configuration", func() bool {
					for _, i := range c.Running() {
						for _, m := range c.Node(i).Members() {
							if !slices.Contains(want, m.Address) {
								return false
							}
						}
					}
					return true
				}, func() any { return c.Node(0).Members() })
			})
		})
	}
}

// A joining node replays old configurations that do not include it. It must not conclude that it was removed.
func TestMembership_joiningNodeIgnoresOldConfigurations(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var lines logRecorder
		c := clustertest.New(t, 1, clustertest.Options{Founders: 1, Configure: lines.configure})
		c.WaitReady()
		for i := range 200 {
			propose(t, c.Node(0), clustertest.CreateOrganizationCommand(i))
		}
		for range 3 {
			joiner := c.Add()
			for c.Node(joiner).CheckReady() != nil {
				if status := c.Node(joiner).Status(); status.Removed {
					t.Fatal("a joining node reports that it was removed")
				}
				time.Sleep(100 * time.Microsecond)
			}
		}
		if found := lines.find("removed from the region"); len(found) > 0 {
			t.Errorf("a joining node logged advice to delete its data: %q", found)
		}
		// A node that really was removed does not rejoin, even after a restart.
		clustertest.Eventually(t, "the last node is a voter", func() bool {
			return !slices.ContainsFunc(c.Node(3).Members(), func(m directory.Member) bool { return !m.Voter })
		}, nil)
		if err := c.Node(0).Remove(t.Context(), c.Name(3), "operator"); err != nil {
			t.Fatal(err)
		}
		clustertest.Eventually(t, "the removed node is not ready", func() bool { return c.Node(3).CheckReady() != nil }, nil)
		c.Stop(3)
		c.Start(3)
		for until := time.Now().Add(time.Second); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
			if members := c.Node(0).Members(); len(members) != 3 || c.Node(3).CheckReady() == nil {
				t.Fatalf("the removed node rejoined: %+v", members)
			}
		}
	})
}
