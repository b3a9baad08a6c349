package e2e

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/cmd/domicile/node/config"
	"domicile/fsm/directory"
	"domicile/test/region"
	"domicile/test/wait"
)

// runCLI runs a client command against a node with the operator token.
func runCLI(t *testing.T, r *region.Region, node *region.Node, args ...string) error {
	t.Helper()
	return region.RunBinary(t.Context(), binary, append(args, "--url", node.URL, "--token-file", r.OperatorTokenFile())...)
}

// awaitDigest waits until all nodes agree on a seq and a digest, and returns them.
func awaitDigest(t *testing.T, r *region.Region) (seq uint64, digest string) {
	t.Helper()
	var bodies []string
	var resp struct {
		Seq    uint64 `json:"seq"`
		Digest string `json:"digest"`
	}
	wait.Until(t, "all nodes have the same digest", func() bool {
		bodies = nil
		for _, node := range r.Nodes {
			bodies = append(bodies, fetchBody(t.Context(), t, r, node.Ops+"/digest"))
		}
		return bodies[0] == bodies[1] && bodies[1] == bodies[2]
	})
	if err := json.Unmarshal([]byte(bodies[0]), &resp); err != nil {
		t.Fatal(err)
	}
	return resp.Seq, resp.Digest
}

// addRSAApplication registers an application that uses RS256, and waits until the region publishes the key. That key is
// the last one that a new region writes, which can take seconds on a busy machine.
func addRSAApplication(t *testing.T, r *region.Region) {
	t.Helper()
	if err := r.CallAdmin(t.Context(), r.Nodes[0], http.MethodPost, "/applications", map[string]any{
		"name": "Billing", "redirect_uris": []string{r.Nodes[0].URL + "/unused"}, "id_token_signed_response_alg": "RS256",
	}, nil); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the region has all signing keys", func() bool {
		return strings.Contains(fetchBody(t.Context(), t, r, r.Nodes[0].URL+"/oidc/jwks"), `"RS256"`)
	})
}

// awaitStableDigest is like awaitDigest, but also waits until the region has written nothing for two seconds.
// Background writes include signing keys, identity provider metadata, and session activity.
func awaitStableDigest(t *testing.T, r *region.Region) (seq uint64, text string) {
	t.Helper()
	since := time.Now()
	wait.Until(t, "the region is idle", func() bool {
		now, changed := awaitDigest(t, r)
		if now != seq || changed != text {
			seq, text, since = now, changed, time.Now()
		}
		return time.Since(since) > 2*time.Second
	})
	return seq, text
}

func listMembers(t *testing.T, r *region.Region, node *region.Node) []directory.Member {
	t.Helper()
	var resp struct {
		Members []directory.Member `json:"members"`
	}
	if err := r.CallAdmin(t.Context(), node, http.MethodGet, "/members", nil, &resp); err != nil {
		t.Fatal(err)
	}
	return resp.Members
}

func countVoters(t *testing.T, r *region.Region, node *region.Node) int {
	t.Helper()
	n := 0
	for _, member := range listMembers(t, r, node) {
		if member.Voter {
			n++
		}
	}
	return n
}

// A region takes a backup as soon as it starts and then once an hour, regardless of which node is the leader.
func TestBackup_runsOnSchedule(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	r := startRegion(t, func(o *region.Options) {
		o.Configure = func(_ int, c *config.Config) { c.Backup.To = dir }
	})
	backups := func() []string {
		found, err := filepath.Glob(filepath.Join(dir, "us-*.backup"))
		if err != nil {
			t.Fatal(err)
		}
		return found
	}
	wait.Until(t, "the first backup exists", func() bool { return len(backups()) == 1 })
	if err := region.RunBinary(t.Context(), binary, "backup", "verify", backups()[0], "--keyring",
		r.PKIFile("keyring.json")); err != nil {
		t.Error(err)
	}
	hasVerified := func(node *region.Node) bool {
		return regexp.MustCompile(`(?m)^domicile_backup_proven_timestamp_seconds\S* 1\.\d+e\+09$`).MatchString(
			fetchBody(t.Context(), t, r, node.Ops+"/metrics"))
	}
	leaderHasVerified := func() bool {
		leader, _ := findRoles(t, r)
		return hasVerified(leader)
	}
	wait.Until(t, "the leader has verified the backup", leaderHasVerified)
	leader, _ := findRoles(t, r)
	transferLeadership(t, r, leader)
	wait.Until(t, "the new leader has verified the backup", leaderHasVerified)
	if found := backups(); len(found) != 1 {
		t.Errorf("got backups %q within one hour, want exactly one", found)
	}
}

