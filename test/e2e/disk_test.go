package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"domicile/cluster"
	"domicile/test/region"
	"domicile/test/wait"
)

// If the leader's disk fails to sync a write, the leader must exit without acknowledging the write, and the other nodes
// must continue. After the failed node restarts, every node must have every acknowledged write.
func TestDisk_failedSyncStopsNode(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	f := newFixture(t, r)
	leader, _ := findRoles(t, r)
	if err := leader.InjectDiskErrors(); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var ids []string
	var writers sync.WaitGroup
	for i := range 8 {
		writers.Go(func() {
			client := region.NewClient()
			for n := range 20 {
				body := map[string]any{
					"schemas":  []string{"urn:ietf:params:scim:schemas:core:2.0:User"},
					"userName": fmt.Sprintf("disk-%d-%d@acme.example", i, n),
				}
				node := r.Nodes[(i+n)%3]
				status, raw, err := region.SendJSONRequest(t.Context(), client, http.MethodPost,
					f.org.SCIMBaseURL(node)+"/Users",
					f.org.Token, "application/scim+json", body)
				if err != nil || status != http.StatusCreated {
					continue // clients of the failing node may lose their connection
				}
				mu.Lock()
				ids = append(ids, regexp.MustCompile(`"id":"([^"]+)"`).FindStringSubmatch(string(raw))[1])
				mu.Unlock()
			}
		})
	}
	exit, err := leader.Wait(wait.Timeout)
	writers.Wait()
	if failed, ok := errors.AsType[*exec.ExitError](exit); err != nil || !ok || failed.ExitCode() != cluster.ExitStalled {
		t.Fatalf("the node exited with %v, %v; want exit status %d", exit, err, cluster.ExitStalled)
	}
	log, err := os.ReadFile(leader.LogFile())
	if err != nil || !strings.Contains(string(log), "a disk write failed") {
		t.Errorf("the log does not explain why the node exited (%v)", err)
	}
	if err := r.StartNodes(t.Context(), leader); err != nil {
		t.Fatal(err)
	}
	if len(ids) < 40 {
		t.Errorf("only %d of 160 writes were acknowledged", len(ids))
	}
	for _, node := range r.Nodes {
		for _, id := range ids {
			if status, _ := f.callSCIM(t, node, http.MethodGet, "/Users/"+id, nil); status != http.StatusOK {
				t.Errorf("%s returned status %d for user %s, whose creation was acknowledged", node.Name, status, id)
			}
		}
	}
	awaitDigest(t, r)
}

// The metrics for the Raft log's free list match bbolt's statistics.
func TestMetrics_reportRaftLogFreeList(t *testing.T) {
	t.Parallel()
	r := startRegion(t, func(o *region.Options) { o.Size = 1 })
	for _, name := range []string{
		"domicile_raft_boltdb_freelist_bytes", "domicile_raft_boltdb_free_page_bytes", "domicile_storage_log_free_page_bytes",
	} {
		positive := regexp.MustCompile(`(?m)^` + name + ` [1-9]`)
		wait.Until(t, name+" is above 0", func() bool {
			return positive.MatchString(fetchBody(t.Context(), t, r, r.Nodes[0].Ops+"/metrics"))
		})
	}
}

// If two of the three disks are permanently lost, the region can be restored from the third, keeping all the data on
// that disk. The restored node must accept writes, and the other nodes must be able to join with empty data
// directories.
func TestRestore_recoversRegionFromSurvivingDisk(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	ada := newIdPUser("ada", "Ada")
	f := newFixture(t, r, ada)
	var ids []string
	for i := range 30 {
		ids = append(ids, f.provisionUser(t, r.Nodes[i%3], newIdPUser(fmt.Sprintf("p%d", i), "P")))
	}
	ids = append(ids, f.provisionUser(t, r.Nodes[0], ada))
	browser, resp := f.signIn(t, r.Nodes[0], r.Nodes[1], ada)
	_ = resp.Body.Close()

	survivor := r.Nodes[1]
	restore := []string{
		"restore", "--config", filepath.Join(survivor.Dir(), "domicile.yaml"), "--from-data", survivor.DataDir(),
	}
	wantRestoreError := func(want string, args ...string) {
		t.Helper()
		if err := region.RunBinary(t.Context(), binary, append(restore, args...)...); err == nil ||
			!strings.Contains(err.Error(), want) {
			t.Errorf("restore returned %v, want %q", err, want)
		}
	}
	wantRestoreError("address already in use", "--yes")
	// Read the digest as late as possible, because background writes can change it at any time.
	addRSAApplication(t, r)
	seq, before := awaitStableDigest(t, r)
	if err := survivor.Kill(); err != nil {
		t.Fatal(err)
	}
	wantRestoreError("is still running with this region's data", "--yes")
	for _, node := range []*region.Node{r.Nodes[0], r.Nodes[2]} {
		if err := node.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(node.DataDir()); err != nil {
			t.Fatal(err)
		}
	}
	wantRestoreError("add --yes")
	wantRestoreError(fmt.Sprintf("up to change %d at ", seq))
	if err := region.RunBinary(t.Context(), binary, append(restore, "--yes")...); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(survivor.Start(), survivor.AwaitReady(t.Context())); err != nil {
		t.Fatal(err)
	}
	if gotSeq, after, err := survivor.FetchDigest(t.Context()); err != nil || after != before || gotSeq != seq {
		t.Errorf("digest %s at seq %d after the restore (%v), want %s at %d", after, gotSeq, err, before, seq)
	}
	ids = append(ids, f.provisionUser(t, survivor, newIdPUser("alone", "Alone")))
	if err := r.StartNodes(t.Context(), r.Nodes[0], r.Nodes[2]); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "all nodes are voters again", func() bool { return countVoters(t, r, survivor) == 3 })
	if err := survivor.Kill(); err != nil { // the other nodes must have all the data by now
		t.Fatal(err)
	}
	ids = append(ids, f.provisionUser(t, r.Nodes[0], newIdPUser("after", "After")))
	for _, id := range ids {
		if status, _ := f.callSCIM(t, r.Nodes[2], http.MethodGet, "/Users/"+id, nil); status != http.StatusOK {
			t.Errorf("%s returned status %d for user %s", r.Nodes[2].Name, status, id)
		}
	}
	if status, _ := f.getSession(t, browser, r.Nodes[2]); status != http.StatusOK {
		t.Errorf("got status %d for a session from before the restore", status)
	}
}
