//go:build slow

package cli

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

func TestOrgExport_requestsSingleRowsOnlyIfAPageWithDetailsFails(t *testing.T) {
	t.Parallel()
	s, _ := newShellWithOrganization(t)
	s.run("user", "give-role", "acme", "p204@acme.example", "administrator")
	run := func(failsDetails bool) (dir string, rowRequests int32) {
		var count atomic.Int32
		address := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
			if strings.Contains(r.URL.Path, "/sync-log/") || strings.Contains(r.URL.Path, "/users/") {
				count.Add(1)
			}
			rejected := failsDetails && (r.URL.Query().Has("documents") || r.URL.Query().Has("explain_roles"))
			if rejected {
				http.Error(w, `{"status":400,"detail":"the response is too large"}`, http.StatusBadRequest)
			}
			return rejected
		})
		dir = t.TempDir()
		if err := s.runAgainstURL(t.Context(), address, "org", "export", "acme", "--out", dir); err != nil {
			t.Fatal(err)
		}
		return dir, count.Load()
	}
	dir, requests := run(false)
	fallbackDir, fallbackRequests := run(true)
	if requests != 0 || fallbackRequests < 205 {
		t.Errorf("%d requests for single rows, and %d after failures", requests, fallbackRequests)
	}
	for _, name := range []string{"users.json", "sync-log.json"} {
		got := readJSON[json.RawMessage](t, filepath.Join(dir, name))
		want := readJSON[json.RawMessage](t, filepath.Join(fallbackDir, name))
		if name == "users.json" { // Only the response for a single user names the actors.
			want = regexp.MustCompile(`,\s*"actor_name": "SCIM"`).ReplaceAll(want, nil)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s differs:\n%.2000s\nwant\n%.2000s", name, got, want)
		}
	}
}
