//go:build slow

package cluster_test

import (
	"context"
	"sync"
	"syscall"
	"testing"
	"time"

	"domicile/cluster/clustertest"
)

// If the leader's disk stores entries but reports the write as failed, the node must exit. Otherwise Raft would
// overwrite only the first of those entries. The remaining entries would make the log look older in the next election,
// so a node without the latest writes could win.
func TestDisk_failedSyncLosesNoData(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		faulty := c.WaitForLeader()
		disks(faulty).FailOnce(syscall.EIO)
		writing, stop := context.WithCancel(t.Context())
		defer stop()
		var writers sync.WaitGroup
		for i := range 40 {
			writers.Go(func() {
				if _, err := c.Node(faulty).Propose(writing, clustertest.CreateOrganizationCommand(i)); err == nil &&
					!hasOrganization(t, c.Node((faulty+1)%3), i) {
					t.Errorf("write %d was acknowledged but is missing", i)
				}
			})
		}
		awaitStalledExit(t, c, faulty)
		stop()
		writers.Wait()
		c.Kill(faulty)

		// Isolate the new leader while it has an uncommitted entry. It then misses the next write, which the other two
		// nodes acknowledge.
		behind := c.WaitForLeader()
		ahead := 3 - faulty - behind
		c.Kill(ahead)
		alone, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, err := c.Node(behind).Propose(alone, clustertest.CreateOrganizationCommand(100)); err == nil {
			t.Error("a leader without a majority acknowledged a write")
		}
		c.Kill(behind)
		c.Start(faulty)
		c.Start(ahead)
		propose(t, c.Node(ahead), clustertest.CreateOrganizationCommand(101))
		c.Kill(ahead)
		c.Kill(faulty)
		c.Start(faulty)
		c.Start(behind)
		for _, node := range []int{faulty, behind} {
			if !hasOrganization(t, c.Node(node), 101) {
				t.Errorf("node %d lacks an acknowledged write", node)
			}
		}
		c.Start(ahead)
		c.WaitReady()
		c.WaitForEqualDigests()
	})
}
