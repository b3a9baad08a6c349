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
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Without the crash watch, the first election would start a whole heartbeat timeout after the last heartbeat.
func TestFailover_detectsCrashBeforeElectionTimeout(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: useLongTimeouts})
		c.WaitIdle()
		first, second := c.Node(c.Followers()[0]), c.Node(c.Followers()[1])
		term := func() uint64 { return max(first.Raft().CurrentTerm(), second.Raft().CurrentTerm()) }
		before, killed := term(), time.Now()
		c.Kill(c.WaitForLeader())
		clustertest.Eventually(t, "an election starts", func() bool { return term() > before }, nil)
		if took := time.Since(killed); took > longTimeout/10 {
			t.Errorf("the first election started %s after the crash", took)
		}
		const takeovers = "domicile_cluster_crash_takeovers_total"
		if metricValue(t, first, takeovers)+metricValue(t, second, takeovers) == 0 {
			t.Error("no survivor detected the crash")
		}
		// The vote cannot be split, because the better candidate wins within a few network delays, long before the other
		// survivor may start an election.
		propose(t, first, clustertest.CreateOrganizationCommand(1))
		if took := time.Since(killed); took > longTimeout/2 {
			t.Errorf("the first write completed %s after the crash", took)
		}
	})
}

// A follower that is beyond the leader's checkpoint makes a second call for a read. The leader may crash at any point of either.
func TestFailover_readSurvivesCrashWhileFollowerIsBeyondCheckpoint(t *testing.T) {
	for eighths := range time.Duration(8) {
		t.Run(fmt.Sprintf("after %d eighths", eighths), func(t *testing.T) {
			clustertest.OnFakeClock(t, func(t *testing.T) {
				c := clustertest.New(t, 3, clustertest.Options{})
				c.WaitIdle()
				leader, follower := c.WaitForLeader(), c.Node(c.Followers()[0])
				if err := c.Node(leader).Raft().Barrier(0).Error(); err != nil { // A barrier does not advance the checkpoint.
					t.Fatal(err)
				}
				clustertest.Eventually(t, "the follower has the barrier", func() bool {
					return follower.Raft().LastIndex() == c.Node(leader).Raft().LastIndex()
				}, nil)
				follower.MarkCommitted(follower.Raft().LastIndex())
				done := make(chan error, 1)
				read := func() {
					_, err := follower.View(t.Context(), state.Confirmed())
					done <- err
				}
				began := time.Now()
				read()
				took, before := time.Since(began), <-done
				go read()
				time.Sleep(took * eighths / 8)
				c.Kill(leader)
				if err := errors.Join(before, <-done); err != nil {
					t.Error(err)
				}
			})
		})
	}
}

func TestFailover_readExcludesFollowerThatIsAheadOfLeader(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitIdle()
		follower := c.Node(c.Followers()[0])
		follower.MarkCommitted(c.Node(c.WaitForLeader()).Raft().LastIndex() + 1)
		if _, err := follower.View(t.Context(), state.Confirmed()); err == nil || !strings.Contains(err.Error(), "differs") {
			t.Errorf("the read returned %v", err)
		}
		clustertest.Eventually(t, "the follower is excluded", follower.HasDetectedDivergence, nil)
	})
}

const longTimeout = 2 * time.Second

func useLongTimeouts(_ int, config *cluster.Config) {
	config.Timing.Heartbeat = longTimeout
	config.Timing.Election = longTimeout
	config.Timing.Lease = longTimeout / 2
}

func TestFailover_writeWithLostResponseIsAppliedOnce(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, follower := c.WaitForLeader(), c.Followers()[0]
		before := c.Node(leader).Status().Seq

		c.Network.Block(leader, follower) // The request arrives, but the response does not.
		done := make(chan error, 1)
		go func() {
			_, err := c.Node(follower).Propose(context.Background(), clustertest.CreateOrganizationCommand(1))
			done <- err
		}()
		clustertest.Eventually(t, "the command is applied", func() bool { return c.Node(leader).Status().Seq > before }, nil)
		c.Network.Reset(leader, follower) // Drop the response.
		c.Network.Heal()
		if err := <-done; err != nil {
			t.Errorf("the write was applied, but Propose returned %v", err)
		}
		if retries := metricValue(t, c.Node(follower), "domicile_cluster_retries_total"); retries == 0 {
			t.Error("the write was not retried, so the test did not drop a response")
		}
		c.WaitReady()
		c.WaitForEqualDigests()
	})
}

// A client that has timed out repeats its write at another node, and goes on. A retry of its first request would undo what came next.
func TestFailover_writeIsNotRetriedAfterItsCallerHasGivenUp(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, others := c.WaitForLeader(), c.Followers()
		c.Network.Isolate(leader)
		abandoned := clustertest.CreateOrganizationCommand(1)
		abandoned.NoRetryAfterCancel = true
		ctx, giveUp := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			_, err := c.Node(leader).Propose(ctx, abandoned)
			done <- err
		}()
		propose(t, c.Node(others[0]), clustertest.CreateOrganizationCommand(2))
		giveUp()
		c.Network.Heal()
		if err := <-done; directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("the abandoned write returned %v, want that it is unavailable", err)
		}
		propose(t, c.Node(others[0]), clustertest.CreateOrganizationCommand(1)) // This conflicts if the abandoned write was applied.
	})
}

// After all nodes restart, they elect a leader without first waiting for a heartbeat timeout.
func TestFailover_fullRestartElectsLeaderImmediately(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		heartbeat := time.Duration(0) // zero selects the default
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			config.Timing.Heartbeat = heartbeat
			config.Timing.Election = heartbeat
		}})
		c.WaitReady()
		for i := range 3 {
			c.Kill(i)
		}
		heartbeat = time.Minute
		for i := range 3 {
			c.Start(i)
		}
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
	})
}
