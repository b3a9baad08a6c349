package cluster_test

import (
	"bytes"
	"context"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/release"
)

// A leader that has not noticed a partition must not confirm reads based on old responses, because the followers may
// have moved to a new term since.
func TestRead_staleLeaderDoesNotConfirmReads(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			// Use the longest possible lease, so that the old leader has not stepped down yet when the others elect a new
			// one.
			config.Timing.Heartbeat = 500 * time.Millisecond
			config.Timing.Election = 500 * time.Millisecond
			config.Timing.Lease = 500 * time.Millisecond
		}})
		c.WaitReady()
		old := c.WaitForLeader()
		others := c.Followers()
		stop := make(chan struct{})
		stale := make(chan int, 1)
		go func() {
			// Any read that the old leader confirms must contain the writes acknowledged before the read began.
			count := 0
			for {
				select {
				case <-stop:
					stale <- count
					return
				default:
				}
				acked := c.Node(others[0]).Status().Seq
				ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
				view, err := c.Node(old).View(ctx, state.Confirmed())
				cancel()
				if err == nil && view.Seq() < acked {
					count++
				}
				time.Sleep(100 * time.Microsecond) // A read that returns immediately must not stop the fake clock.
			}
		}()
		c.Network.Isolate(old)
		for i := range 5 {
			propose(t, c.Node(others[i%2]), clustertest.CreateOrganizationCommand(i))
		}
		c.Network.Heal()
		c.WaitReady()
		close(stop)
		if n := <-stale; n > 0 {
			t.Errorf("the deposed leader confirmed %d stale reads", n)
		}
	})
}

func TestRead_waitsUntilMinimumSeqIsApplied(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		result := propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))
		for i := range 3 {
			view, err := c.Node(i).View(t.Context(), state.AtLeast(result.Seq))
			if err != nil || view.Seq() < result.Seq {
				t.Errorf("node %d: seq %d, %v; want %d", i, view.Seq(), err, result.Seq)
			}
		}
	})
}

// A partitioned node rejects local views, but only after Timing.Cutoff. The delay keeps local views available during an
// election (invariant 9 in ARCHITECTURE.md).
func TestRead_partitionedNodeRejectsLocalViews(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			config.Timing.Cutoff = time.Second
		}})
		c.WaitReady()
		follower := c.Followers()[0]
		c.Network.Isolate(follower)
		if _, err := c.Node(follower).View(t.Context(), state.Local()); err != nil {
			t.Errorf("local view right after the partition: %v", err)
		}
		clustertest.Eventually(t, "local views are refused", func() bool {
			_, err := c.Node(follower).View(t.Context(), state.Local())
			return directory.KindOf(err) == directory.KindUnavailable
		}, nil)
		if c.Node(follower).CheckReady() == nil {
			clustertest.Eventually(t, "the node is not ready", func() bool { return c.Node(follower).CheckReady() != nil }, nil)
		}
		c.Network.Heal()
		c.WaitReady()
		if _, err := c.Node(follower).View(t.Context(), state.Local()); err != nil {
			t.Errorf("local view after the partition has healed: %v", err)
		}
	})
}

func TestPropose_rejectsOversizedCommand(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.Options{})
		c.WaitReady()
		_, err := c.Node(0).Propose(t.Context(), clustertest.RenameOrganizationCommand(1, strings.Repeat("x", 2<<20)))
		if directory.KindOf(err) != directory.KindTooLarge {
			t.Errorf("a command of 2 MiB: %v, want too large", err)
		}
	})
}

func TestPropose_writeCompletesAfterCancellation(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		for i, noRetry := range []bool{false, true} {
			write := clustertest.CreateOrganizationCommand(i)
			write.NoRetryAfterCancel = noRetry
			if _, err := c.Node(c.Followers()[0]).Propose(ctx, write); err != nil {
				t.Errorf("write with a canceled context and NoRetryAfterCancel %t: %v", noRetry, err)
			}
		}
	})
}

