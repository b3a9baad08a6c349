package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/test/region"
	"domicile/test/wait"
)

// A write sent to any node is immediately visible on every node. It survives both a leader failure and a restart of all
// nodes.
func TestWrites_surviveLeaderFailureAndRestart(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	f := newFixture(t, r)
	var ids []string
	write := func(node *region.Node) {
		ids = append(ids, f.provisionUser(t, node, newIdPUser(fmt.Sprintf("p%d", len(ids)), "P")))
		f.expectNoElection(t, node)
		for _, reader := range r.Nodes {
			if reader.PID() == 0 {
				continue
			}
			if status, _ := f.callSCIM(t, reader, http.MethodGet, "/Users/"+ids[len(ids)-1], nil); status != http.StatusOK {
				t.Errorf("%s returned status %d for a write that %s acknowledged", reader.Name, status, node.Name)
			}
		}
	}
	for i := range 30 {
		write(r.Nodes[i%3])
	}
	leader, _ := findRoles(t, r)
	if err := leader.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, node := range r.Nodes {
		if node != leader {
			write(node) // the node holds the request until the election is over
		}
	}
	if err := r.StartNodes(t.Context(), leader); err != nil {
		t.Fatal(err)
	}
	write(leader)
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	if err := r.StartNodes(t.Context(), r.Nodes...); err != nil {
		t.Fatal(err)
	}
	f.expectNoElection(t, r.Nodes[0])
	for _, id := range ids {
		for _, node := range r.Nodes {
			if status, _ := f.callSCIM(t, node, http.MethodGet, "/Users/"+id, nil); status != http.StatusOK {
				t.Errorf("%s returned status %d for user %s after the restart", node.Name, status, id)
			}
		}
	}
}

// During a rolling restart with SIGTERM, no request fails as long as clients use only ready nodes.
func TestSIGTERM_causesNoFailedRequests(t *testing.T) {
	r := startRegion(t, nil)
	f := newFixture(t, r)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var clients sync.WaitGroup
	for i := range 6 {
		clients.Go(func() { createUsersUntilDone(ctx, t, f, i) })
	}
	for _, node := range r.Nodes {
		if err := node.Stop(); err != nil {
			t.Errorf("%s did not shut down cleanly: %v", node.Name, err)
		}
		if err := r.StartNodes(ctx, node); err != nil {
			t.Fatal(err)
		}
	}
	cancel()
	clients.Wait()
}

// createUsersUntilDone creates users one at a time until ctx is canceled. Like a load balancer, it uses only nodes that
// are ready.
func createUsersUntilDone(ctx context.Context, t *testing.T, f *fixture, i int) {
	client := region.NewClient()
	for n := 0; ctx.Err() == nil; n++ {
		node := f.Nodes[(i+n)%len(f.Nodes)]
		if !node.IsReady(ctx) {
			continue
		}
		body := map[string]any{
			"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
			"userName": fmt.Sprintf("steady-%d-%d@acme.example", i, n),
		}
		status, raw, err := region.SendJSONRequest(context.WithoutCancel(ctx), client, http.MethodPost,
			f.org.SCIMBaseURL(node)+"/Users",
			f.org.Token, "application/scim+json", body)
		if err != nil || status != http.StatusCreated {
			t.Errorf("create at %s: status %d, error %v, body %.200s", node.Name, status, err, raw)
			return
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// A node with another cluster's data directory or certificate cannot join, and logs the reason.
func TestForeignNodes_areRejected(t *testing.T) {
	t.Parallel()
	us := startRegion(t, nil)
	eu := startRegion(t, func(o *region.Options) { o.ID = "eu" })
	f := newFixture(t, us, newIdPUser("ada", "Ada"))
	f.provisionUser(t, us.Nodes[0], f.idpUsers[0])

	t.Run("data directory", func(t *testing.T) {
		stray, err := region.Prepare(t.Context(), region.Options{Binary: binary, Dir: t.TempDir(), ID: "eu", Size: 1,
			Configure: func(_ int, c *config.Config) { c.DataDir = us.Nodes[0].DataDir() }})
		if err != nil {
			t.Fatal(err)
		}
		if err := us.Nodes[0].Kill(); err != nil {
			t.Fatal(err)
		}
		requireStartFailure(t, stray.Nodes[0], "region")
		if err := us.StartNodes(t.Context(), us.Nodes[0]); err != nil {
			t.Fatal(err)
		}
	})
	t.Run("certificate", func(t *testing.T) {
		stray, err := region.Prepare(t.Context(), region.Options{Binary: binary, Dir: t.TempDir(), ID: "us", Size: 1,
			Configure: func(_ int, c *config.Config) {
				c.Peer.BootstrapExpect = 0
				// Try both a different region and a different cluster in the same region.
				c.Peer.Seeds = []string{eu.Nodes[0].Peer, us.Nodes[0].Peer}
			}})
		if err != nil {
			t.Fatal(err)
		}
		node := stray.Nodes[0]
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = stray.Close() })
		wait.Until(t, "the log names the other cluster", func() bool {
			raw, err := os.ReadFile(node.LogFile())
			return err == nil && strings.Contains(string(raw), "cluster")
		})
		if node.IsReady(t.Context()) {
			t.Error("a node of another cluster became ready")
		}
		if found := findFilesContaining(t, node.Dir(), "acme"); len(found) > 0 {
			t.Errorf("the region's data reached a foreign node: %v", found)
		}
	})
}

func requireStartFailure(t *testing.T, node *region.Node, want string) {
	t.Helper()
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	if exit, err := node.Wait(wait.Timeout); err != nil || exit == nil {
		t.Fatalf("the node exited with %v, %v; want a failure", exit, err)
	}
	raw, err := os.ReadFile(node.LogFile())
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(raw), want) {
		t.Errorf("the log does not contain %q: %s", want, raw)
	}
}

// findFilesContaining returns the paths of the files under dir that contain text.
func findFilesContaining(t *testing.T, dir, text string) []string {
	t.Helper()
	var found []string
	err := filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		raw, err := os.ReadFile(path)
		if strings.Contains(string(raw), text) {
			found = append(found, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}
