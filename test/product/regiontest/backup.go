package regiontest

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/cluster/backup"
	"domicile/internal/api"
)

// EnableBackups configures a backup location for the region and returns its directory.
func (env *AdminEnv) EnableBackups() string {
	dir := env.T.TempDir()
	env.Parts.Backups = &backup.Store{
		Location: backup.Directory{Path: dir, AllowLocalDisk: true}, Identity: admintest.Identity,
		Open: func(r io.Reader) (io.Reader, error) { return r, nil },
	}
	env.ReplaceNodes(1)
	return dir
}

// CreateBackupRequest is the request that writes a backup.
var CreateBackupRequest = AdminRequest{Method: "POST", Path: "/api/v1/backups"}

// ParseBackupName returns the name of the backup from the last line of a response.
func ParseBackupName(t *testing.T, got Reply) string {
	t.Helper()
	lines := strings.Split(strings.TrimSpace(got.Body), "\n")
	var last api.BackupProgress
	if err := json.Unmarshal([]byte(lines[len(lines)-1]), &last); err != nil || got.Status != http.StatusOK ||
		last.Backup == nil || last.Size == 0 {
		t.Fatalf("status %d: %s", got.Status, got.Body)
	}
	return last.Backup.Name
}