// If all machines of a region are lost, one node can be restored from a backup, and the others can join it with empty
// data directories. Users, tokens and sessions must all be preserved.
func TestBackup_restoresLostRegion(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	ada := newIdPUser("ada-canary", "Ada Canary-Name")
	f := newFixture(t, r, ada)
	var ids []string
	for i := range 30 {
		ids = append(ids, f.provisionUser(t, r.Nodes[i%3], newIdPUser(fmt.Sprintf("p%d", i), "P")))
	}
	ids = append(ids, f.provisionUser(t, r.Nodes[0], ada))
	browser, resp := f.signIn(t, r.Nodes[0], r.Nodes[1], ada)
	_ = resp.Body.Close()

	addRSAApplication(t, r)
	seq, before := awaitStableDigest(t, r)
	file := filepath.Join(t.TempDir(), "us.backup")
	if err := runCLI(t, r, r.Nodes[2], "backup", "create", "--out", file, "--keyring", r.PKIFile("keyring.json")); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for _, canary := range []string{"canary", "Canary", "acme", f.org.Token, clientSecret} {
		if strings.Contains(string(raw), canary) {
			t.Errorf("the backup contains %q", canary)
		}
	}

	restore := []string{"restore", "--config", filepath.Join(r.Nodes[0].Dir(), "domicile.yaml"), "--backup", file}
	wantRestoreError := func(want string) {
		t.Helper()
		if err := region.RunBinary(t.Context(), binary, restore...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("restore returned %v, want %q", err, want)
		}
	}
	wantRestoreError("is not empty")
	destroy := func(node *region.Node) {
		t.Helper()
		if err := node.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(node.DataDir()); err != nil {
			t.Fatal(err)
		}
	}
	destroy(r.Nodes[0])
	wantRestoreError("is still running with this region's data")
	destroy(r.Nodes[1])
	destroy(r.Nodes[2])
	// The other two nodes start first, with no data. They must wait for the restored node, even though both are
	// configured to bootstrap a three-node region.
	for _, node := range r.Nodes[1:] {
		if err := node.Start(); err != nil {
			t.Fatal(err)
		}
	}
	if err := region.RunBinary(t.Context(), binary, restore...); err != nil {
		t.Fatal(err)
	}
	wantRestoreError("is not empty")
	if err := r.StartNodes(t.Context(), r.Nodes[0]); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "all nodes are voters again", func() bool { return countVoters(t, r, r.Nodes[0]) == 3 })

	if gotSeq, after := awaitDigest(t, r); after != before || gotSeq != seq {
		t.Errorf("digest %s at seq %d after the restore, want %s at %d", after, gotSeq, before, seq)
	}
	for _, node := range r.Nodes {
		for _, id := range ids {
			if status, _ := f.callSCIM(t, node, http.MethodGet, "/Users/"+id, nil); status != http.StatusOK {
				t.Errorf("%s returned status %d for user %s", node.Name, status, id)
			}
		}
		if status, _ := f.getSession(t, browser, node); status != http.StatusOK {
			t.Errorf("%s returned status %d for a session from before the restore", node.Name, status)
		}
	}
	// The restored region tolerates the loss of any one node, even the node that was restored from the backup.
	if err := r.Nodes[0].Kill(); err != nil {
		t.Fatal(err)
	}
	f.provisionUser(t, r.Nodes[1], newIdPUser("after", "After"))
	f.setUserActive(t, r.Nodes[2], ids[len(ids)-1], false)
	if status, _ := f.getSession(t, browser, r.Nodes[1]); status != http.StatusUnauthorized {
		t.Errorf("got status %d for the session of a deactivated user", status)
	}
}

// An operator can use any node to list the members, transfer leadership and remove a node. The removed node can rejoin
// with an empty data directory.
func TestNodes_canLeaveAndRejoinCluster(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	f := newFixture(t, r)
	for _, node := range r.Nodes {
		transferLeadership(t, r, node)
		f.provisionUser(t, node, newIdPUser("while-"+node.Name, "W"))
	}
	removed := r.Nodes[0]
	if err := runCLI(t, r, r.Nodes[2], "member", "remove", removed.Name, "--yes"); err != nil {
		t.Fatal(err)
	}
	if n := len(listMembers(t, r, r.Nodes[1])); n != 2 {
		t.Errorf("%d members are left", n)
	}
	wait.Until(t, "the removed node is not ready", func() bool { return !removed.IsReady(t.Context()) })
	if err := r.Nodes[1].Kill(); err != nil {
		t.Fatal(err)
	}
	if err := runCLI(t, r, r.Nodes[2], "member", "remove", r.Nodes[2].Name, "--yes"); err == nil {
		t.Error("the last healthy voter of two was removed")
	}
	if err := r.Nodes[1].Start(); err != nil {
		t.Fatal(err)
	}
	if err := removed.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := os.RemoveAll(removed.DataDir()); err != nil {
		t.Fatal(err)
	}
	// A write waits only five seconds for a leader, which may not be enough to start a node and hold an election.
	wait.Until(t, "the two voters have a leader", func() bool { return r.Nodes[1].IsReady(t.Context()) && r.Nodes[2].IsReady(t.Context()) })
	if err := runCLI(t, r, r.Nodes[2], "member", "allow", removed.Name); err != nil {
		t.Fatal(err)
	}
	if err := r.StartNodes(t.Context(), removed); err != nil {
		t.Fatal(err)
	}
	wait.Until(t, "the node is a voter again", func() bool { return countVoters(t, r, r.Nodes[1]) == 3 })
	if status, _ := f.callSCIM(t, removed, http.MethodGet, "/Users", nil); status != http.StatusOK {
		t.Errorf("%s returned status %d", removed.Name, status)
	}
}

// The API streams a backup with a descriptive file name. The CLI can verify that backup while the region is down.
func TestBackup_canBeVerifiedOffline(t *testing.T) {
	t.Parallel()
	r := startRegion(t, nil)
	newFixture(t, r)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.Nodes[1].URL+"/api/v1/backup", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+r.Operator)
	resp, err := r.Client.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK ||
		!strings.HasPrefix(resp.Header.Get("Content-Disposition"), `attachment; filename="us-`) {
		t.Fatalf("status %d, error %v, headers %v", resp.StatusCode, err, resp.Header)
	}
	if err := r.Close(); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "us.backup")
	verify := func(content []byte) error {
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}
		return region.RunBinary(t.Context(), binary, "backup", "verify", file, "--keyring", r.PKIFile("keyring.json"))
	}
	if err := verify(raw); err != nil {
		t.Error(err)
	}
	if err := verify(raw[:len(raw)-10]); err == nil {
		t.Error("a truncated backup passed verification")
	}
}
