package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

const lockFile = "lock"

// lockDirectory takes an exclusive lock on a data directory, waiting up to the given timeout for another process to
// release the lock. The lock is held until the returned file is closed or the process exits.
//
// The lock on raft.db is not sufficient, for two reasons: compaction replaces that file, and only the process that owns
// the directory may remove unfinished snapshots.
func lockDirectory(dir string, timeout time.Duration) (*os.File, error) {
	path := filepath.Join(dir, lockFile)
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, fmt.Errorf("cannot lock the data directory: %w", err)
	}
	deadline := time.Now().Add(timeout)
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		switch {
		case err == nil:
			return f, nil
		case errors.Is(err, unix.EINTR):
			continue
		case !errors.Is(err, unix.EWOULDBLOCK):
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), f.Close())
		case time.Now().After(deadline):
			return nil, errors.Join(newInUseError(dir, timeout), f.Close())
		}
		time.Sleep(20 * time.Millisecond) // poll, because flock has no timeout
	}
}

func newInUseError(path string, timeout time.Duration) error {
	return fmt.Errorf("%s is in use by another process (waited %s); is this node already running?", path, timeout)
}
