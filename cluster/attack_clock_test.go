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
)

const clockSkew = 90 * time.Second

// skewedCluster is a three-node cluster whose clocks can be skewed.
type skewedCluster struct {
	*clustertest.Cluster
	skew [3]atomic.Int64 // how far each node's clock is ahead, in nanoseconds
	logs [3]safeBuffer
}

func newSkewedCluster(t *testing.T) *skewedCluster {
	c := new(skewedCluster)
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

// checkWrites checks that every node accepts a write, and that the ledger gives it the correct time.
func (c *skewedCluster) checkWrites(t *testing.T, number int) {
	t.Helper()
	for _, node := range c.Running() {
		at := propose(t, c.Node(node), clustertest.CreateOrganizationCommand(number+node)).Created
		if off := time.Until(at.UTC()); off.Abs() > 5*time.Second {
			t.Errorf("the time of a write at %s is off by %s", c.Name(node), off)
		}
	}
}

// awaitRejected waits until only the given node is not ready, and another one runs the jobs.
func (c *skewedCluster) awaitRejected(t *testing.T, wrong int) {
	t.Helper()
	clustertest.Eventually(t, "only "+c.Name(wrong)+" is out of service", func() bool {
		err, others := c.Node(wrong).CheckReady(), otherNodes(wrong)
		return err != nil && strings.Contains(err.Error(), "clock") && c.Node(c.WaitForLeader()).MayRunJobs() &&
			c.Node(others[0]).CheckReady() == nil && c.Node(others[1]).CheckReady() == nil
	}, func() any { return c.Node(wrong).CheckReady() })
}

var skews = map[string]time.Duration{"behind": -clockSkew, "ahead": clockSkew, "a year ahead": 365 * 24 * time.Hour}

// A follower whose clock is off reports the skew, and no other node does.
func TestAttack60_followerReportsClockSkew(t *testing.T) {
	for name, skew := range skews {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := newSkewedCluster(t)
				leader := c.WaitForLeader()
				node, otherFollower := otherNodes(leader)[0], otherNodes(leader)[1]
				c.skew[node].Store(int64(skew))
				c.awaitOffset(t, node, -skew)
				c.awaitWarning(t, node)
				c.awaitRejected(t, node)
				c.checkWrites(t, 60)
				if err := c.Node(leader).HandOver(t.Context(), c.Name(node)); err == nil || !strings.Contains(err.Error(), "clock") {
					t.Errorf("the transfer of leadership ended with %v", err)
				}
				for _, good := range []int{leader, otherFollower} {
					c.awaitOffset(t, good, 0)
					if c.skewWarningCondition(good)() {
						t.Errorf("%s has a correct clock, but logged:\n%s", c.Name(good), c.logs[good].String())
					}
				}
				c.skew[node].Store(0)
				c.awaitOffset(t, node, 0)
				c.WaitReady()
			})
		})
	}
}

// The ledger keeps the majority's time from the moment that the leader's clock jumps.
func TestAttack60_regionSurvivesSkewedLeader(t *testing.T) {
	for name, skew := range skews {
		t.Run(name, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := newSkewedCluster(t)
				leader := c.WaitForLeader()
				time.Sleep(2 * time.Second) // The leader has heard from both followers.
				c.skew[leader].Store(int64(skew))
				if c.Node(leader).MayRunJobs() {
					t.Error("the leader still runs jobs")
				}
				c.checkWrites(t, 60)
				c.awaitRejected(t, leader)
				c.checkWrites(t, 70)
			})
		})
	}
}

// Only the node with the wrong clock has the latest entry, so it wins the election as soon as it has started.
func TestClock_ofALeaderThatHasJustStartedIsNotTrusted(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := newSkewedCluster(t)
		wrong := c.WaitForLeader()
		outdated, down := otherNodes(wrong)[0], otherNodes(wrong)[1]
		c.Kill(outdated)
		propose(t, c.Node(wrong), clustertest.CreateOrganizationCommand(1))
		c.Kill(down)
		c.Kill(wrong)
		c.skew[wrong].Store(int64(2 * time.Hour))
		c.Start(wrong)
		c.Start(outdated)
		c.checkWrites(t, 60)
		c.WaitReady() // Two clocks cannot tell which of them is wrong.
		clustertest.Eventually(t, "the node with the earlier clock runs the jobs", c.Node(outdated).MayRunJobs, nil)
	})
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
