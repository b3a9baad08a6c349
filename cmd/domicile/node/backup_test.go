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

	"domicile/admin/backup"
	"domicile/cmd/domicile/node/config"
	"domicile/internal/api"
	"domicile/internal/egress"
)

// onVolume returns a node whose data and backups are on one volume. /dev/shm is a file system of its own, as such a volume is.
func onVolume(t *testing.T) *place {
	volume, err := os.MkdirTemp("/dev/shm", "domicile-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(volume) })
	p := newPlace(t)
	p.change("domicile.yaml", "data_dir: ", fmt.Sprintf("backup: {to: %s}\ndata_dir: %[1]s/data #", volume))
	return p
}

func TestCheck_onlyWarnsAboutBackupsAndMail(t *testing.T) {
	// The guard refuses loopback outside of development, so nothing may arrive here.
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the check called a refused address") }))
	defer server.Close()
	replacer := strings.NewReplacer("SERVER", server.Listener.Addr().String())
	const bucket = `backup: {to: "s3://backups", s3: {endpoint: "https://SERVER", access_key: a, secret_key_file: DIR/operator-token, allow_private: [127.0.0.0/8]}}`
	const mail = `mail: {smtp: "SERVER", from: a@example.com, username: u, ` +
		`oauth: {token_url: "https://SERVER/token", client_id: c, client_secret_file: DIR/operator-token, allow_private: [127.0.0.0/8]}}`
	for section, want := range map[string][]string{
		"backup: {to: DIR/missing}": {"no such file or directory"},
		"backup: {to: /proc/sys}":   {"backups will fail"},
		bucket:                      {"backup.s3.allow_private: 127.0.0.0/8 opens nothing", "must be in backup.s3.allow_private"},
		mail:                        {"mail.oauth.allow_private: 127.0.0.0/8 opens nothing", "must be in mail.oauth.allow_private"},
	} {
		p := newPlace(t)
		p.change("domicile.yaml", "log:", strings.ReplaceAll(replacer.Replace(section), "DIR", p.dir)+"\nlog:")
		verdict, err := Check(t.Context(), p.config())
		if err != nil || !slices.EqualFunc(verdict.Warnings, want, strings.Contains) {
			t.Errorf("%s: got %q, %v; want %q", section, verdict.Warnings, err, want)
		}
	}
}

func TestBackups_onTheDataVolumeWarnButWork(t *testing.T) {
	p := onVolume(t)
	if verdict, err := Check(t.Context(), p.config()); err != nil || !slices.Equal(verdict.Warnings, []string{backup.DataVolumeWarning}) {
		t.Errorf("the check says %+v, %v", verdict, err)
	}
	n, log := p.serve()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
		taken, _ := filepath.Glob(filepath.Join(n.cfg.Backup.To, "*.backup"))
		if len(taken) > 0 && strings.Contains(log.String(), "same volume") && slices.Contains(n.backups.warnings(), api.BackupOnDataVolume) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("backups %q, warnings %q, log:\n%s", taken, n.backups.warnings(), log)
		}
	}
}

func TestResidency_listsTheSourceOfRoleCredentials(t *testing.T) {
	for _, name := range []string{"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_CREDENTIALS_FULL_URI"} {
		t.Setenv(name, "")
	}
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	n, _ := newPlace(t).serve()
	for want, s3 := range map[string]config.S3{"": {}, server.Listener.Addr().String(): {Role: backup.Instance, RoleEndpoint: server.URL}} {
		other := node{cluster: n.cluster, cfg: config.Config{Backup: config.Backup{S3: s3}}}
		if rows := other.allowed(); !slices.ContainsFunc(rows, func(a api.Allowed) bool { return a.Kind == string(egress.ToCredentials) && a.To == want }) {
			t.Errorf("no row for %q in %+v", want, rows)
		}
	}
}

// The path has a minus, because the unit must also start on a machine without that directory.
func TestDeploy_unitCanWriteTheManualsBackups(t *testing.T) {
	manual := string(read(t, "../../../docs/backup.md"))
	example := regexp.MustCompile(`(?m)^  to: (/\S+)`).FindStringSubmatch(manual)
	paths := regexp.MustCompile(`(?m)^ReadWritePaths=(.*)`).FindStringSubmatch(string(read(t, "../../../deploy/domicile.service")))
	if example == nil || paths == nil || !slices.Contains(strings.Fields(paths[1]), "-"+example[1]) {
		t.Errorf("the manual has %q, the unit %q", example, paths)
	}
}

// NFS compares numeric ids, so the manual must say how to fix the id as long as the package leaves it to each machine.
func TestDeploy_manualFixesTheUserIDForNFS(t *testing.T) {
	user := regexp.MustCompile(`(?m)^u (\w+) - `).FindSubmatch(read(t, "../../../deploy/package/domicile.sysusers"))
	advice := regexp.MustCompile("(?m)^.*NFS.*`useradd .*--uid \\d+ .* (\\w+)`").FindSubmatch(read(t, "../../../docs/backup.md"))
	if user == nil || advice == nil || string(advice[1]) != string(user[1]) {
		t.Errorf("the package has %q, the manual %q", user, advice)
	}
}
