package node

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/cluster/backup"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/egress"
	"domicile/test/wait"
)

// newNodeWithSharedVolume returns a test node whose data and backups are on the same volume. It uses /dev/shm, which is
// a separate file system like a real volume.
func newNodeWithSharedVolume(t *testing.T) *testNode {
	volume, err := os.MkdirTemp("/dev/shm", "domicile-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(volume) })
	tn := newTestNode(t)
	tn.replaceInFile("domicile.yaml", "data_dir: ", fmt.Sprintf("backup: {to: %s}\ndata_dir: %[1]s/data #", volume))
	return tn
}

func TestCheck_treatsBackupAndMailProblemsAsWarnings(t *testing.T) {
	t.Parallel()
	// Outgoing connections to loopback are blocked outside dev mode, so no request may reach this server.
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("the check called a blocked address")
	}))
	defer server.Close()
	replacer := strings.NewReplacer("SERVER", server.Listener.Addr().String())
	const bucket = `backup: {to: "s3://backups", s3: {endpoint: "https://SERVER", access_key: a, secret_key_file: DIR/operator-token, allow_private: [127.0.0.0/8]}}`
	const mail = `mail: {smtp: "SERVER", from: a@example.com, username: u, ` +
		`oauth: {token_url: "https://SERVER/token", client_id: c, client_secret_file: DIR/operator-token, allow_private: [127.0.0.0/8]}}`
	for section, want := range map[string][]string{
		"backup: {to: DIR/missing}": {"no such file or directory"},
		"backup: {to: /proc/sys}":   {"backups will fail"},
		bucket: {
			"backup.s3.allow_private: 127.0.0.0/8 has no effect", "add the network to backup.s3.allow_private",
		},
		mail: {
			"mail.oauth.allow_private: 127.0.0.0/8 has no effect", "add it to mail.oauth.allow_private",
		},
	} {
		tn := newTestNode(t)
		tn.replaceInFile("domicile.yaml", "log:", strings.ReplaceAll(replacer.Replace(section), "DIR", tn.dir)+"\nlog:")
		result, err := Check(t.Context(), tn.configPath())
		if err != nil || !slices.EqualFunc(result.Warnings, want, strings.Contains) {
			t.Errorf("%s: got %q, %v; want %q", section, result.Warnings, err, want)
		}
	}
}

func TestBackup_warnsIfStoredOnDataVolume(t *testing.T) {
	t.Parallel()
	tn := newNodeWithSharedVolume(t)
	if result, err := Check(t.Context(), tn.configPath()); err != nil ||
		!slices.Equal(result.Warnings, []string{backup.DataVolumeWarning}) {
		t.Errorf("Check() = %+v, %v", result, err)
	}
	n, log := tn.serve()
	for deadline := time.Now().Add(wait.Timeout); ; time.Sleep(10 * time.Millisecond) {
		files, _ := filepath.Glob(filepath.Join(n.cfg.Backup.To, "*.backup"))
		if len(files) > 0 && strings.Contains(log.String(), "same volume") &&
			slices.Contains(n.backups.warnings(), api.BackupOnDataVolume) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("backups %q, warnings %q, log:\n%s", files, n.backups.warnings(), log)
		}
	}
}

func TestResidencyReport_listsRoleCredentialsHost(t *testing.T) {
	for _, name := range []string{
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI",
	} {
		t.Setenv(name, "")
	}
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	n, _ := newTestNode(t).serve()
	for want, s3 := range map[string]config.S3{
		"": {}, server.Listener.Addr().String(): {Role: backup.Instance, RoleEndpoint: server.URL},
	} {
		other := node{cluster: n.cluster, cfg: config.Config{Backup: config.Backup{S3: s3}}}
		if rows := other.allowedDestinations(); !slices.ContainsFunc(rows, func(a api.Allowed) bool {
			return a.Kind == string(egress.ToCredentials) && a.To == want
		}) {
			t.Errorf("no row for %q in %+v", want, rows)
		}
	}
}

// The systemd unit must allow writes to the backup path. The path has a "-" prefix so that the service starts even if
// the directory does not exist.
func TestDeploy_systemdUnitCanWriteToBackupPath(t *testing.T) {
	manual := string(readFile(t, "../../../docs/operate/backup.md"))
	example := regexp.MustCompile(`(?m)^  to: (/\S+)`).FindStringSubmatch(manual)
	paths := regexp.MustCompile(`(?m)^ReadWritePaths=(.*)`).FindStringSubmatch(string(readFile(t,
		"../../../deploy/domicile.service")))
	if example == nil || paths == nil || !slices.Contains(strings.Fields(paths[1]), "-"+example[1]) {
		t.Errorf("the manual has %q, the unit %q", example, paths)
	}
}

// NFS identifies users by numeric ID, but the service account may get a different ID on each machine. The manual must
// therefore explain how to set a fixed ID.
func TestDeploy_docsExplainFixedUserIDForNFS(t *testing.T) {
	user := regexp.MustCompile(`(?m)^u (\w+) - `).FindSubmatch(readFile(t, "../../../deploy/package/domicile.sysusers"))
	advice := regexp.MustCompile("(?m)^.*NFS.*`useradd .*--uid \\d+ .* (\\w+)`").FindSubmatch(readFile(t,
		"../../../docs/reference/backups.md"))
	if user == nil || advice == nil || string(advice[1]) != string(user[1]) {
		t.Errorf("the package has %q, the manual %q", user, advice)
	}
}
