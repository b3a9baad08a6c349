package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/cluster/storage"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

func TestReady_toleratesFullDisksOnAllNodes(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disks := newFaultyDiskCluster(t)
		c.WaitIdle()
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
		want := func(node int, want error) {
			t.Helper()
			clustertest.Eventually(t, fmt.Sprintf("Ready of node %d is %v", node, want),
				func() bool { return errors.Is(c.Node(node).CheckReady(), want) }, func() any { return c.Node(node).CheckReady() })
		}
		setDiskFull(t, c.Node(0), disks(0), true)
		setDiskFull(t, c.Node(1), disks(1), true)
		want(0, storage.ErrLowSpace)
		want(1, storage.ErrLowSpace)
		for i, member := range c.Node(2).FetchMemberStatus(t.Context()) {
			if member.State == directory.MemberUp && member.DiskFull != (member.Node != c.Name(2)) {
				t.Errorf("member %d is %+v", i, member)
			}
		}

		setDiskFull(t, c.Node(2), disks(2), true)
		for node := range 3 {
			want(node, nil)
			if _, err := c.Node(node).View(t.Context(), state.Local()); err != nil || !hasOrganization(t, c.Node(node), 1) {
				t.Errorf("node %d does not serve reads: %v", node, err)
			}
		}

		setDiskFull(t, c.Node(2), disks(2), false)
		want(0, storage.ErrLowSpace)
		// Node 0 becomes ready again when the only voter with free space starts draining.
		c.Node(2).Drain()
		want(0, nil)
	})
}

// A new region becomes ready even if a node is down. The disks start out full, so that the leader cannot raise the
// level before the test kills the node.
func TestReady_newRegionToleratesStoppedNode(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, disk := newFullDiskCluster(t)
		clustertest.Eventually(t, "a node waits for the level", func() bool {
			return strings.Contains(fmt.Sprint(c.Node(0).CheckReady()), "waiting for the feature level")
		}, func() any { return c.Node(0).CheckReady() })
		c.Kill(c.Followers()[0])
		for _, node := range c.Running() {
			if !c.Node(node).AwaitSupportedLevel(t.Context()) {
				t.Errorf("node %d waits for a member that is down", node)
			}
		}
		time.Sleep(time.Minute) // A rise that was proposed before the kill expires.
		disk.Full.Store(false)
		c.WaitReady()
		if level := c.Node(c.WaitForLeader()).Status().Level; level != levels.Previous {
			t.Errorf("the level rose to %d, want %d", level, levels.Previous)
		}
	})
}

// newFullDiskCluster starts a new three-node region that rejects all writes because its disks are full.
func newFullDiskCluster(t *testing.T) (*clustertest.Cluster, *cluster.FaultyDisk) {
	disk := new(cluster.FaultyDisk)
	disk.Full.Store(true)
	return clustertest.New(t, 3, clustertest.Options{
		Start: func(ctx context.Context, config cluster.Config) (*cluster.Node, error) {
			return cluster.StartWithDisk(ctx, config, disk)
		},
	}), disk
}
