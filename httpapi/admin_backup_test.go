package httpapi_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/backup"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// enableBackups configures a backup location for the region and returns its directory.
func (env *adminEnv) enableBackups() string {
	dir := env.t.TempDir()
	env.parts.Backups = &backup.Store{
		Location: backup.Directory{Path: dir, AllowLocalDisk: true}, Identity: admintest.Identity,
		Open: func(r io.Reader) (io.Reader, error) { return r, nil },
	}
	env.replaceNodes(1)
	return dir
}

var createBackupRequest = adminRequest{method: "POST", path: "/api/v1/backups"}

// parseBackupName returns the name of the backup from the last line of a response.
func parseBackupName(t *testing.T, got reply) string {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(got.body), "\n")
	var last api.BackupProgress
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || got.status != http.StatusOK ||
		last.Backup == nil || last.Size == 0 {
		t.Fatalf("status %d: %s", got.status, got.body)
	}
	return last.Backup.Name
}

func TestCreateBackup_handlesRepeatedAndConcurrentRequests(t *testing.T) {
	env := newAdminEnv(t)
	dir := env.enableBackups()
	names := map[string]bool{
		parseBackupName(t, env.do(createBackupRequest)): true, parseBackupName(t, env.do(createBackupRequest)): true,
	}
	replies, succeeded := make([]reply, 8), 2
	var requests sync.WaitGroup
	for i := range replies {
		requests.Go(func() { replies[i] = env.do(createBackupRequest) })
	}
	requests.Wait()
	for _, got := range replies {
		if got.status != http.StatusServiceUnavailable {
			names[parseBackupName(t, got)] = true
			succeeded++
		}
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "us-*")); succeeded < 3 || len(names) != succeeded ||
		len(files) != succeeded {
		t.Errorf("%d requests succeeded with the names %v, and left %q", succeeded, names, files)
	}
}

func TestCreateBackup_reportsErrors(t *testing.T) {
	env := newAdminEnv(t)
	env.wantProblem(createBackupRequest, http.StatusConflict, "")
	dir := env.enableBackups()
	reader := env.mustDo(http.StatusCreated, adminRequest{
		method: "POST", path: "/api/v1/keys", body: `{"name":"Reader","rights":["region:read"]}`,
	})
	for name, test := range map[string]struct {
		token, body string
		want        int
	}{
		"no token":  {token: "-", want: http.StatusUnauthorized},
		"a reader":  {token: "Bearer " + reader["key"].(string), want: http.StatusForbidden},
		"malformed": {body: "{", want: http.StatusRequestEntityTooLarge},
		"oversized": {body: strings.Repeat(" ", 1<<17), want: http.StatusRequestEntityTooLarge},
	} {
		a := createBackupRequest
		a.token, a.body = test.token, test.body
		if got := env.do(a); got.status != test.want {
			t.Errorf("%s: status %d, want %d: %s", name, got.status, test.want, got.body)
		}
	}
	env.cluster.SetError(errors.New("injected fault"))
	if problem := env.wantProblem(createBackupRequest, http.StatusServiceUnavailable,
		""); !strings.Contains(problem["detail"].(string), "injected fault") {
		t.Errorf("a failed backup: %v", problem)
	}
	env.cluster.SetError(nil)

	view, err := env.ledger.View(t.Context(), state.Local())
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if err := errors.Join(view.WithQuietSince(1).WriteSnapshot(&snapshot),
		env.ledger.FSM.Restore(io.NopCloser(&snapshot))); err != nil {
		t.Fatal(err)
	}
	if problem := env.wantProblem(createBackupRequest, http.StatusConflict,
		""); !strings.Contains(problem["detail"].(string), "quiet") {
		t.Errorf("in quiet mode: %v", problem)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "us-*")); len(files) > 0 {
		t.Errorf("rejected requests left files behind: %q", files)
	}

	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if problem := env.wantProblem(adminRequest{method: "GET", path: "/api/v1/backups"}, http.StatusServiceUnavailable,
		""); !strings.Contains(problem["detail"].(string), "no such file") {
		t.Errorf("a missing directory: %v", problem)
	}
}

// clusterWithWarnings is a fake cluster whose nodes report backup warnings.
type clusterWithWarnings struct {
	*admintest.FakeCluster
	codes map[string][]string
}

func (c clusterWithWarnings) Describe(_ context.Context, member directory.Member, _ int) ([]byte, error) {
	return json.Marshal(api.NodeReport{BackupWarnings: c.codes[member.Node]})
}

func TestConsole_showsBackupWarnings(t *testing.T) {
	env := newAdminEnv(t)
	env.parts.Operator = clusterWithWarnings{
		env.cluster, map[string][]string{
			"us-1": {"data_volume", "earlier_backups"}, "us-2": {"unchecked"}, "us-3": {"data_volume"},
		},
	}
	env.enableBackups()
	for language, texts := range map[string][]string{
		"en": {"same volume as the data of us-1, us-3,", "run this on us-2:", "backups of an earlier region"},
		"de": {"wie die Daten von us-1, us-3 und", "dieser Befehl auf us-2:", "Backups einer früheren Region"},
	} {
		page := env.do(adminRequest{
			method: "GET", path: "/region", linkCookie: env.signInAsOperator(), language: language,
		}).body
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("the page does not contain %q", text)
			}
		}
	}
}
