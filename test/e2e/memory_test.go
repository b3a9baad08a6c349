//go:build cgroup

package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"domicile/test/region"
)

func TestMemory_regionStaysUpWhileProviderAddsTwiceWhatFits(t *testing.T) {
	const limit = 256 << 20 // This is about the least that scaling.md allows.
	groups := newLimitedCgroups(t, 3, limit)
	r := startRegion(t, func(o *region.Options) {
		o.Launcher = func(n int) []string {
			return []string{"sh", "-c", `echo $$ >"$0"/cgroup.procs && unset GOMEMLIMIT GOGC && exec "$@"`, groups[n]}
		}
	})
	ada, bob := newIdPUser("ada", "Ada Byron"), newIdPUser("bob", "Bob Kahn")
	f := newFixture(t, r, ada, bob)
	leaver := f.provisionUser(t, r.Nodes[0], ada)
	f.provisionUser(t, r.Nodes[0], bob)

	const users = 2 * limit / region.LargeUserBytes
	created, refused := 0, 0
	for n := range users {
		switch resp, body := f.postUser(t, r.Nodes[n%3], region.LargeUser(n)); {
		case resp.StatusCode == http.StatusCreated:
			created++
		case resp.StatusCode != http.StatusServiceUnavailable || resp.Header.Get("Retry-After") == "":
			t.Fatalf("user %d: status %d: %s", n, resp.StatusCode, body)
		case strings.Contains(body, "low on memory"):
			if refused++; refused == 100 {
				f.setUserActive(t, r.Nodes[1], leaver, false)
				if _, resp := f.signIn(t, r.Nodes[0], r.Nodes[2], ada); resp.StatusCode != http.StatusForbidden {
					t.Errorf("the leaver's sign-in ended with status %d", resp.StatusCode)
				}
			}
		}
	}
	t.Logf("%d of %d users were created, and %d were refused", created, users, refused)
	if created < users/10 || refused < users/2 {
		t.Fatal("want at least a tenth created, and half refused")
	}
	if _, resp := f.signIn(t, r.Nodes[0], r.Nodes[2], bob); resp.StatusCode != http.StatusOK {
		t.Errorf("another sign-in ended with status %d", resp.StatusCode)
	}
	if status, body := f.callSCIM(t, r.Nodes[2], http.MethodDelete, "/Users/"+leaver, nil); status != http.StatusNoContent {
		t.Errorf("the deletion ended with status %d: %v", status, body)
	}
	status, backup, err := region.SendJSONRequest(t.Context(), r.Client, http.MethodGet, r.Nodes[0].URL+"/api/v1/backup", r.Operator, "", nil)
	if err != nil || status != http.StatusOK || len(backup) == 0 {
		t.Errorf("the backup ended with status %d: %v", status, err)
	}
	mustSucceed(t, r.AwaitReady(t.Context())) // Nothing restarts a node that was killed.

	mustSucceed(t, errors.Join(r.Nodes[2].Kill(), r.Nodes[2].Start(), r.AwaitReady(t.Context())))
	if _, resp := f.signIn(t, r.Nodes[2], r.Nodes[2], bob); resp.StatusCode != http.StatusOK {
		t.Errorf("after a full node was restarted, a sign-in ended with status %d", resp.StatusCode)
	}
}

func (f *fixture) postUser(t *testing.T, node *region.Node, user any) (*http.Response, string) {
	t.Helper()
	document, err := json.Marshal(user)
	mustSucceed(t, err)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, f.org.SCIMBaseURL(node)+"/Users", bytes.NewReader(document))
	mustSucceed(t, err)
	request.Header.Set("Authorization", "Bearer "+f.org.Token)
	request.Header.Set("Content-Type", "application/scim+json")
	resp, err := f.Client.Do(request)
	mustSucceed(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	mustSucceed(t, err)
	return resp, string(body)
}

// newLimitedCgroups returns the directories of new children of the test's own cgroup, each with the given memory limit.
func newLimitedCgroups(t *testing.T, count, limit int) (dirs []string) {
	require := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("cannot limit memory in a child of the test's own cgroup; see make memory-check in test/README.md: %v", err)
		}
	}
	write := func(dir, file, value string) error { return os.WriteFile(filepath.Join(dir, file), []byte(value), 0) }
	own, isV1, err := findOwnCgroup()
	require(err)
	newChild := func(name string) string {
		dir := filepath.Join(own, fmt.Sprintf("domicile-%d-%s", os.Getpid(), name))
		require(os.Mkdir(dir, 0o755))
		t.Cleanup(func() { mustSucceed(t, os.Remove(dir)) })
		return dir
	}
	limitFile := "memory.limit_in_bytes"
	if !isV1 { // In v2, a cgroup whose children have limits cannot have processes of its own.
		limitFile = "memory.max"
		require(write(newChild("test"), "cgroup.procs", "0"))
		t.Cleanup(func() { mustSucceed(t, write(own, "cgroup.procs", "0")) })
		require(write(own, "cgroup.subtree_control", "+memory"))
		t.Cleanup(func() { mustSucceed(t, write(own, "cgroup.subtree_control", "-memory")) })
	}
	for n := range count {
		dirs = append(dirs, newChild(strconv.Itoa(n)))
		require(write(dirs[n], limitFile, strconv.Itoa(limit)))
	}
	return dirs
}

func findOwnCgroup() (dir string, isV1 bool, err error) {
	groups, err := os.ReadFile("/proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		if _, path, ok := strings.Cut(strings.TrimSpace(line), ":memory:"); ok {
			return "/sys/fs/cgroup/memory" + path, true, nil
		}
		if path, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			dir = "/sys/fs/cgroup" + path
		}
	}
	if dir == "" {
		return "", false, errors.Join(errors.New("the process has no memory cgroup"), err)
	}
	return dir, false, nil
}