func TestRestart_recoversFromSnapshotAndCompactedLog(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
			config.SnapshotThreshold = 20
			config.SnapshotInterval = 50 * time.Millisecond
			config.TrailingLogs = 5
		}})
		c.WaitReady()
		absent := c.Followers()[0]
		c.Stop(absent)
		node := c.Node(c.WaitForLeader())
		for i := range 120 {
			propose(t, node, clustertest.CreateOrganizationCommand(i))
		}
		clustertest.Eventually(t, "a snapshot is taken", func() bool {
			found, _ := filepath.Glob(filepath.Join(c.DataDir(c.WaitForLeader()), "snapshots", "*"))
			return len(found) > 0
		}, nil)
		c.Start(absent) // The node is too far behind to catch up from the log, so it receives a snapshot.
		c.WaitReady()
		if !hasOrganization(t, c.Node(absent), 119) {
			t.Error("the stopped node did not catch up")
		}
		c.WaitForEqualDigests()
		for _, i := range c.Running() { // Restart all nodes at once from their disks.
			c.Kill(i)
		}
		for i := range 3 {
			c.Start(i)
		}
		c.WaitReady()
		for i := range 3 {
			if !hasOrganization(t, c.Node(i), 0) || !hasOrganization(t, c.Node(i), 119) {
				t.Errorf("node %d lost writes over the restart", i)
			}
		}
		c.WaitForEqualDigests()
	})
}

func TestSnapshot_isTakenWhenReplayWouldBeSlow(t *testing.T) {
	c := clustertest.New(t, 1, clustertest.Options{Loopback: true, Configure: func(_ int, config *cluster.Config) {
		config.SnapshotCost = time.Microsecond
		config.SnapshotInterval = 20 * time.Millisecond
	}})
	c.WaitReady()
	propose(t, c.Node(0), clustertest.CreateOrganizationCommand(0))
	clustertest.Eventually(t, "a snapshot is taken", func() bool {
		// The pattern skips snapshots that are still being written.
		found, _ := filepath.Glob(filepath.Join(c.DataDir(0), "snapshots", "*-*[0-9]"))
		return len(found) > 0
	}, nil)
}

func TestMembership_supportsFullNodeLifecycle(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))

		joined := c.Add()
		voters := func(want int) {
			t.Helper()
			clustertest.Eventually(t, "the number of voters is as expected", func() bool {
				n := 0
				for _, member := range c.Node(0).Members() {
					if member.Voter {
						n++
					}
				}
				return n == want
			}, func() any { return c.Node(0).Members() })
		}
		voters(4)
		c.WaitReady()
		if !hasOrganization(t, c.Node(joined), 1) {
			t.Error("the new member does not hold the ledger")
		}

		// A node that lost its disk joins under a new server ID, and its old ID is removed.
		former := c.Node(joined).Status().ID
		c.Stop(joined)
		c.Wipe(joined)
		c.Start(joined)
		voters(4)
		c.WaitReady()
		for _, member := range c.Node(0).Members() {
			if member.ID == former {
				t.Errorf("the lost incarnation %s is still a member", former)
			}
		}

		if err := c.Node(0).Remove(t.Context(), c.Name(joined), "operator"); err != nil {
			t.Fatalf("remove: %v", err)
		}
		voters(3)
		if err := c.Node(0).Remove(t.Context(), "nobody", "operator"); err == nil {
			t.Error("removing an unknown node succeeded")
		}
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(2))
	})
}

// A follower may apply a committed entry and serve it to a reader before the leader has applied it. The leader must
// therefore apply the entry before returning a read index. The leader waits only if a command may still be pending.
func TestReadIndex_waitsForLeaderToApplyCommits(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.Options{})
		c.WaitReady()
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(1))

		short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if err := c.Node(0).ReadIndexFromEmptyState(short, func() bool { return true }); err == nil {
			t.Error("the leader returned a read index from a state that lacks committed entries")
		}
		checks := 0
		hasPending := func() bool {
			checks++
			return checks < 3
		}
		if err := c.Node(0).ReadIndexFromEmptyState(t.Context(), hasPending); err != nil || checks != 3 {
			t.Errorf("with no pending commands: %v after %d checks", err, checks)
		}
	})
}

