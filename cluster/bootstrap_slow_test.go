//go:build slow

package cluster_test

import (
	"bytes"
	"strings"
	"testing"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

func TestBootstrap_checkAppliesOnlyToNewClusters(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var f fakeBootstrapChecks
		c, backup, _ := newClusterWithBackup(t, 3, clustertest.Options{Configure: f.configure})
		killAll(c)
		for i := range 3 {
			f.objects[i].Store(true)
			c.Wipe(i)
			c.Start(i)
		}
		f.awaitBlocked(t, c)

		if _, err := cluster.Restore(t.Context(), c.Config(0), bytes.NewReader(backup)); err == nil ||
			!strings.Contains(err.Error(), "stop the node") {
			t.Fatalf("restore while the node is running: %v", err)
		}
		c.Stop(0)
		clustertest.Eventually(t, "no node advises a restore, because an unreachable seed may hold the data",
			func() bool { return f.checks[1].Err() == nil }, func() any { return f.checks[1].Err() })
		if _, err := cluster.Restore(t.Context(), c.Config(0), bytes.NewReader(backup)); err != nil {
			t.Fatalf("restore into the directory of a node that only waited: %v", err)
		}
		c.Start(0)
		c.WaitReady()
		for i := range 3 {
			if !hasOrganization(t, c.Node(i), 9) {
				t.Errorf("node %d does not have the restored data", i)
			}
		}
	})
}
