package cluster_test

import (
	"bytes"
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
)

// fakeBootstrapChecks provides the bootstrap checks of three nodes.
type fakeBootstrapChecks struct {
	objects [3]atomic.Bool
	calls   [3]atomic.Int64
	checks  [3]*cluster.BootstrapCheck
}

func (f *fakeBootstrapChecks) configure(node int, config *cluster.Config) {
	f.checks[node] = &cluster.BootstrapCheck{Interval: time.Millisecond, Check: func(context.Context) error {
		f.calls[node].Add(1)
		if f.objects[node].Load() {
			return errors.New("there are backups")
		}
		return nil
	}}
	config.BootstrapCheck = f.checks[node]
}

// awaitBlocked waits until every running node reports that bootstrapping is blocked. It then waits long enough for
// several more bootstrap attempts.
func (f *fakeBootstrapChecks) awaitBlocked(t *testing.T, c *clustertest.Cluster) {
	t.Helper()
	for _, i := range c.Running() {
		rounds := f.calls[i].Load() + 2
		clustertest.Eventually(t, "the node reports the objection", func() bool {
			err := f.checks[i].Err()
			return err != nil && err.Error() == "there are backups" && f.calls[i].Load() >= rounds
		}, func() any { return c.Node(i).Members() })
		if members := c.Node(i).Members(); len(members) > 0 {
			t.Fatalf("node %d bootstrapped: %v", i, members)
		}
	}
}

func TestBootstrap_oneFailedCheckBlocksAllNodes(t *testing.T) {
	var f fakeBootstrapChecks
	f.objects[1].Store(true)
	c := clustertest.New(t, 3, clustertest.Options{Configure: f.configure})
	f.awaitBlocked(t, c)

	f.objects[1].Store(false)
	c.WaitReady()
	for i, check := range f.checks {
		clustertest.Eventually(t, "the objection is cleared", func() bool { return check.Err() == nil },
			func() any { return i })
	}
}

// No node bootstraps the cluster while one node's check is still running. The node without a check simulates an earlier
// release.
func TestBootstrap_waitsForSlowCheck(t *testing.T) {
	var calls atomic.Int64
	slow := &cluster.BootstrapCheck{Check: func(ctx context.Context) error {
		<-ctx.Done()
		return nil
	}}
	fast := &cluster.BootstrapCheck{Check: func(context.Context) error {
		calls.Add(1)
		return nil
	}}
	c := clustertest.New(t, 3, clustertest.Options{Configure: func(node int, config *cluster.Config) {
		config.BootstrapCheck = []*cluster.BootstrapCheck{slow, fast, nil}[node]
	}})
	rounds := calls.Load() + 4
	clustertest.Eventually(t, "a founder keeps retrying", func() bool { return calls.Load() >= rounds }, func() any {
		return c.Node(1).Members()
	})
	for i := range 3 {
		if members := c.Node(i).Members(); len(members) > 0 {
			t.Errorf("node %d bootstrapped: %v", i, members)
		}
	}
}

func TestBootstrap_checkAppliesOnlyToNewClusters(t *testing.T) {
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
}
