package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
)

// newFaultyDiskCluster starts three nodes whose disks can fill up, hang or fail on demand.
func newFaultyDiskCluster(t *testing.T) (c *clustertest.Cluster, disk func(node int) *cluster.FaultyDisk) {
	t.Helper()
	disks := map[string]*cluster.FaultyDisk{}
	c = clustertest.New(t, 3, clustertest.Options{
		Configure: func(_ int, config *cluster.Config) {
			config.Timing.DiskStall = 3 * time.Second
			if disks[config.DataDir] == nil {
				disks[config.DataDir] = new(cluster.FaultyDisk)
			}
		},
		Start: func(ctx context.Context, config cluster.Config) (*cluster.Node, error) {
			return cluster.StartWithDisk(ctx, config, disks[config.DataDir])
		},
	})
	c.WaitReady()
	return c, func(node int) *cluster.FaultyDisk { return disks[c.DataDir(node)] }
}

// awaitStalledExit waits until a node exits with ExitStalled.
func awaitStalledExit(t *testing.T, c *clustertest.Cluster, node int) {
	t.Helper()
	select {
	case code := <-c.ExitCodes(node):
		if code != cluster.ExitStalled {
			t.Errorf("the node exits with %d, want %d", code, cluster.ExitStalled)
		}
	case <-time.After(clustertest.Timeout):
		t.Error("the node did not exit")
	}
}

// Raft would never replace a leader whose disk hangs, because heartbeats do not touch the disk. The watchdog must
// disconnect the node and exit the process, so that the other nodes can elect a new leader.
func TestDisk_leaderExitsWhenDiskHangs(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		leader := c.WaitForLeader()
		others := c.Followers()
		release := disks(leader).Hang()
		t.Cleanup(release)

		start := time.Now()
		_, err := c.Node(others[0]).Propose(t.Context(), clustertest.CreateOrganizationCommand(1))
		if err != nil {
			t.Errorf("write while the leader's disk hangs: %v", err)
		}
		t.Logf("written %s after the disk began to hang", time.Since(start))
		awaitStalledExit(t, c, leader)
		release()
		c.Kill(leader)
		c.Start(leader)
		c.WaitReady()
		if !hasOrganization(t, c.Node(leader), 1) {
			t.Error("the restarted node does not hold the write")
		}
		c.WaitForEqualDigests()
	})
}

// A follower whose disk fails exits without affecting the other nodes.
func TestDisk_followerExitsAfterFailedSync(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		faulty := c.Followers()[0]
		disks(faulty).FailOnce(syscall.EIO)
		for i := range 10 {
			propose(t, c.Node(c.WaitForLeader()), clustertest.CreateOrganizationCommand(i))
		}
		awaitStalledExit(t, c, faulty)
		c.Kill(faulty)
		c.Start(faulty)
		c.WaitReady()
		c.WaitForEqualDigests()
	})
}

// A follower's hung disk must not block the other nodes.
func TestDisk_hungFollowerDoesNotStopWrites(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		follower := c.Followers()[0]
		release := disks(follower).Hang()
		defer release()
		for i := range 10 {
			propose(t, c.Node(c.WaitForLeader()), clustertest.CreateOrganizationCommand(i))
		}
		release()
		c.WaitForEqualDigests()
	})
}

// setDiskFull marks a node's disk as full or not full, and waits until the node has noticed.
func setDiskFull(t *testing.T, node *cluster.Node, disk *cluster.FaultyDisk, full bool) {
	t.Helper()
	disk.Full.Store(full)
	clustertest.Eventually(t, "the node has measured its disk", func() bool {
		return errors.Is(node.CheckDiskSpace(), storage.ErrLowSpace) == full
	}, nil)
}

// If only one node has free space, it must become the leader, no matter how often leadership has already been
// transferred.
func TestDisk_nodeWithFreeSpaceBecomesLeader(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		for round := range 5 {
			withSpace := c.Followers()[round%2]
			setDiskFull(t, c.Node(withSpace), disks(withSpace), false)
			for _, node := range []int{(withSpace + 1) % 3, (withSpace + 2) % 3} {
				setDiskFull(t, c.Node(node), disks(node), true)
			}
			propose(t, c.Node(withSpace), clustertest.CreateOrganizationCommand(round))
			if leader := c.WaitForLeader(); leader != withSpace {
				t.Fatalf("round %d: node %d is the leader, but only node %d has free space", round, leader, withSpace)
			}
		}
	})
}

// If no node has free space, the leader must stay in place and reject writes, instead of causing constant leader
// changes.
func TestDisk_keepsLeaderWhenAllDisksAreFull(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		leader, followers := c.WaitForLeader(), c.Followers()
		for _, node := range append(followers, leader) {
			setDiskFull(t, c.Node(node), disks(node), true)
		}
		for _, to := range []string{"", c.Name(followers[0])} {
			err := c.Node(leader).HandOver(t.Context(), to)
			if directory.KindOf(err) != directory.KindUnavailable ||
				!strings.Contains(err.Error(), c.Name(followers[0])+" has a full or stalled disk") {
				t.Errorf("HandOver(%q) = %v, want an error that mentions the disk", to, err)
			}
		}
		setDiskFull(t, c.Node(followers[1]), disks(followers[1]), false)
		propose(t, c.Node(leader), clustertest.CreateOrganizationCommand(1))
	})
}

// Without a quorum, Propose times out instead of retrying forever.
func TestPropose_timesOutWithoutQuorum(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			config.Timing.WriteWait = 500 * time.Millisecond
		}})
		c.WaitReady()
		for _, follower := range c.Followers() {
			c.Kill(follower)
		}
		start := time.Now()
		_, err := c.Node(c.Running()[0]).Propose(t.Context(), clustertest.CreateOrganizationCommand(1))
		if directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("write without a majority: %v, want unavailable", err)
		}
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("Propose returned after %s", took)
		}
	})
}

// Followers write an entry in parallel with the leader. The leader responds only after the entry is also on its own
// disk.
func TestDisk_followersWriteInParallelWithLeader(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		c.WaitIdle()
		leader := c.WaitForLeader()
		propose(t, c.Node(leader), clustertest.CreateOrganizationCommand(1))
		release := disks(leader).Hang()
		t.Cleanup(release)
		before := c.Node(leader).Status()

		done := make(chan error, 1)
		go func() {
			_, err := c.Node(leader).Propose(t.Context(), clustertest.CreateOrganizationCommand(2))
			done <- err
		}()
		clustertest.Eventually(t, "a follower has the entry", func() bool {
			return slices.ContainsFunc(c.Followers(), func(follower int) bool {
				return c.Node(follower).Status().Last > before.Last
			})
		}, nil)
		if seq := c.Node(leader).Status().Seq; seq != before.Seq || len(done) > 0 {
			t.Errorf("the leader is at seq %d before its disk has the entry, want %d", seq, before.Seq)
		}
		release()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
