package storage

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"domicile/internal/newfile"
)

// abandonedFile is the name of node.json from the moment that a node gives up its data until the data has been moved.
const abandonedFile = "node.json.abandoned"

// Abandon marks a data directory, so that the next start moves its data aside and uses a new incarnation. It returns
// the directory that will hold the data.
func Abandon(dir, incarnation string) (aside string, err error) {
	if err := os.Rename(filepath.Join(dir, nodeFile), filepath.Join(dir, abandonedFile)); err != nil {
		return "", err
	}
	return asideDirectory(dir, incarnation), newfile.SyncDirectory(dir)
}

// asidePrefix starts the name of each subdirectory that holds abandoned data.
const asidePrefix = "abandoned-"

func asideDirectory(dir, incarnation string) string {
	return filepath.Join(dir, asidePrefix+incarnation)
}

// ListAbandoned returns the subdirectories of a data directory that hold abandoned data.
func ListAbandoned(dir string) (found []string) {
	entries, _ := os.ReadDir(dir) // CheckDataDir reports a directory that cannot be read.
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), asidePrefix) {
			found = append(found, filepath.Join(dir, entry.Name()))
		}
	}
	return found
}

func isAbandoned(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, abandonedFile))
	return err == nil
}

// moveAbandonedData moves the data of an abandoned directory into a subdirectory, because the directory itself may be a
// mount point. The marker moves last, so the next start completes a move that was interrupted.
func moveAbandonedData(dir string) error {
	lock, err := lockDirectory(dir, DefaultSettings().lockTimeout)
	if err != nil {
		return err
	}
	defer lock.Close()
	raw, err := os.ReadFile(filepath.Join(dir, abandonedFile))
	if err != nil {
		return err
	}
	record, err := parseNodeFile(raw)
	if err != nil {
		return err
	}
	aside := asideDirectory(dir, record.Incarnation)
	if err := os.MkdirAll(aside, 0o700); err != nil {
		return err
	}
	for _, name := range []string{boltFile, snapshotDirectory, committedFile, exclusionFile} {
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := errors.Join(newfile.SyncDirectory(aside), newfile.SyncDirectory(dir)); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(dir, abandonedFile), filepath.Join(aside, nodeFile)); err != nil {
		return err
	}
	return errors.Join(newfile.SyncDirectory(aside), newfile.SyncDirectory(dir))
}
