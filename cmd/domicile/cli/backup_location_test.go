package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/cluster/backup"
	"domicile/cluster/storage"
	"domicile/cmd/domicile/node/services"
	"domicile/fsm/command"
	"domicile/fsm/fsmtest"
	"domicile/fsm/levels"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/test/port"
)

// stoppedNode holds the configuration and the backup directory of a node that is not running.
type stoppedNode struct {
	t        *testing.T
	dir      string
	identity seal.Identity
	keyring  *seal.Keyring
}

func newStoppedNode(t *testing.T) *stoppedNode {
	n := &stoppedNode{t: t, dir: t.TempDir(), keyring: seal.GenerateKeyring()}
	ca, caKey, err := seal.NewAuthority("us", time.Now())
	n.must(err)
	certificate, key, err := seal.IssueNodeCertificate(ca, caKey, "us-1", []string{"127.0.0.1"}, time.Now(), time.Hour)
	n.must(err)
	peer, err := port.FindFreeAddresses(1)
	n.must(err)
	for name, content := range map[string][]byte{
		"ca.pem": ca, "us-1.pem": certificate, "us-1.key": []byte(key.Reveal()), "keyring.json": n.keyring.Encode(),
		"domicile.yaml": fmt.Appendf(nil,
			`{region: us, regions: [{id: us, name: US, url: "http://127.0.0.1"}], dev: true, data_dir: %s/data,
			keyring_file: %[1]s/keyring.json, backup: {to: %[1]s},
			peer: {listen: %q, advertise: %[2]q, certificate_file: %[1]s/us-1.pem, key_file: %[1]s/us-1.key, ca_file: %[1]s/ca.pem}}`, n.dir, peer[0]),
	} {
		n.must(os.WriteFile(n.path(name), content, 0o600))
	}
	credentials, err := seal.LoadPeerCredentials(n.path("us-1.pem"), n.path("us-1.key"), n.path("ca.pem"))
	n.must(err)
	n.identity = credentials.Identity()
	return n
}

func (n *stoppedNode) must(err error) {
	n.t.Helper()
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *stoppedNode) path(name string) string { return filepath.Join(n.dir, name) }

// writeBackup creates a ledger at the level that v0.11 uses, applies the given number of changes, and writes a backup.
func (n *stoppedNode) writeBackup(name string, changes int) {
	ledger := fsmtest.New(n.t, state.Identity{Region: "us", Cluster: n.identity.Cluster}, levels.V0_11)
	for i := range changes {
		ledger.MustApply("", &command.NoteNodes{Names: []string{fmt.Sprint("us-", i)}})
	}
	view, err := ledger.View(n.t.Context(), state.Local())
	n.must(err)
	n.must(WriteFile(n.t.Context(), n.path(name), func(w io.Writer) error {
		return storage.WriteBackup(w, view, n.keyring, n.identity)
	}))
}

// assertResult runs a command with the node's configuration and checks its exit status. It also checks that the
// combined output and error message match the given pattern.
func (n *stoppedNode) assertResult(code int, pattern string, args ...string) {
	n.t.Helper()
	out, errMsg, got := (&shell{t: n.t}).runRaw("", append(args, "--config", n.path("domicile.yaml"))...)
	if got != code || !regexp.MustCompile(`(?s)`+pattern).MatchString(out+errMsg) {
		n.t.Errorf("domicile %s: exit %d, want %d and %q:\n%s%s", strings.Join(args, " "), got, code, pattern, out, errMsg)
	}
}

func TestRestore_rejectsLatestBackupFromEmptyRegion(t *testing.T) {
	t.Parallel()
	const real, empty = "us-20261222T200000Z.backup", "us-20261222T210000Z.backup"
	n := newStoppedNode(t)
	n.assertResult(1, "has no backups", "restore", "--from", "latest")
	n.writeBackup(real, 5)
	n.writeBackup(empty, 0)
	n.assertResult(0, empty+` +1 .*`+real+` +6 `, "backup", "list")
	warning := "warning: backup " + empty + ".*" + real
	n.assertResult(0, warning, "backup", "verify", "latest")
	n.assertResult(0, warning, "backup", "get", "latest", "--out", n.path("copy"))
	n.assertResult(1, "nothing was restored.*--from "+real, "restore", "--from", "latest")
	if _, err := os.Stat(n.path("data")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the rejected restore created a data directory: %v", err)
	}
	n.assertResult(0, `(?m)^file +`+real+`.*seq +6\n`, "restore", "--from", "2026-12-22T20:30:00Z")
	n.assertResult(1, "is not empty", "restore", "--from", empty)
}

