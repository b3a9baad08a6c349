package e2e

import (
	"errors"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
	"domicile/test/wait"
)

// growFromFirstNode makes the first node found the region alone, as the only seed of all nodes.
func growFromFirstNode(o *region.Options) {
	var first string
	o.Configure = func(n int, c *config.Config) {
		if c.Peer.BootstrapExpect = 0; n == 0 {
			first, c.Peer.BootstrapExpect = c.Peer.Advertise, 1
		}
		c.Peer.Seeds = []string{first}
	}
}

// undoJoin gives a stopped node the state of one that was killed after it had received the first entry.
func undoJoin(t *testing.T, node *region.Node) {
	t.Helper()
	path := func(name string) string { return filepath.Join(node.DataDir(), name) }
	store, err := raftboltdb.NewBoltStore(path("raft.db"))
	mustSucceed(t, err)
	mustSucceed(t, errors.Join(store.SetUint64([]byte("DomicileJoining"), 1), store.DeleteRange(2, math.MaxUint64), store.Close(),
		os.RemoveAll(path("snapshots")), os.RemoveAll(path("committed"))))
}

func TestJoin_halfJoinedNodeRestartsItselfWithTheRestoredData(t *testing.T) {
	t.Parallel()
	r := startRegion(t, growFromFirstNode)
	f, forgotten := newFixture(t, r), r.Nodes[2]
	kept := f.provisionUser(t, forgotten, newIdPUser("ada", "Ada"))
	backup := filepath.Join(t.TempDir(), "us.backup")
	mustSucceed(t, runCLI(t, r, r.Nodes[0], "backup", "create", "--out", backup))
	lost := f.provisionUser(t, forgotten, newIdPUser("bob", "Bob"))
	mustSucceed(t, errors.Join(r.Close(), os.RemoveAll(r.Nodes[0].DataDir()), os.RemoveAll(r.Nodes[1].DataDir())))
	undoJoin(t, forgotten)

	mustSucceed(t, region.RunBinary(t.Context(), binary, "restore", "--config", r.Nodes[0].ConfigFile(), "--backup", backup))
	mustSucceed(t, r.StartNodes(t.Context(), r.Nodes...))
	wait.Until(t, "all nodes are voters", func() bool { return countVoters(t, r, forgotten) == 3 })
	for id, want := range map[string]int{kept: http.StatusOK, lost: http.StatusNotFound} {
		if status, _ := f.callSCIM(t, forgotten, http.MethodGet, "/Users/"+id, nil); status != want {
			t.Errorf("user %s has status %d, want %d", id, status, want)
		}
	}
	if aside, _ := filepath.Glob(filepath.Join(forgotten.DataDir(), "abandoned-*", "raft.db")); len(aside) != 1 {
		t.Errorf("the node moved %v aside", aside)
	}
	out, err := exec.CommandContext(t.Context(), binary, "serve", "--check", "--config", forgotten.ConfigFile()).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "erasures and moves do not reach") {
		t.Errorf("serve --check printed %q, %v", out, err)
	}
}

func TestJoin_firstNodeRejoinsAfterLosingItsDisk(t *testing.T) {
	t.Parallel()
	r := startRegion(t, growFromFirstNode)
	f, first := newFixture(t, r), r.Nodes[0]
	ada := f.provisionUser(t, first, newIdPUser("ada", "Ada"))
	backup := filepath.Join(t.TempDir(), "us.backup")
	mustSucceed(t, runCLI(t, r, first, "backup", "create", "--out", backup))
	wait.Until(t, "all nodes are voters", func() bool { return countVoters(t, r, r.Nodes[1]) == 3 && countVoters(t, r, r.Nodes[2]) == 3 })
	mustSucceed(t, errors.Join(first.Kill(), os.RemoveAll(first.DataDir())))

	err := region.RunBinary(t.Context(), binary, "restore", "--config", first.ConfigFile(), "--backup", backup)
	if err == nil || !strings.Contains(err.Error(), "is calling this node") {
		t.Fatalf("the restore beside the running region returned %v", err)
	}
	mustSucceed(t, r.StartNodes(t.Context(), first))
	if status, _ := f.callSCIM(t, first, http.MethodGet, "/Users/"+ada, nil); status != http.StatusOK {
		t.Errorf("the user has status %d", status)
	}
}
