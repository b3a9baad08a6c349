package cluster_test

import (
	"bytes"
	"log/slog"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
)

const clockSkew = 90 * time.Second

// skewedCluster is a three-node cluster whose clocks can be skewed.
type skewedCluster struct {
	*clustertest.Cluster
	skew [3]atomic.Int64 // how far each node's clock is ahead, in nanoseconds
	logs [3]safeBuffer
}

// newSkewedCluster starts three nodes whose clocks are all off by the same amount, so none of them can detect the skew.
func newSkewedCluster(t *testing.T, skew time.Duration) *skewedCluster {
	c := new(skewedCluster)
	for i := range c.skew {
		c.skew[i].Store(int64(skew))
	}
	c.Cluster = clustertest.New(t, 3, clustertest.Options{Configure: func(i int, config *cluster.Config) {
		config.Now = func() time.Time { return time.Now().Add(time.Duration(c.skew[i].Load())) }
		config.Logger = slog.New(slog.NewTextHandler(&c.logs[i], nil))
	}})
	c.WaitReady()
	return c
}

// otherNodes returns the two nodes other than the given one.
func otherNodes(node int) []int { return []int{(node + 1) % 3, (node + 2) % 3} }

// awaitOffset waits until a node reports the expected clock offset in both its metrics and its status.
func (c *skewedCluster) awaitOffset(t *testing.T, node int, want time.Duration) {
	t.Helper()
	clustertest.Eventually(t, "the offset of "+c.Name(node)+" is "+want.String(), func() bool {
		return (c.Node(node).Status().ClockOffset-want).Abs() < 10*time.Second &&
			math.Abs(metricValue(t, c.Node(node), "domicile_cluster_clock_offset_seconds")-want.Seconds()) < 10
	}, func() any { return metricValue(t, c.Node(node), "domicile_cluster_clock_offset_seconds") })
}

// awaitWarning waits until a node has logged the clock skew warning.
func (c *skewedCluster) awaitWarning(t *testing.T, node int) {
	t.Helper()
	clustertest.Eventually(t, "the log of "+c.Name(node)+" has the warning", c.skewWarningCondition(node), nil)
}

func (c *skewedCluster) skewWarningCondition(node int) func() bool {
	return func() bool {
		return strings.Contains(c.logs[node].String(), "this node's clock differs from the leader's")
	}
}

// checkServing checks that all nodes stay ready and accept writes, since they cannot know which clock is wrong. It
// returns the ledger's time.
func (c *skewedCluster) checkServing(t *testing.T, number int) (at directory.Time) {
	t.Helper()
	for node := range c.skew {
		if err := c.Node(node).CheckReady(); err != nil {
			t.Errorf("%s is not ready: %v", c.Name(node), err)
		}
		at = propose(t, c.Node(node), clustertest.CreateOrganizationCommand(number+node)).Created
	}
	return at
}

// A follower whose clock is off by 90 seconds reports the skew, and no other node does.
func TestAttack60_followerReportsClockSkew(t *testing.T) {
	for name, skew := range map[string]time.Duration{"behind": -clockSkew, "ahead": clockSkew} {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := newSkewedCluster(t, 0)
				leader := c.WaitForLeader()
				node, otherFollower := otherNodes(leader)[0], otherNodes(leader)[1]
				c.skew[node].Store(int64(skew))
				c.awaitOffset(t, node, -skew)
				c.awaitWarning(t, node)
				c.checkServing(t, 60)
				for _, good := range []int{leader, otherFollower} {
					c.awaitOffset(t, good, 0)
					if c.skewWarningCondition(good)() {
						t.Errorf("%s has a correct clock, but logged:\n%s", c.Name(good), c.logs[good].String())
					}
				}
				c.skew[node].Store(0)
				c.awaitOffset(t, node, 0)
			})
		})
	}
}

// The ledger uses the leader's clock. If that clock is off by 90 seconds, both followers report the skew and the region
// keeps working. A new leader corrects the ledger's time, but never moves it backward.
func TestAttack60_regionSurvivesSkewedLeader(t *testing.T) {
	t.Run("behind", func(t *testing.T) {
		clustertest.OnFakeClock(t, func(t *testing.T) {
			c := newSkewedCluster(t, -clockSkew)
			leader := c.WaitForLeader()
			for _, node := range otherNodes(leader) {
				c.skew[node].Store(0)
			}
			for _, node := range otherNodes(leader) {
				c.awaitOffset(t, node, -clockSkew)
				c.awaitWarning(t, node)
			}
			c.checkServing(t, 60)
			c.replaceLeader(t, leader)
			c.awaitOffset(t, leader, clockSkew)
			for _, node := range otherNodes(leader) {
				c.awaitOffset(t, node, 0)
			}
			c.checkServing(t, 70)
		})
	})
	t.Run("ahead", func(t *testing.T) {
		clustertest.OnFakeClock(t, func(t *testing.T) {
			c := newSkewedCluster(t, 0)
			leader := c.WaitForLeader()
			c.skew[leader].Store(int64(clockSkew))
			for _, node := range otherNodes(leader) {
				c.awaitOffset(t, node, clockSkew)
				c.awaitWarning(t, node)
			}
			before := c.checkServing(t, 60)
			c.replaceLeader(t, leader)
			if after := c.checkServing(t, 70); after <= before {
				t.Errorf("the ledger's time went backwards from %d to %d", before, after)
			}
		})
	})
}

// replaceLeader transfers leadership to another node.
func (c *skewedCluster) replaceLeader(t *testing.T, leader int) {
	t.Helper()
	if c.WaitForLeader() != leader {
		t.Fatal("the leader has already changed")
	}
	if err := c.Node(leader).TransferLeadership(t.Context()); err != nil {
		t.Fatal(err)
	}
	clustertest.Eventually(t, "another node leads", func() bool { return c.WaitForLeader() != leader }, nil)
	c.WaitReady()
}

// safeBuffer is a buffer that is safe for concurrent use.
type safeBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (b *safeBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.Write(p)
}

func (b *safeBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buffer.String()
}
