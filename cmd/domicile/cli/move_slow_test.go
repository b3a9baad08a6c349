//go:build slow

package cli

import (
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/admin/admintest"
	"domicile/cluster/backup"
	"domicile/cmd/domicile/node/services"
	"domicile/internal/api"
)

// A move can resume after an interruption at any step. Moving within a region preserves all data.
func TestOrgMove_resumesAndPreservesData(t *testing.T) {
	t.Parallel()
	one, _ := newShellWithOrganization(t)
	two := newOtherCluster(t, 0)
	one.assertError(2, "specify the destination", "org", "move", "acme")
	one.assertError(1, "Ask an owner to give consent", "org", "move", "acme", "--to-url", two.url, "--to-token-file",
		two.tokenFile)
	id := one.consentToMove("us")
	before := one.exportFiles("index", "audit", "move", "roles") // omit the files that depend on the region
	var left atomic.Int32                                        // number of requests until the next injected failure
	failNth := func(w http.ResponseWriter, _ *http.Request) bool {
		fails := left.Add(-1) == 0
		if fails {
			w.WriteHeader(http.StatusBadGateway)
		}
		return fails
	}
	from, to := one.startProxy(failNth), two.startProxy(failNth)
	for nth := int32(1); ; nth++ {
		left.Store(nth)
		err := one.runAgainstURL(t.Context(), from, "org", "move", "acme", "--to-url", to, "--to-token-file", two.tokenFile)
		if err == nil {
			break
		}
		if !strings.Contains(err.Error(), "502") {
			t.Fatal(err)
		}
	}
	assertExportsEqual(t, two.exportFiles(), before, `"cursor": .*`)
	one.run("org", "move", "acme", "--to-url", two.url, "--to-token-file", two.tokenFile)
	one.assertError(1, "has moved to", "user", "invite", "acme", "late@acme.example")
	one.assertResponse(http.StatusServiceUnavailable, "another cluster", http.MethodPost, "/scim/v2/"+id+"/Users", "not read")
}

// The test first deletes everything that an owner can delete, and later the whole organization. After each deletion,
// the documented commands must restore the data.
func TestOrgRestore_restoresAllDeletedData(t *testing.T) {
	t.Parallel()
	location := t.TempDir()
	s, _ := newShellWithOrganization(t, func(p *services.Parts) {
		p.Backups = &backup.Store{
			Location: backup.Directory{Path: location, AllowLocalDisk: true}, Identity: admintest.Identity,
			Open: func(r io.Reader) (io.Reader, error) { return r, nil },
		}
	})
	s.run("team", "create", "acme", "--name", "Support")
	s.run("team", "add", "acme", "Support", "ivy@acme.example")
	s.run("team", "add", "acme", "Support", "p2@acme.example")
	var domain api.Domain
	s.runJSON(&domain, "domain", "claim", "acme", "hopper.example")
	s.dns.SetTXT(domain.Record.Name, domain.Record.Value)
	s.run("domain", "verify", "acme", "hopper.example")
	const name = "us-20261222T200000Z.backup"
	s.run("backup", "create", "--out", filepath.Join(location, name))
	before := s.exportFiles("index", "audit", "sync-log", "losses")

	restore := []string{"org", "restore", "acme", "--from", name, "--yes"}
	for _, line := range []string{
		"token revoke acme", "key revoke --of acme", "webhook delete --of acme", "connection delete acme",
	} {
		remove := strings.Fields(line)
		var all []struct{ ID string }
		s.runJSON(&all, slices.Concat(remove[:1], []string{"list"}, remove[2:])...)
		for _, item := range all {
			s.run(append(remove, item.ID, "--yes")...)
			restore = append(restore, "--also", item.ID)
		}
	}
	s.run("team", "delete", "acme", "Support", "--yes")
	s.run("user", "delete", "acme", "ivy@acme.example", "--yes")
	s.run("user", "take-role", "acme", "p1@acme.example", "billing", "--yes")
	s.run("domain", "delete", "acme", "hopper.example", "--yes")
	s.run("org", "update", "acme", "--name", "Emca")
	if out := s.run(restore...); !strings.Contains(out, "To undo this restore, run: domicile org restore acme --from us-") {
		t.Errorf("no undo command in %s", out)
	}
	s.run("domain", "verify", "acme", "hopper.example")
	assertExportsEqual(t, s.exportFiles(), before, `"(version|since|cursor|\w+_at)": .*`)

	withLogs := s.exportFiles("index", "audit")
	s.run("org", "delete", "acme", "--yes")
	s.run(restore[:6]...)
	// the cursor changes, so that consumers read a new snapshot
	assertExportsEqual(t, s.exportFiles(), withLogs, `"cursor": .*`)
}

// assertExportsEqual compares two exports. It skips any text that matches the given regular expression.
func assertExportsEqual(t *testing.T, got, want map[string]string, ignored string) {
	t.Helper()
	lines := func(text string) []string {
		return strings.Split(regexp.MustCompile(ignored).ReplaceAllString(text, ""), "\n")
	}
	if len(want) < 10 {
		t.Errorf("the export has only %d files", len(want))
	}
	for name := range want {
		gotLines, wantLines := lines(got[name]), lines(want[name])
		for i := range wantLines {
			if i >= len(gotLines) || gotLines[i] != wantLines[i] {
				t.Errorf("%s, line %d: %q, want %q", name, i+1, gotLines[min(i, len(gotLines)-1)], wantLines[i])
				break
			}
		}
	}
}
