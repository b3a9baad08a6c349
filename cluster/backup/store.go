package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/state"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

// Store reads and writes a region's backups in a Location.
type Store struct {
	Location Location
	Identity seal.Identity
	// Open returns a reader for the ledger data in a backup. The data's integrity is not verified until the reader
	// reaches the end.
	Open func(io.Reader) (io.Reader, error)
	// ReadKeyIDs returns the IDs of the encryption keys that are needed to open a backup.
	ReadKeyIDs func(io.Reader) ([]string, error)
	// ReadHeader reads the first line of a backup. If the file is not a backup, the error wraps seal.ErrNotAuthentic.
	ReadHeader func(io.Reader) (Header, error)
	// SealLog returns the content of a log file, and OpenLog reads one.
	SealLog func(state.LogSpan) ([]byte, error)
	OpenLog func(io.Reader) (state.LogSpan, error)
	// ActiveKey returns the ID of the key with which SealLog encrypts.
	ActiveKey func() string
	// NewReplayer returns a ledger that continues from a view.
	NewReplayer func(*state.View) Replayer
	// HasRoom reports whether this process has the memory for another ledger. If this field is nil, it always has.
	HasRoom func() bool
	// Lineage returns the lineage of the running ledger. If this field is nil, Add does not look for backups of other
	// ledgers.
	Lineage func(context.Context) (Lineage, error)

	calls     atomic.Int32 // number of running calls; see withTimeout
	adding    sync.Mutex   // held by Add so that two backups from this node never get the same name
	replaying sync.Mutex   // held by ReadAt, so that there is at most one more ledger in memory
}

// List returns the region's backups, newest first. It returns within QuickTimeout.
func (s *Store) List(ctx context.Context) ([]Backup, error) {
	list, err := s.listFilesWithTimeout(ctx)
	return list.backups, err
}

func (s *Store) listFilesWithTimeout(ctx context.Context) (listing, error) {
	return callWithTimeout(ctx, s, QuickTimeout, s.listFiles)
}

// Read opens the named backup and passes its ledger data to the callback. If Read returns an error, the caller must
// discard anything that the callback produced.
func (s *Store) Read(ctx context.Context, name string, read func(io.Reader) error) error {
	file, err := s.Location.Open(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	ledger, err := s.Open(file)
	if err != nil {
		return err
	}
	if err := read(ledger); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, ledger)
	return err
}

// ListKeyIDs returns the IDs of the encryption keys that are needed to open the named backup.
func (s *Store) ListKeyIDs(ctx context.Context, name string) ([]string, error) {
	file, err := s.Location.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return s.ReadKeyIDs(file)
}

// WriteFunc writes a backup to w and then closes w. The backup is valid only if Close succeeds.
type WriteFunc func(ctx context.Context, w io.WriteCloser) error

// busyWait is how long Add waits for another call. A script may ask for a backup just when the leader takes its first one. The
// wait ends before a response starts to report progress, so that ErrBusy can still become its status.
const busyWait = time.Second

// ErrBusy is returned by Add if another call to Add is still in progress after busyWait.
var ErrBusy = errors.New("another backup is already in progress on this node")

// Add creates a backup and verifies it. A backup that fails verification is deleted. If the location belongs to an
// earlier ledger, the error is an *EarlierRegionError.
func (s *Store) Add(ctx context.Context, now time.Time, take WriteFunc) (Backup, error) {
	return s.addWithTimeout(ctx, now, 0, take)
}

// maxAhead limits how far AddImmediately may advance a backup's timestamp to find an unused name.
const maxAhead = time.Minute

// isFromFuture reports whether a backup was taken while a clock was ahead. It allows a minute for the difference between nodes' clocks.
func isFromFuture(taken, now time.Time) bool { return taken.Sub(now) > maxAhead+time.Minute }

// AddImmediately is like Add, but is meant for request handlers. Backup names contain a timestamp in seconds. If the
// name for the current second is taken, AddImmediately uses the next unused second instead of waiting.
func (s *Store) AddImmediately(ctx context.Context, now time.Time, take WriteFunc) (Backup, error) {
	return s.addWithTimeout(ctx, now, maxAhead, take)
}

func (s *Store) addWithTimeout(ctx context.Context, now time.Time, ahead time.Duration, take WriteFunc) (Backup, error) {
	return callWithTimeout(ctx, s, runTimeout, func(ctx context.Context) (Backup, error) { return s.add(ctx, now, ahead, take) })
}

func (s *Store) add(ctx context.Context, now time.Time, ahead time.Duration, take WriteFunc) (Backup, error) {
	wait, cancel := context.WithTimeout(ctx, busyWait)
	defer cancel()
	if lock(wait, &s.adding) != nil {
		return Backup{}, ErrBusy
	}
	defer s.adding.Unlock()
	list, lineage, err := s.checkCanWrite(ctx)
	if err != nil {
		return Backup{}, err
	}
	// If this clock is behind, a restore to a time before the last change must not select this backup.
	if lastChange := lineage.Position.Time.UTC(); !isFromFuture(lastChange, now) {
		now = laterOf(now, lastChange)
	}
	now = now.UTC().Truncate(time.Second)
	for hasBackupAt(list.backups, now) || list.hasKeepFile(Backup{Name: backupFileName(s.Identity.Region, now)}) {
		// The name is taken, so try the next second. Once the timestamp is as far in the future as allowed, wait for
		// the clock to catch up.
		if ahead -= time.Second; ahead < 0 {
			if err := pause.For(ctx, time.Second); err != nil {
				return Backup{}, err
			}
		}
		now = now.Add(time.Second)
	}
	b := Backup{Name: backupFileName(s.Identity.Region, now), At: now}
	return b, s.writeAndVerify(ctx, b, take)
}

// writeAndVerify creates a file and verifies it.
func (s *Store) writeAndVerify(ctx context.Context, b Backup, take WriteFunc) error {
	file, err := s.Location.Create(ctx, b.Name)
	if err == nil {
		defer file.Abort()
		err = take(ctx, verifyingFile{
			file, func() error { return s.verify(ctx, b) }, func() error { return s.Location.Delete(ctx, b.Name) },
		})
	}
	if err != nil {
		return fmt.Errorf("cannot back up to %s: %w", s.Location, err)
	}
	return nil
}

// hasBackupAt reports whether any of the backups was taken in the same second as the given time.
func hasBackupAt(files []Backup, at time.Time) bool {
	return slices.ContainsFunc(files, func(b Backup) bool { return b.At.Unix() == at.Unix() })
}

// verifyingFile is a backup file whose Close method verifies the file by reading it back. If verification fails, the
// file is removed.
type verifyingFile struct {
	File
	verify, remove func() error
}

// Close implements io.Closer.
func (f verifyingFile) Close() error {
	if err := f.File.Close(); err != nil {
		return err
	}
	// Retry the verification before deleting the file. The first attempt can fail if another node has just written a
	// valid backup with the same name, which must not be deleted.
	if err := f.verify(); err != nil && f.verify() != nil {
		return errors.Join(err, f.remove())
	}
	return nil
}

// verify reads a backup to the end to check that it is complete.
func (s *Store) verify(ctx context.Context, b Backup) error {
	if err := s.Read(ctx, b.Name, func(io.Reader) error { return nil }); err != nil {
		return fmt.Errorf("cannot verify the backup: %w", err)
	}
	return nil
}
