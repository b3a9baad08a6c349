package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/cluster"
	"domicile/cluster/clustertest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// logRecorder keeps what an operator reads: every line from info on.
type logRecorder struct {
	mu    sync.Mutex
	lines []string // guarded by mu
}

// recordingHandler is one node's way into the book.
type recordingHandler struct {
	recorder *logRecorder
	node     string
}

func (j recordingHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo
}
func (j recordingHandler) WithAttrs([]slog.Attr) slog.Handler { return j }
func (j recordingHandler) WithGroup(string) slog.Handler      { return j }
func (j recordingHandler) Handle(_ context.Context, r slog.Record) error {
	line := j.node + ": " + r.Message
	r.Attrs(func(a slog.Attr) bool {
		line += " " + a.String()
		return true
	})
	j.recorder.mu.Lock()
	defer j.recorder.mu.Unlock()
	j.recorder.lines = append(j.recorder.lines, line)
	return nil
}

// find lists the lines that hold all these words.
func (b *logRecorder) find(substrings ...string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(b.lines), func(line string) bool {
		return slices.ContainsFunc(substrings, func(s string) bool { return !strings.Contains(line, s) })
	})
}

// configure makes nodes write into the book.
func (b *logRecorder) configure(_ int, config *cluster.Config) {
	config.Logger = slog.New(recordingHandler{b, config.Advertise})
}

func isolateFollower(c *clustertest.Cluster) (leader, hung, other int) {
	leader = c.Leader()
	followers := c.Followers()
	c.Network.Isolate(followers[0])
	return leader, followers[0], followers[1]
}

// wantNoExit fails the test when a node ended its process.
func wantNoExit(t *testing.T, c *clustertest.Cluster, node int) {
	t.Helper()
	select {
	case code := <-c.Exits(node):
		t.Errorf("node %d ended its process with %d", node, code)
	default:
	}
}

// Surroundings 3: leadership goes to a voter that answers, and one that hangs costs nothing.
func TestHandOver_skipsHungVoter(t *testing.T) {
	c := clustertest.New(t, 3, clustertest.Options{})
	c.WaitReady()
	leader, hung, other := isolateFollower(c)
	if err := c.Node(leader).HandOver(t.Context(), c.Name(hung)); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("hand over to a voter that hangs: %v, want unavailable", err)
	}
	if err := c.Node(leader).TransferLeadership(t.Context()); err != nil {
		t.Errorf("hand over to any voter: %v", err)
	}
	clustertest.Eventually(t, "the other one leads", func() bool { return c.Node(leader).Status().Leader == c.Name(other) }, nil)
	propose(t, c.Node(leader), clustertest.CreateOrganization(1))
	wantNoExit(t, c, leader)
}

// Surroundings 3: a voter that hangs just when it is to take over stops writes for a moment, and ends no process.
func TestHandOver_recoversIfSuccessorHangs(t *testing.T) {
	c := clustertest.New(t, 3, clustertest.Options{})
	c.WaitReady()
	leader, hung, _ := isolateFollower(c)
	start := time.Now()
	if err := c.Node(leader).HandOverUnchecked(c.Name(hung)); err == nil {
		t.Error("a voter that hangs took over")
	}
	propose(t, c.Node(leader), clustertest.CreateOrganization(1))
	if took := time.Since(start); took > 4*time.Second {
		t.Errorf("the next write passed after %s", took)
	}
	wantNoExit(t, c, leader)
}

// Surroundings 19: the operator says who is to lead.
func TestHandOver_transfersToNamedNode(t *testing.T) {
	c := clustertest.New(t, 3, clustertest.Options{})
	c.WaitReady()
	via := c.Leader()
	for _, to := range []int{(via + 1) % 3, (via + 2) % 3, via, via} {
		if err := c.Node(via).HandOver(t.Context(), c.Name(to)); err != nil {
			t.Fatalf("to %s: %v", c.Name(to), err)
		}
		if got := c.Node(via).Status().Leader; got != c.Name(to) {
			t.Errorf("%s leads, not %s", got, c.Name(to))
		}
	}
	if err := c.Node(via).HandOver(t.Context(), "nobody"); directory.KindOf(err) != directory.KindNotFound {
		t.Errorf("to nobody: %v, want not found", err)
	}
}

// Surroundings 5: nodes find each other when their addresses have changed, and the configuration follows.
func TestMembership_survivesAddressChanges(t *testing.T) {
	for name, test := range map[string]struct {
		nodes int
		move  []int
		seeds func(node int, old, now []string) []string // after the move
	}{
		"all at once":               {3, []int{0, 1, 2}, func(_ int, _, now []string) []string { return now }},
		"all, one with old seeds":   {3, []int{0, 1, 2}, func(node int, old, now []string) []string { return [][]string{old, now, now}[node] }},
		"one, with old seeds":       {3, []int{2}, func(_ int, old, _ []string) []string { return old }},
		"one, with seeds gone":      {3, []int{2}, func(int, []string, []string) []string { return []string{"127.0.0.1:9"} }},
		"all of five, and one seed": {5, []int{0, 1, 2, 3, 4}, func(_ int, _, now []string) []string { return now[:1] }},
	} {
		t.Run(name, func(t *testing.T) {
			var old []string
			var c *clustertest.Cluster
			c = clustertest.New(t, test.nodes, clustertest.Options{Configure: func(node int, config *cluster.Config) {
				if old != nil {
					config.Seeds = test.seeds(node, old, c.Addresses())
				}
			}})
			c.WaitReady()
			propose(t, c.Node(0), clustertest.CreateOrganization(1))
			for _, node := range test.move {
				c.Stop(node)
			}
			old = c.Addresses()
			for _, node := range test.move {
				c.ChangeAddress(node)
			}
			for _, node := range test.move {
				c.Start(node)
			}
			c.WaitReady()
			if !hasOrganization(t, c.Node(2), 1) {
				t.Error("a write was lost in the move")
			}
			want := c.Addresses()
			clustertest.Eventually(t, "every node has the new addresses in its configuration", func() bool {
				for _, i := range c.Running() {
					for _, m := range c.Node(i).Members() {
						if !slices.Contains(want, m.Address) {
							return false
						}
					}
				}
				return true
			}, func() any { return c.Node(0).Members() })
		})
	}
}

