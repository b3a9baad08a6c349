package backup

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"
)

func TestDirectory_givesNewFoldersToTheServiceUser(t *testing.T) {
	service := cmp.Or(os.Geteuid(), 65532) // Only root can act for another user.
	d := Directory{Path: t.TempDir(), AllowLocalDisk: true}
	var folder unix.Stat_t
	if err := errors.Join(
		d.Put(t.Context(), ownerFileName, nil),
		os.Chown(filepath.Join(d.Path, ownerFileName), service, -1),
		d.Put(t.Context(), logRoot+"/mark", nil),
		unix.Stat(filepath.Join(d.Path, logRoot), &folder),
	); err != nil || int(folder.Uid) != service {
		t.Errorf("the folder belongs to user %d, want %d (%v)", folder.Uid, service, err)
	}
}
