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
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// logRecorder collects the log lines that an operator would see, which are those at info level and above.
type logRecorder struct {
	mu    sync.Mutex
	lines []string // guarded by mu
}

// recordingHandler is a slog.Handler that writes one node's log to a logRecorder.
type recordingHandler struct {
	recorder *logRecorder
	node     string
}

func (h recordingHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelInfo
}
func (h recordingHandler) WithAttrs([]slog.Attr) slog.Handler { return h }
func (h recordingHandler) WithGroup(string) slog.Handler      { return h }
func (h recordingHandler) Handle(_ context.Context, r slog.Record) error {
	line := h.node + ": " + r.Message
	r.Attrs(func(a slog.Attr) bool {
		line += " " + a.String()
		return true
	})
	h.recorder.mu.Lock()
	defer h.recorder.mu.Unlock()
	h.recorder.lines = append(h.recorder.lines, line)
	return nil
}

// find returns the lines that contain all of the given substrings.
func (r *logRecorder) find(substrings ...string) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(r.lines), func(line string) bool {
		return slices.ContainsFunc(substrings, func(s string) bool { return !strings.Contains(line, s) })
	})
}

// configure directs a node's log to the recorder.
func (r *logRecorder) configure(_ int, config *cluster.Config) {
	config.Logger = slog.New(recordingHandler{r, config.Advertise})
}

func isolateFollower(c *clustertest.Cluster) (leader, hung, other int) {
	leader = c.WaitForLeader()
	followers := c.Followers()
	c.Network.Isolate(followers[0])
	return leader, followers[0], followers[1]
}

// wantNoExit fails the test if the node has exited.
func wantNoExit(t *testing.T, c *clustertest.Cluster, node int) {
	t.Helper()
	select {
	case code := <-c.ExitCodes(node):
		t.Errorf("node %d exited with status %d", node, code)
	default:
	}
}

// Leadership is transferred to a voter that responds. A hung voter does not disrupt the transfer.
func TestHandOver_skipsHungVoter(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, hung, other := isolateFollower(c)
		if err := c.Node(leader).HandOver(t.Context(), c.Name(hung)); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("hand over to a voter that hangs: %v, want unavailable", err)
		}
		if err := c.Node(leader).TransferLeadership(t.Context()); err != nil {
			t.Errorf("hand over to any voter: %v", err)
		}
		clustertest.Eventually(t, "the healthy voter is the leader", func() bool {
			return c.Node(leader).Status().Leader == c.Name(other)
		}, nil)
		propose(t, c.Node(leader), clustertest.CreateOrganizationCommand(1))
		wantNoExit(t, c, leader)
	})
}

// If the successor hangs during a leadership transfer, writes are blocked briefly, but no node exits.
func TestHandOver_recoversIfSuccessorHangs(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		leader, hung, _ := isolateFollower(c)
		start := time.Now()
		if err := c.Node(leader).HandOverUnchecked(c.Name(hung)); err == nil {
			t.Error("a voter that hangs took over")
		}
		propose(t, c.Node(leader), clustertest.CreateOrganizationCommand(1))
		if took := time.Since(start); took > 4*time.Second {
			t.Errorf("the next write completed after %s", took)
		}
		wantNoExit(t, c, leader)
	})
}

// The operator can choose the next leader.
func TestHandOver_transfersToNamedNode(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		c := clustertest.New(t, 3, clustertest.Options{})
		c.WaitReady()
		via := c.WaitForLeader()
		for _, to := range []int{(via + 1) % 3, (via + 2) % 3, via, via} {
			if err := c.Node(via).HandOver(t.Context(), c.Name(to)); err != nil {
				t.Fatalf("to %s: %v", c.Name(to), err)
			}
			if got := c.Node(via).Status().Leader; got != c.Name(to) {
				t.Errorf("the leader is %s, want %s", got, c.Name(to))
			}
		}
		if err := c.Node(via).HandOver(t.Context(), "nobody"); directory.KindOf(err) != directory.KindNotFound {
			t.Errorf("transfer to an unknown node: %v, want not found", err)
		}
	})
}

// The leader logs one line when a node becomes unreachable, and one when it is reachable again.
func TestLiveness_logsEachChangeOnce(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
		var lines logRecorder
		c := clustertest.New(t, 3, clustertest.Options{Configure: lines.configure})
		c.WaitReady()
		leader, down := c.WaitForLeader(), c.Followers()[0]
		clustertest.Eventually(t, "the level raise is logged", func() bool {
			return len(lines.find("proposed raising the region's feature level", fmt.Sprint("level=", levels.Max))) > 0
		}, nil)
		before := len(lines.find())
		c.Kill(down)
		clustertest.Eventually(t, "the node is logged as unreachable", func() bool {
			return len(lines.find("a node is unreachable")) > 0
		}, nil)
		time.Sleep(2 * time.Second) // Nothing else may be logged during this time.
		if logged := lines.find()[before:]; len(logged) != 1 || !strings.Contains(logged[0], "member="+c.Name(down)+" since=") {
			t.Errorf("%d lines about one dead member:\n%s", len(logged), strings.Join(logged, "\n"))
		}
		c.Start(down)
		clustertest.Eventually(t, "the node is logged as reachable again", func() bool {
			return len(lines.find("a node is reachable again", "member="+c.Name(down))) == 1
		}, nil)
		// The serve command logs the local node's name under the key "node" on every line. A second "node" key would hide
		// that name.
		if found := lines.find(" node="); len(found) > 0 {
			t.Errorf("log lines with a duplicate node key: %q", found)
		}
		wantNoExit(t, c, leader)
	})
}

// A new leader is found quickly even if DNS lookups hang.
func TestFailover_worksWhileDNSIsDown(t *testing.T) {
	clustertest.OnFakeClock(t, func(t *testing.T) {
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
		leader, survivor := c.WaitForLeader(), c.Followers()[0]
		propose(t, c.Node(survivor), clustertest.CreateOrganizationCommand(1))
		dnsDown.Store(true)
		c.Kill(leader)
		start := time.Now()
		propose(t, c.Node(survivor), clustertest.CreateOrganizationCommand(2))
		if took := time.Since(start); took > 3*time.Second {
			t.Errorf("the first write completed %s after the leader was killed; a DNS timeout alone takes 5 s", took)
		}
		c.Start(leader)
		c.WaitReady() // The restarted node cannot resolve names, so the other nodes have to connect to it.
	})
}
