//go:build slow

package cluster_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"domicile/cluster/clustertest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// A removed node cannot rejoin, even with an empty disk, until an operator allows it. A node that only lost its disk
// can rejoin.
func TestRemove_blocksRejoinUntilAllowed(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var lines logRecorder
		c := clustertest.New(t, 3, clustertest.Options{Configure: lines.configure})
		c.WaitIdle()
		voters := func(want int) func() bool {
			return func() bool {
				n := 0
				for _, member := range c.Node(c.WaitForLeader()).Members() {
					if member.Voter {
						n++
					}
				}
				return n == want
			}
		}
		lost := c.Followers()[0]
		c.Stop(lost)
		c.Wipe(lost)
		c.Start(lost)
		c.WaitReady()
		clustertest.Eventually(t, "the wiped node is a voter again", voters(3), nil)

		removed := c.Followers()[0]
		if err := c.Node(removed).Remove(t.Context(), c.Name(removed), "operator"); err != nil {
			t.Fatal(err)
		}
		for _, i := range c.Running() {
			if members := c.Node(i).Members(); len(members) != 2 {
				t.Errorf("node %d still lists %+v", i, members)
			}
		}
		checkStaysRemoved := func(how string) {
			t.Helper()
			for until := time.Now().Add(time.Second); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
				if members := c.Node(c.WaitForLeader()).Members(); len(members) != 2 || c.Node(removed).CheckReady() == nil {
					t.Fatalf("the removed node is back %s: %+v", how, members)
				}
			}
		}
		c.Stop(removed)
		c.Start(removed)
		checkStaysRemoved("with its data")
		c.Stop(removed)
		c.Wipe(removed)
		c.Start(removed)
		checkStaysRemoved("without its data")
		others := c.Followers()
		for _, i := range append(others, c.WaitForLeader()) { // The removal is stored in the ledger, so it survives restarts.
			if i != removed {
				c.Stop(i)
				c.Start(i)
			}
		}
		checkStaysRemoved("after restarts")
		rejections := lines.find("rejected a node that was removed", "domicile member allow "+c.Name(removed))
		if len(rejections) < 1 || len(rejections) > 4 { // two nodes may each log a rejection before and after their restart
			t.Errorf("%d log lines about the rejection: %q", len(rejections), rejections)
		}
		if logged := lines.find("this node has not joined the cluster yet",
			"domicile member allow "+c.Name(removed)); len(logged) == 0 {
			t.Error("the removed node's log does not explain how to rejoin")
		}

		propose(t, c.Node(c.WaitForLeader()), command.Command{
			Actor: "operator", Payload: &command.AllowNode{Name: c.Name(removed)},
		})
		clustertest.Eventually(t, "the allowed node is a voter again", voters(3), nil)
		c.WaitReady()
	})
}

// No requests are lost when a region shrinks, whether the node is removed before or after it is stopped.
func TestRemove_losesNoRequests(t *testing.T) {
	for _, order := range []string{"remove, then stop", "stop, then remove"} {
		t.Run(order, func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := clustertest.New(t, 4, clustertest.Options{})
				c.WaitIdle()
				leaving := c.WaitForLeader() // Removing the leader is the hardest case.
				staying := (leaving + 1) % 4
				load := newScaleDownLoad(t, c)
				time.Sleep(300 * time.Millisecond)
				if order == "remove, then stop" {
					if err := c.Node(staying).Remove(t.Context(), c.Name(leaving), "operator"); err != nil {
						t.Error(err)
					}
					time.Sleep(time.Second) // Requests keep arriving until the load balancer notices.
				}
				load.stopNode(leaving)
				c.Stop(leaving)
				time.Sleep(300 * time.Millisecond)
				if order == "stop, then remove" {
					if err := c.Node(staying).Remove(t.Context(), c.Name(leaving), "operator"); err != nil {
						t.Error(err)
					}
					time.Sleep(300 * time.Millisecond)
				}
				for i := range 4 {
					load.stopNode(i)
				}
				if load.slowest > 2*time.Second {
					t.Errorf("the slowest request took %s", load.slowest)
				}
				t.Logf("%d requests, the slowest took %s", load.done, load.slowest)
			})
		})
	}
}

// A node that is being removed keeps serving requests during an election.
func TestRemove_departingNodeKeepsServingDuringElection(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 5, clustertest.Options{})
		c.WaitIdle()
		load := newScaleDownLoad(t, c)
		staying := c.Followers()[0]
		for _, leaving := range []int{c.Followers()[1], c.WaitForLeader()} {
			if err := c.Node(staying).Remove(t.Context(), c.Name(leaving), "operator"); err != nil {
				t.Error(err)
			}
			time.Sleep(300 * time.Millisecond)
		}
		for i := range load.stop {
			load.stopNode(i)
		}
	})
}

// scaleDownLoad sends writes, revocations and reads through each node while the region shrinks. The load can be stopped
// for each node separately.
type scaleDownLoad struct {
	stop []context.CancelFunc
	work []sync.WaitGroup

	mu      sync.Mutex
	done    int
	slowest time.Duration
}

func newScaleDownLoad(t *testing.T, c *clustertest.Cluster) *scaleDownLoad {
	l := &scaleDownLoad{stop: make([]context.CancelFunc, 4), work: make([]sync.WaitGroup, 4)}
	for i := range 4 {
		ctx, cancel := context.WithCancel(t.Context())
		l.stop[i] = cancel
		node := c.Node(i)
		l.work[i].Go(func() {
			for n := i; ctx.Err() == nil; n += 4 {
				create := clustertest.CreateOrganizationCommand(n)
				l.run(t, c.Name(i), func() error {
					_, err := node.Propose(t.Context(), create)
					return err
				})
				l.run(t, c.Name(i), func() error {
					_, err := node.View(t.Context(), state.Confirmed())
					return err
				})
				l.run(t, c.Name(i), func() error {
					_, err := node.View(t.Context(), state.Local())
					return err
				})
				l.run(t, c.Name(i), func() error {
					_, err := node.Propose(t.Context(), command.Command{
						Organization: create.Organization, Payload: &command.DeleteOrganization{},
					})
					return err
				})
			}
		})
	}
	return l
}

func (l *scaleDownLoad) run(t *testing.T, node string, request func() error) {
	start := time.Now()
	err := request()
	took := time.Since(start)
	if err != nil {
		t.Errorf("request to %s failed after %s: %s (%s)", node, took, err, directory.KindOf(err))
		time.Sleep(100 * time.Millisecond) // A request that fails immediately must not stop the fake clock.
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.done++
	l.slowest = max(l.slowest, took)
}

func (l *scaleDownLoad) stopNode(node int) {
	l.stop[node]()
	l.work[node].Wait()
}
