//go:build slow

package cluster_test

import (
	"bytes"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

// A node that still has the data of the lost region must stay out of the restored one, even if its address has changed.
func TestJoin_movedNodeOfLostRegionStaysOutOfRestoredRegion(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c, backup, _ := newClusterWithBackup(t, 3, clustertest.Options{})
		killAll(c)
		c.Wipe(0)
		c.ChangeAddress(2)
		if _, err := cluster.Restore(t.Context(), c.Config(0), bytes.NewReader(backup)); err != nil {
			t.Fatal(err)
		}
		restored := c.Start(0)
		c.WaitReady()
		err := c.Start(2).TryBootstrapOrJoin(t.Context())
		if members := restored.Members(); err == nil || len(members) != 1 {
			t.Fatalf("the attempt to join returned %v, and the restored region has the members %v", err, members)
		}
		propose(t, restored, clustertest.CreateOrganizationCommand(10))
	})
}

// The leader joined while the node was down, and is not one of the node's seeds.
func TestJoin_movedNodeReachesLeaderThatItDoesNotKnow(t *testing.T) {
	simulate(t, 1, func(w *world) {
		first, second, moved := w.startThreeNodes()
		w.kill(moved)
		added := w.addMachine()
		w.start(added)
		w.waitUntil("the new node is a voter", 10*time.Second, func() bool { return countVoters(added) == 4 })
		w.waitUntil("the new node leads", 10*time.Second, func() bool {
			return first.node().HandOver(w.t.Context(), added.name) == nil
		})
		moved.address, moved.founders = "127.0.0.1:7200", []string{first.address, second.address}
		w.revive(moved)
		w.mustServe(30*time.Second, moved)
	})
}
