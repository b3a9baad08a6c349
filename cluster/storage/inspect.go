package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"domicile/internal/seal"
)

// CheckDataDir checks whether Open would reject a data directory. It returns an error if the directory belongs to another
// node or needs a key that is not in the keyring. It does not modify the directory, so it is safe to use while the node
// is running. A missing or empty directory is not an error.
func CheckDataDir(dir string, keyring *seal.Keyring, id seal.Identity) error {
	path := filepath.Join(dir, nodeFile)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return checkDirectoryIsNew(dir)
	}
	if err != nil {
		return fmt.Errorf("cannot read the node file: %w", err)
	}
	record, err := parseNodeFile(raw)
	if err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	if err := record.checkIdentity(id); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	for _, inspect := range []func(string, *seal.Keyring, seal.Identity) error{checkCanDecryptSnapshot, checkCanDecryptLog} {
		err := catchDamage(filepath.Join(dir, boltFile), func() error { return inspect(dir, keyring, id) })
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			// ErrNotExist is ignored above, because a running node may have deleted the file.
			return fmt.Errorf("%s: %w", dir, err)
		}
	}
	return nil
}

// NewestSnapshotSize returns the size in bytes of the newest snapshot in a data directory, or 0 if it cannot find one.
func NewestSnapshotSize(dir string) int64 {
	snapshots := sealedSnapshots{dir: filepath.Join(dir, snapshotDirectory)}
	newest, err := snapshots.newestSnapshotName()
	if err != nil || newest == "" {
		return 0
	}
	info, err := os.Stat(filepath.Join(snapshots.dir, newest, stateFile))
	if err != nil {
		return 0
	}
	return info.Size()
}

// checkCanDecryptSnapshot checks that the beginning of the newest snapshot can be decrypted.
func checkCanDecryptSnapshot(dir string, keyring *seal.Keyring, id seal.Identity) error {
	snapshots := sealedSnapshots{dir: filepath.Join(dir, snapshotDirectory)}
	newest, err := snapshots.newestSnapshotName()
	if err != nil || newest == "" {
		return err
	}
	file, err := os.Open(filepath.Join(snapshots.dir, newest, "state.bin")) // file name used by Raft
	if err != nil {
		return err
	}
	defer file.Close()
	found, line, err := readLabel(file, labelSnapshot)
	if err == nil {
		err = found.checkIdentity(id)
	}
	if err == nil {
		_, err = newSnapshotBox(keyring, id).NewReader(file, line)
	}
	if err != nil {
		return snapshots.explainUnreadable(newest, err)
	}
	return nil
}

// checkCanDecryptLog checks that the last log entry can be decrypted. It skips the check if a running node has locked the log.
func checkCanDecryptLog(dir string, keyring *seal.Keyring, id seal.Identity) error {
	path := filepath.Join(dir, boltFile)
	if file, err := os.Stat(path); err != nil || file.Size() == 0 { // Only Open can tell whether an empty log has lost anything.
		return err
	}
	store, err := raftboltdb.New(raftboltdb.Options{
		Path: path, BoltOptions: &bbolt.Options{ReadOnly: true, Timeout: 50 * time.Millisecond},
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil
	}
	if err != nil {
		return explainOpenError(path, err)
	}
	defer store.Close()
	last, err := store.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	if err = newSealedLog(store, keyring, id, nil, nil).GetLog(last, new(raft.Log)); err != nil && !errors.Is(err, seal.ErrUnknownKey) {
		return &DamageError{path, err}
	}
	return err
}