func TestBackupCommands_rejectInvalidInput(t *testing.T) {
	t.Parallel()
	const name = "us-20261222T200000Z.backup"
	n := newStoppedNode(t)
	n.assertResult(0, "wrote, read and deleted", "backup", "probe")
	n.assertResult(0, "nothing was changed", "backup", "start-over")
	n.writeBackup(name, 1)
	n.assertResult(2, "--out FILE", "backup", "get", name)
	n.assertResult(2, "--keyring FILE", "backup", "verify", name, "--keyring", n.path("keyring.json"))
	n.assertResult(2, "one of --from", "restore", "--from", name, "--backup", n.path(name))
	n.assertResult(1, "has no backup", "backup", "get", "keyring.json", "--out", "-")
	n.assertResult(2, "--yes", "backup", "start-over")
	n.assertResult(0, "kept forever", "backup", "start-over", "--yes")
	n.assertResult(0, "kept forever", "backup", "list")

	info, err := os.Stat(n.path(name))
	n.must(err)
	n.must(os.Truncate(n.path(name), info.Size()-1))
	n.assertResult(1, name, "backup", "get", name, "--out", n.path("copy"))
	n.assertResult(1, name, "restore", "--from", "latest")
	for _, leftover := range []string{"copy", "data"} {
		if _, err := os.Stat(n.path(leftover)); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("a corrupt backup left %s behind: %v", leftover, err)
		}
	}
}

// withBackups returns a newShell option that gives the region a backup directory. The given function is used as the
// backup store's Open function.
func withBackups(dir string, open func(io.Reader) (io.Reader, error)) func(*services.Parts) {
	return func(p *services.Parts) {
		p.Backups = &backup.Store{
			Location: backup.Directory{Path: dir, AllowLocalDisk: true}, Identity: admintest.Identity, Open: open,
		}
	}
}

func TestOrgRestore_failsFastIfBackupLocationIsMissing(t *testing.T) {
	t.Parallel()
	s := newShell(t, withBackups(filepath.Join(t.TempDir(), "missing"), nil))
	s.run("org", "create", "acme")
	// The timeout is shorter than the retry delay, so the test fails if a command retries.
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Second)
	defer cancel()
	for _, args := range [][]string{
		{"org", "restore", "acme", "--from", "2030-01-01T00:00:00Z", "--dry-run"}, {"backup", "now"}, {"backup", "list"},
	} {
		if err := s.runAgainstURL(ctx, s.url, args...); err == nil ||
			!strings.Contains(err.Error(), "no such file or directory") {
			t.Errorf("%q: %v", args, err)
		}
	}
}

// watchWriter is a writer that calls onMatch whenever a write contains the expected text.
type watchWriter struct {
	text    string
	onMatch func()
}

func (w watchWriter) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(w.text)) {
		w.onMatch()
	}
	return len(p), nil
}

// runAndWatch runs a command, and calls onMatch when the given text appears on standard error.
func (s *shell) runAndWatch(ctx context.Context, address, text string, onMatch func(), args ...string) error {
	root := New("test")
	root.SetErr(watchWriter{text, onMatch})
	return Execute(ctx, root, append(args, "--url", address, "--token-file", s.tokenFile))
}

func TestClient_printsReasonWhileRetrying(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	busy := s.startProxy(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodGet {
			return false
		}
		w.Header().Set("Retry-After", "30")
		w.WriteHeader(http.StatusServiceUnavailable)
		fmt.Fprint(w, `{"status":503,"detail":"the backup is still being read"}`)
		return true
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := s.runAndWatch(ctx, busy, "waiting: the backup is still being read", cancel, "org", "restore", "acme",
		"--from", "any", "--dry-run")
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the command did not print why it is waiting: %v", err)
	}
}

// If a backup fails after progress has been printed, the command must report the error, even though the response has
// already started.
func TestBackupNow_reportsErrorAfterPrintingProgress(t *testing.T) {
	t.Parallel()
	progressSeen, markSeen := context.WithTimeout(t.Context(), time.Minute)
	defer markSeen()
	dir := t.TempDir()
	s := newShell(t, withBackups(dir, func(io.Reader) (io.Reader, error) {
		<-progressSeen.Done()
		return nil, errors.New("injected fault")
	}))
	err := s.runAndWatch(t.Context(), s.url, "writing and verifying", markSeen, "backup", "now")
	if !errors.Is(progressSeen.Err(), context.Canceled) || err == nil || !strings.Contains(err.Error(), "injected fault") {
		t.Errorf("progress: %v; result: %v", progressSeen.Err(), err)
	}
	if files, _ := filepath.Glob(filepath.Join(dir, "us-*")); len(files) > 0 {
		t.Errorf("files left behind: %q", files)
	}
}

func FuzzFollowBackupProgress(f *testing.F) {
	f.Add(`{"size":1}` + "\n" + `{"size":2,"backup":{"name":"us.backup"}}`)
	f.Add(`{"size":1}`)
	f.Fuzz(func(t *testing.T, body string) {
		if last, err := followBackupProgress(strings.NewReader(body), io.Discard); err == nil &&
			(last.Backup == nil || last.Error != "") {
			t.Errorf("%q was accepted as a complete backup", body)
		}
	})
}

func TestRestore_rejectsCopyOfDeletedOrganization(t *testing.T) {
	t.Parallel()
	const real, saved = "us-20261222T200000Z.backup", "us-20261222T210000Z-9.deleted"
	n := newStoppedNode(t)
	n.writeBackup(real, 5)
	n.writeBackup(saved, 8)
	n.assertResult(1, "copy of one deleted organization", "restore", "--backup", n.path(saved))
	n.assertResult(0, `(?m)^file +`+real, "restore", "--from", "latest")
}