// Surroundings 8: a node that joins reads in the log of times when it was no member. Nobody may tell it that it was removed.
func TestMembership_joiningNodeIsNotReportedAsRemoved(t *testing.T) {
	var lines logRecorder
	c := clustertest.New(t, 1, clustertest.Options{Founders: 1, Configure: lines.configure})
	c.WaitReady()
	for i := range 200 {
		propose(t, c.Node(0), clustertest.CreateOrganization(i))
	}
	for range 3 {
		joiner := c.Add()
		for c.Node(joiner).Ready() != nil {
			if status := c.Node(joiner).Status(); status.Removed {
				t.Fatal("a node that joins says that it was removed")
			}
			time.Sleep(100 * time.Microsecond)
		}
	}
	if found := lines.find("removed from the region"); len(found) > 0 {
		t.Errorf("a node that joins was told to delete its data: %q", found)
	}
	// One that really was removed stays aside, also after a restart.
	clustertest.Eventually(t, "the last one has a vote", func() bool {
		return !slices.ContainsFunc(c.Node(3).Members(), func(m directory.Member) bool { return !m.Voter })
	}, nil)
	if err := c.Node(0).Remove(t.Context(), c.Name(3), "operator"); err != nil {
		t.Fatal(err)
	}
	clustertest.Eventually(t, "the removed node is not ready", func() bool { return c.Node(3).Ready() != nil }, nil)
	c.Stop(3)
	c.Start(3)
	for until := time.Now().Add(time.Second); time.Now().Before(until); time.Sleep(10 * time.Millisecond) {
		if members := c.Node(0).Members(); len(members) != 3 || c.Node(3).Ready() == nil {
			t.Fatalf("the removed node came back: %+v", members)
		}
	}
}

// Surroundings 15: a member that is gone gets one line, and one when it is back.
func TestLiveness_logsEachChangeOnce(t *testing.T) {
	var lines logRecorder
	c := clustertest.New(t, 3, clustertest.Options{Configure: lines.configure})
	c.WaitReady()
	leader, down := c.Leader(), c.Followers()[0]
	clustertest.Eventually(t, "the log says that the level is raised", func() bool {
		return len(lines.find("raised the region's level", fmt.Sprint("level=", command.MaxLevel))) > 0
	}, nil)
	before := len(lines.find())
	c.Kill(down)
	clustertest.Eventually(t, "the log says that a member is gone", func() bool { return len(lines.find("does not answer")) > 0 }, nil)
	time.Sleep(2 * time.Second) // in which nothing more may be said
	if logged := lines.find()[before:]; len(logged) != 1 || !strings.Contains(logged[0], "member="+c.Name(down)+" since=") {
		t.Errorf("%d lines about one dead member:\n%s", len(logged), strings.Join(logged, "\n"))
	}
	c.Start(down)
	clustertest.Eventually(t, "the log says that it is back", func() bool { return len(lines.find("answers again", "member="+c.Name(down))) == 1 }, nil)
	// serve puts the node's own name into every line, so a second "node" would hide it.
	if found := lines.find(" node="); len(found) > 0 {
		t.Errorf("lines with a second key node: %q", found)
	}
	wantNoExit(t, c, leader)
}

// Surroundings 2: names lead nowhere while the name servers are silent, and still the next leader is found at once.
func TestFailover_worksWhileDNSIsDown(t *testing.T) {
	var dnsDown atomic.Bool
	toHostName := func(address string) string { return strings.Replace(address, "127.0.0.1", "peer.test", 1) }
	c := clustertest.New(t, 3, clustertest.Options{Configure: func(_ int, config *cluster.Config) {
		config.Advertise = toHostName(config.Advertise)
		for i := range config.Seeds {
			config.Seeds[i] = toHostName(config.Seeds[i])
		}
		config.Resolve = func(ctx context.Context, _ string) ([]string, error) {
			if dnsDown.Load() {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return []string{"127.0.0.1"}, nil
		}
	}})
	c.WaitReady()
	leader, survivor := c.Leader(), c.Followers()[0]
	propose(t, c.Node(survivor), clustertest.CreateOrganization(1))
	dnsDown.Store(true)
	c.Kill(leader)
	start := time.Now()
	propose(t, c.Node(survivor), clustertest.CreateOrganization(2))
	if took := time.Since(start); took > 3*time.Second {
		t.Errorf("the first write passed %s after the leader's death; a silent name server alone takes 5 s", took)
	}
	c.Start(leader)
	c.WaitReady() // the others call it, for it can look nobody up
}