// FetchMemberStatus distinguishes running nodes from stopped ones, and a removed node reports that it is not ready.
func TestFetchMemberStatus_reportsStoppedNodes(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, down := c.WaitForLeader(), c.Followers()[0]
		states := func() map[string]string {
			states := make(map[string]string)
			for _, member := range c.Node(leader).FetchMemberStatus(t.Context()) {
				states[member.Node] = member.State
				if member.State == directory.MemberUp && member.Version != release.Version() {
					t.Errorf("%s runs the release %q", member.Node, member.Version)
				}
			}
			return states
		}
		c.Stop(down)
		clustertest.Eventually(t, "the survey reports the stopped node as down", func() bool {
			found := states()
			return found[c.Name(down)] == directory.MemberDown && found[c.Name(leader)] == directory.MemberUp &&
				found[c.Name(3-leader-down)] == directory.MemberUp
		}, func() any { return states() })
		c.Start(down)
		c.WaitReady()
		removed := c.Followers()[0]
		if err := c.Node(leader).Remove(t.Context(), c.Name(removed), "operator"); err != nil {
			t.Fatalf("remove: %v", err)
		}
		clustertest.Eventually(t, "the removed node is not ready", func() bool {
			err := c.Node(removed).CheckReady()
			return err != nil &&
				(strings.Contains(err.Error(), "removed") || strings.Contains(err.Error(), "no confirmation from a leader"))
		}, func() any { return c.Node(removed).CheckReady() })
	})
}

// The leader transfers leadership before it removes itself.
func TestMembership_leaderCanBeRemoved(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader := c.WaitForLeader()
		if err := c.Node(leader).Remove(t.Context(), c.Name(leader), "operator"); err != nil {
			t.Fatalf("remove the leader: %v", err)
		}
		other := (leader + 1) % 3
		propose(t, c.Node(other), clustertest.CreateOrganizationCommand(1))
		if n := len(c.Node(other).Members()); n != 2 {
			t.Errorf("%d members are left, want 2", n)
		}
	})
}

// A node from another region is rejected, regardless of its seeds (invariant 8 in ARCHITECTURE.md).
func TestRegion_rejectsNodeOfAnotherRegion(t *testing.T) {
	eu := clustertest.New(t, 1, clustertest.Options{Loopback: true, Region: "eu"})
	eu.WaitReady()
	us := clustertest.New(t, 1, clustertest.Options{Loopback: true, Region: "us", Configure: func(_ int, config *cluster.Config) {
		config.BootstrapExpect = 0
		config.Seeds = []string{eu.Node(0).Status().Address}
		config.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	}})
	clustertest.Eventually(t, "the eu node refuses the us node", func() bool {
		return metricValue(t, eu.Node(0), "domicile_cluster_refused_peers_total") > 0
	}, nil)
	if n := len(us.Node(0).Members()); n != 0 {
		t.Errorf("the us node became a member: %d", n)
	}
	if n := len(eu.Node(0).Members()); n != 1 {
		t.Errorf("the eu cluster has %d members, want 1", n)
	}
}

func TestRegion_rejectsForeignDataDirectory(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		eu := clustertest.New(t, 1, clustertest.Options{Region: "eu"})
		us := clustertest.New(t, 1, clustertest.Options{Region: "us"})
		eu.WaitReady()
		eu.Stop(0)
		us.Stop(0)
		config := us.Config(0)
		config.DataDir = eu.DataDir(0)
		if _, err := cluster.Start(t.Context(), config); err == nil || !strings.Contains(err.Error(), `region "eu"`) {
			t.Errorf("start on another region's data: %v, want an error that names the region", err)
		}
	})
}

func TestBackup_containsNoPlaintext(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 1, clustertest.Options{})
		c.WaitReady()
		propose(t, c.Node(0), clustertest.CreateOrganizationCommand(0))
		propose(t, c.Node(0), clustertest.RenameOrganizationCommand(0, "canary-7f3a"))
		var backup bytes.Buffer
		if err := c.Node(0).WriteBackup(&backup, confirmedView(t, c.Node(0))); err != nil {
			t.Fatalf("backup: %v", err)
		}
		c.Stop(0)
		for what, content := range map[string][]byte{
			"backup": backup.Bytes(), "log": readFile(t, filepath.Join(c.DataDir(0), "raft.db")),
		} {
			if bytes.Contains(content, []byte("canary-7f3a")) {
				t.Errorf("the %s holds plain text", what)
			}
		}
	})
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatalf("read: %v", err)
	}
	return content
}
