//go:build slow

package cluster_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// writeLoad creates organizations through all running nodes until it is stopped. It proposes each organization once,
// and records which writes were acknowledged and which failed.
type writeLoad struct {
	cluster *clustertest.Cluster
	next    atomic.Int64
	stop    chan struct{}
	done    sync.WaitGroup

	mu     sync.Mutex
	acked  []int
	failed map[int]error
	last   time.Time
	gap    time.Duration // longest time between two acknowledgments
}

func startLoad(t *testing.T, c *clustertest.Cluster, writers int) *writeLoad {
	t.Helper()
	l := &writeLoad{cluster: c, stop: make(chan struct{}), failed: map[int]error{}, last: time.Now()}
	for writer := range writers {
		l.done.Go(func() { l.write(t.Context(), writer) })
	}
	return l
}

func (l *writeLoad) write(ctx context.Context, writer int) {
	for turn := writer; ; turn++ {
		select {
		case <-l.stop:
			return
		case <-ctx.Done():
			return
		default:
		}
		running := l.cluster.Running()
		node := l.cluster.Node(running[turn%len(running)])
		if node == nil {
			continue
		}
		number := int(l.next.Add(1))
		_, err := node.Propose(ctx, clustertest.CreateOrganizationCommand(number))
		l.mu.Lock()
		if err != nil {
			l.failed[number] = err
		} else {
			l.acked = append(l.acked, number)
			l.gap = max(l.gap, time.Since(l.last))
			l.last = time.Now()
		}
		l.mu.Unlock()
		if err != nil {
			time.Sleep(time.Millisecond) // A write that fails immediately must not stop a fake clock.
		}
	}
}

// stopAndVerify stops the writers, and checks that every node has all acknowledged writes. It also detects a command that was
// applied twice, because the second application fails with a conflict.
func (l *writeLoad) stopAndVerify(t *testing.T, mayFail bool) {
	t.Helper()
	close(l.stop)
	l.done.Wait()
	for number, err := range l.failed {
		if !mayFail || directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("write %d: %v", number, err)
		}
	}
	if len(l.acked) == 0 {
		t.Fatal("nothing was written")
	}
	for _, i := range l.cluster.Running() {
		view, err := l.cluster.Node(i).View(t.Context(), state.Confirmed())
		if err != nil {
			t.Fatalf("node %d: %v", i, err)
		}
		for _, number := range l.acked {
			if _, ok := view.Organization(clustertest.CreateOrganizationCommand(number).Organization); !ok {
				t.Fatalf("node %d lost the acknowledged write %d", i, number)
			}
		}
		if n := view.OrganizationCount(); n > len(l.acked)+len(l.failed) {
			t.Errorf("node %d has %d organizations, but only %d were requested", i, n, len(l.acked)+len(l.failed))
		}
	}
	t.Logf("%d writes acknowledged, %d failed, longest gap %s", len(l.acked), len(l.failed), l.gap)
	l.cluster.WaitForEqualDigests()
}

// waitForWrites blocks until n more writes have been acknowledged.
func (l *writeLoad) waitForWrites(t *testing.T, n int) {
	t.Helper()
	l.mu.Lock()
	want := len(l.acked) + n
	l.mu.Unlock()
	clustertest.Eventually(t, fmt.Sprintf("%d more writes", n), func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return len(l.acked) >= want
	}, nil)
}

// onBothNetworks runs a test on three ready nodes twice: with real sockets, and with the production timeouts on a fake clock.
func onBothNetworks(t *testing.T, test func(*testing.T, *clustertest.Cluster)) {
	run := func(t *testing.T, options clustertest.Options) {
		c := clustertest.New(t, 3, options)
		c.WaitReady()
		test(t, c)
	}
	t.Run("sockets", func(t *testing.T) { run(t, clustertest.Options{Loopback: true}) })
	t.Run("fake clock", func(t *testing.T) { clustertest.OnFakeClock(t, func(t *testing.T) { run(t, clustertest.Options{}) }) })
}

func TestFailover_leaderCrashLosesNoWrites(t *testing.T) {
	onBothNetworks(t, func(t *testing.T, c *clustertest.Cluster) {
		l := startLoad(t, c, 8)
		l.waitForWrites(t, 200)
		takeovers := 0.0
		for range 2 {
			leader := c.WaitForLeader()
			c.Kill(leader)
			l.waitForWrites(t, 200)
			for _, i := range c.Running() {
				takeovers += metricValue(t, c.Node(i), "domicile_cluster_crash_takeovers_total")
			}
			c.Start(leader)
			l.waitForWrites(t, 200)
		}
		c.WaitReady()
		if takeovers == 0 {
			t.Error("no survivor detected either crash")
		}
		// Failures are allowed, because a write may have been in flight on the killed node.
		l.stopAndVerify(t, true)
	})
}

func TestFailover_writesSucceedDuringHandover(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: useLongTimeouts})
		c.WaitReady()
		l := startLoad(t, c, 8)
		for range 3 {
			l.waitForWrites(t, 100)
			if err := c.Node(c.WaitForLeader()).TransferLeadership(t.Context()); err != nil {
				t.Errorf("transfer: %v", err)
			}
		}
		l.waitForWrites(t, 100)
		l.stopAndVerify(t, false)
		for i := range 3 {
			if n := metricValue(t, c.Node(i), "domicile_cluster_crash_takeovers_total"); n != 0 {
				t.Errorf("node %d mistook a graceful handover for a crash %v times", i, n)
			}
		}
	})
}

func TestFailover_survivesRollingRestart(t *testing.T) {
	onBothNetworks(t, func(t *testing.T, c *clustertest.Cluster) {
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
		for i := range 3 {
			c.Stop(i)
			other := c.Running()[0]
			propose(t, c.Node(other), clustertest.CreateOrganizationCommand(10+i))
			c.Start(i)
			c.WaitReady()
		}
		for i := range 3 {
			if !hasOrganization(t, c.Node(i), 1) || !hasOrganization(t, c.Node(i), 12) {
				t.Errorf("node %d lost a write over the restarts", i)
			}
		}
		c.WaitForEqualDigests()
	})
}

func TestFailover_recoversAfterPartition(t *testing.T) {
	onBothNetworks(t, func(t *testing.T, c *clustertest.Cluster) {
		old := c.WaitForLeader()
		c.Network.Isolate(old)

		// The majority keeps working.
		others := []int{(old + 1) % 3, (old + 2) % 3}
		propose(t, c.Node(others[0]), clustertest.CreateOrganizationCommand(1))
		if !hasOrganization(t, c.Node(others[1]), 1) {
			t.Error("the majority does not see its own write")
		}
		// The minority neither accepts writes nor confirms reads.
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, err := c.Node(old).Propose(ctx,
			clustertest.CreateOrganizationCommand(2)); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("write on the minority side: %v, want unavailable", err)
		}
		ctx, cancel = context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, err := c.Node(old).View(ctx, state.Confirmed()); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("confirmed read on the minority side: %v, want unavailable", err)
		}

		c.Network.Heal()
		c.WaitReady()
		if !hasOrganization(t, c.Node(old), 1) {
			t.Error("the former leader does not see what was written without it")
		}
		c.WaitForEqualDigests()
	})
}
