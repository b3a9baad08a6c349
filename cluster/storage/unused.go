package storage

import (
	"os"
	"path/filepath"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"domicile/internal/seal"
)

// IsDataDirUnused reports whether dir belongs to a stopped node of the given cluster and contains neither a snapshot nor a log
// entry. If in doubt, it returns false. It does not modify the directory.
func IsDataDirUnused(dir string, id seal.Identity) bool {
	if _, err := ReadNodeFile(dir, id); err != nil {
		return false
	}
	if snapshots, err := os.ReadDir(filepath.Join(dir, snapshotDirectory)); err != nil || len(snapshots) > 0 {
		return false
	}
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(dir, boltFile), BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: 50 * time.Millisecond},
	})
	if err != nil {
		return false
	}
	defer store.Close()
	last, err := store.LastIndex()
	return err == nil && last == 0
}
