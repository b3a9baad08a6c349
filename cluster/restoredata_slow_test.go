//go:build slow

package cluster_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

// Uncommitted entries in the surviving node's log are restored too, because they cannot be distinguished from
// acknowledged writes.
func TestRestoreData_includesUncommittedEntries(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		// The leader must keep its lease until both followers have stopped and it has stored the last write.
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			config.Timing.Heartbeat, config.Timing.Election, config.Timing.Lease = 2*time.Second, 2*time.Second, 2*time.Second
		}})
		c.WaitIdle() // Otherwise one of the leader's own entries may still be in flight and block the write.
		for i := range 10 {
			propose(t, c.Node(i%3), clustertest.CreateOrganizationCommand(i))
		}
		leader := c.WaitForLeader()
		for _, follower := range c.Followers() {
			c.Kill(follower)
		}
		alone, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		if _, err := c.Node(leader).Propose(alone, clustertest.CreateOrganizationCommand(10)); err == nil {
			t.Error("a leader without a majority acknowledged a write")
		}
		c.Kill(leader)
		c.Start(leader) // The restarted node starts elections that cannot succeed.
		c.Kill(leader)
		recoverRegion(t, c, leader, c.DataDir(leader), 11)
		if !hasOrganization(t, c.Node((leader+1)%3), 9) {
			t.Error("an acknowledged write is lost")
		}
	})
}

// A region can also be restored from a non-voter's disk, even on another node. The source directory is not modified.
func TestRestoreData_restoresFromNonvoterDisk(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Founders: 3, Configure: func(_ int, config *cluster.Config) {
			config.Timing.Promote = time.Hour
		}})
		c.WaitReady()
		learner := c.Add()
		for i := range 10 {
			propose(t, c.Node(i%3), clustertest.CreateOrganizationCommand(i))
		}
		c.WaitReady()
		if !hasOrganization(t, c.Node(learner), 9) {
			t.Fatal("the learner lacks a write")
		}
		killAll(c)
		disk := c.DataDir(learner)
		before, err := os.ReadFile(filepath.Join(disk, "node.json"))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := cluster.RestoreData(t.Context(), c.Config(0), disk, confirmRestore); err == nil ||
			!strings.Contains(err.Error(), "is not empty") {
			t.Errorf("restore over existing data: %v", err)
		}
		c.Wipe(0)
		summary, err := cluster.RestoreData(t.Context(), c.Config(0), disk, confirmRestore)
		if err != nil || summary.Organizations != 10 {
			t.Fatalf("restored %+v, %v", summary, err)
		}
		if after, err := os.ReadFile(filepath.Join(disk, "node.json")); err != nil || string(after) != string(before) {
			t.Errorf("the learner's directory was changed (%v)", err)
		}
		c.Start(0)
		c.WaitReady()
		if !hasOrganization(t, c.Node(0), 9) {
			t.Error("an acknowledged write is lost")
		}
	})
}
