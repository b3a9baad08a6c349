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

// keepBackups gives the region a backup location, and returns its directory.
func (o *office) keepBackups() string {
	dir := o.t.TempDir()
	o.parts.Backups = &backup.Store{
		Place: backup.Directory{Path: dir, AnyDisk: true}, Identity: admintest.Identity, Open: func(r io.Reader) (io.Reader, error) { return r, nil },
	}
	o.renew(1)
	return dir
}

var backUpNow = ask{method: "POST", path: "/api/v1/backups"}

// backupIn returns the name in the last line of a response.
func backupIn(t *testing.T, got reply) string {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(got.body), "\n")
	var last api.BackupProgress
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || got.status != http.StatusOK || last.Backup == nil || last.Size == 0 {
		t.Fatalf("status %d: %s", got.status, got.body)
	}
	return last.Backup.Name
}

func TestCreateBackup_repeatedAndConcurrent(t *testing.T) {
	o := newOffice(t)
	dir := o.keepBackups()
	names := map[string]bool{backupIn(t, o.do(backUpNow)): true, backupIn(t, o.do(backUpNow)): true}
	replies, succeeded := make([]reply, 8), 2
	var requests sync.WaitGroup
	for i := range replies {
		requests.Go(func() { replies[i] = o.do(backUpNow) })
	}
	requests.Wait()
	for _, got := range replies {
		if got.status != http.StatusServiceUnavailable {
			names[backupIn(t, got)] = true
			succeeded++
		}
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "us-*")); succeeded < 3 || len(names) != succeeded || len(files) != succeeded {
		t.Errorf("%d requests succeeded with the names %v, and left %q", succeeded, names, files)
	}
}

func TestCreateBackup_refusals(t *testing.T) {
	o := newOffice(t)
	o.refused(backUpNow, http.StatusConflict, "")
	dir := o.keepBackups()
	reader := o.must(http.StatusCreated, ask{method: "POST", path: "/api/v1/keys", body: `{"name":"Reader","rights":["region:read"]}`})
	for name, test := range map[string]struct {
		token, body string
		want        int
	}{
		"no token":  {token: "-", want: http.StatusUnauthorized},
		"a reader":  {token: "Bearer " + reader["key"].(string), want: http.StatusForbidden},
		"malformed": {body: "{", want: http.StatusRequestEntityTooLarge},
		"oversized": {body: strings.Repeat(" ", 1<<17), want: http.StatusRequestEntityTooLarge},
	} {
		a := backUpNow
		a.token, a.body = test.token, test.body
		if got := o.do(a); got.status != test.want {
			t.Errorf("%s: status %d, want %d: %s", name, got.status, test.want, got.body)
		}
	}
	o.crew.Fail(errors.New("injected fault"))
	if problem := o.refused(backUpNow, http.StatusServiceUnavailable, ""); !strings.Contains(problem["detail"].(string), "injected fault") {
		t.Errorf("a failed backup: %v", problem)
	}
	o.crew.Fail(nil)

	view, err := o.ledger.View(t.Context(), state.Local())
	if err != nil {
		t.Fatal(err)
	}
	var snapshot bytes.Buffer
	if err := errors.Join(view.WithQuiet(1).Snapshot(&snapshot), o.ledger.FSM.Restore(io.NopCloser(&snapshot))); err != nil {
		t.Fatal(err)
	}
	if problem := o.refused(backUpNow, http.StatusConflict, ""); !strings.Contains(problem["detail"].(string), "quiet") {
		t.Errorf("a drill: %v", problem)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "us-*")); len(files) > 0 {
		t.Errorf("refused requests left %q", files)
	}

	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if problem := o.refused(ask{method: "GET", path: "/api/v1/backups"}, http.StatusServiceUnavailable, ""); !strings.Contains(problem["detail"].(string), "no such file") {
		t.Errorf("a missing directory: %v", problem)
	}
}

// warningCrew is a crew whose nodes have warnings.
type warningCrew struct {
	*admintest.Crew
	codes map[string][]string
}

func (c warningCrew) Describe(_ context.Context, member directory.Member, _ int) ([]byte, error) {
	return json.Marshal(api.NodeReport{BackupWarnings: c.codes[member.Node]})
}

func TestConsole_backupWarnings(t *testing.T) {
	o := newOffice(t)
	o.parts.Operator = warningCrew{o.crew, map[string][]string{"us-1": {"data_volume", "earlier_backups"}, "us-2": {"unchecked"}, "us-3": {"data_volume"}}}
	o.keepBackups()
	for language, texts := range map[string][]string{
		"en": {"same volume as the data of us-1, us-3,", "run this on us-2:", "backups of an earlier region"},
		"de": {"wie die Daten von us-1, us-3 und", "dieser Befehl auf us-2:", "Backups einer früheren Region"},
	} {
		page := o.do(ask{method: "GET", path: "/region", visit: o.operator(), language: language}).body
		for _, text := range texts {
			if !strings.Contains(page, text) {
				t.Errorf("the page lacks %q", text)
			}
		}
	}
}
