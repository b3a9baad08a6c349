package cluster_test

import (
	"context"
	"errors"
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
	clustertest.OnFakeClock(t, func(t *testing.T) {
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
	})
}

// No node bootstraps the cluster while one node's check is still running. The node without a check simulates an earlier
// release.
func TestBootstrap_waitsForSlowCheck(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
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
	})
}
