package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"domicile/text"
)

// Latest tells Store.Select to choose the newest backup.
const Latest = "latest"

// ParseTime returns the instant that a selector means, or the zero time if it is not a time. A time without seconds, as shown in backup
// listings, includes the whole minute.
func ParseTime(selector string) time.Time {
	at, err := text.ParseTime(selector)
	if err == nil && strings.Count(selector, ":") == 1 {
		return at.Add(time.Minute - time.Microsecond)
	}
	return at
}

// FindBackupIndex returns the index of the requested backup, or -1 if there is none. A backup is requested by file name or by
// time. A time selects the last backup taken at or before that time. The backups must be sorted newest first.
func FindBackupIndex(backups []Backup, wanted string) int {
	before := ParseTime(wanted)
	return slices.IndexFunc(backups, func(b Backup) bool { return b.Name == wanted || !b.At.After(before) })
}

// Entry is a backup together with its header.
type Entry struct {
	Backup
	Header      Header
	HasKeepFile bool
	Err         error // error from reading the header
}

// mayBecomeReadable reports whether the header could not be read, although the backup is neither damaged, archived nor deleted.
func (e Entry) mayBecomeReadable() bool {
	return e.Err != nil && !isDamaged(e.Err) && !errors.Is(e.Err, fs.ErrNotExist) && !errors.Is(e.Err, errArchived)
}

// findReadError returns the error of the first backup that may become readable, or nil.
func findReadError(entries []Entry) error {
	if i := slices.IndexFunc(entries, Entry.mayBecomeReadable); i >= 0 {
		return entries[i].Err
	}
	return nil
}

// ListWithHeaders returns the region's backups with their headers, newest first.
func (s *Store) ListWithHeaders(ctx context.Context) ([]Entry, error) {
	list, err := s.listFilesWithTimeout(ctx)
	if err != nil {
		return nil, err
	}
	return s.readEntries(ctx, list, list.backups)
}

// parallelReads is the number of headers that are read concurrently.
const parallelReads = 8

func (s *Store) readEntries(ctx context.Context, list listing, backups []Backup) ([]Entry, error) {
	entries := make([]Entry, len(backups))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelReads)
	for i, b := range backups {
		group.Go(func() error {
			return s.withTimeout(ctx, QuickTimeout, func(ctx context.Context) error {
				header, err := s.readHeader(ctx, b.Name)
				entries[i] = Entry{Backup: b, Header: header, HasKeepFile: list.hasKeepFile(b), Err: err}
				return ctx.Err()
			})
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return entries, nil
}

// Discontinuity reports that the selected backup and an older backup belong to different ledgers.
type Discontinuity struct {
	Selected, Older Entry
	// Serious indicates that the selected backup probably comes from a region that was bootstrapped by accident. It is
	// set if the older backup has more changes than the selected one, unless an operator has run 'domicile backup
	// start-over' or selected the backup by name.
	Serious bool
}

func (d *Discontinuity) String() string {
	return fmt.Sprintf("backup %s (%d changes) does not continue from the older backup %s (%d changes). After the older backup was created, the region was either restored or started without data",
		d.Selected.Name, d.Selected.Header.Seq, d.Older.Name, d.Older.Header.Seq)
}

// Select finds a backup by file name or by time, or the newest backup if Latest is given. A time selects the last
// backup taken at or before that time. The Discontinuity is non-nil if an older backup belongs to a different ledger.
func (s *Store) Select(ctx context.Context, wanted string, now time.Time) (Backup, *Discontinuity, error) {
	list, err := s.listFilesWithTimeout(ctx)
	if err != nil {
		return Backup{}, nil, err
	}
	if len(list.backups) == 0 {
		return Backup{}, nil, fmt.Errorf("%s has no backups of region %s", s.Location, s.Identity.Region)
	}
	i := 0
	if wanted != Latest {
		if i = FindBackupIndex(list.backups, wanted); i < 0 {
			return Backup{}, nil, fmt.Errorf("%s has no backup that matches %q; specify a file name, a time such as 2030-01-31T12:00:00Z, or %s",
				s.Location, wanted, Latest)
		}
	}
	entries, err := s.readEntries(ctx, list, list.backups[i:])
	if list.backups[i].Name == wanted { // The operator chose this backup by name, so a discontinuity is only a warning.
		if err != nil || entries[0].Err != nil {
			return list.backups[i], nil, nil
		}
		gap := s.findDiscontinuity(entries[0], entries[1:])
		if gap != nil {
			gap.Serious = false
		}
		return list.backups[i], gap, nil
	}
	if err != nil {
		return Backup{}, nil, err
	}
	for j, e := range entries {
		// Ignore older backups that are damaged, archived or already deleted, because they cannot be restored. Any
		// other read error is fatal, because the unreadable backup might be a better choice.
		if e.Err != nil && j == 0 || e.mayBecomeReadable() {
			return Backup{}, nil, fmt.Errorf("%w; select a backup by its file name", e.Err)
		}
	}
	if wanted == Latest {
		if err := checkFutureBackup(entries[0], entries[1:], now); err != nil {
			return Backup{}, nil, err
		}
	}
	return entries[0].Backup, s.findDiscontinuity(entries[0], entries[1:]), nil
}

// checkFutureBackup rejects a backup that may be listed first only because its node's clock was ahead. The seq alone cannot
// decide this, because a restore lowers it.
func checkFutureBackup(first Entry, others []Entry, now time.Time) error {
	i := slices.IndexFunc(others, func(e Entry) bool {
		return e.Err == nil && e.Header.Founded.Equal(first.Header.Founded) && e.Header.Seq > first.Header.Seq
	})
	if i < 0 || !isFromFuture(first.At, now) {
		return nil
	}
	return fmt.Errorf("backup %s has a time in the future, and fewer changes than %s; select a backup by its file name",
		first.Name, others[i].Name)
}

// findDiscontinuity looks for an older backup that belongs to a different ledger, and returns nil if there is none. If
// there are several, it returns the newest one, preferring those that are marked Serious.
func (s *Store) findDiscontinuity(selected Entry, older []Entry) *Discontinuity {
	var first *Discontinuity
	newer := selected
	for _, e := range older {
		if e.Err != nil || !s.belongsToCluster(e.Header) {
			continue
		}
		// If the backups have no bootstrap time, the only sign of a different ledger is that the seq decreases from one
		// backup to the next.
		other := !e.Header.Founded.Equal(selected.Header.Founded) ||
			e.Header.Founded.IsZero() && e.Header.Seq > newer.Header.Seq
		switch newer = e; {
		case other && !e.HasKeepFile && e.Header.Seq > selected.Header.Seq:
			return &Discontinuity{selected, e, true}
		case other && first == nil:
			first = &Discontinuity{selected, e, false}
		}
	}
	return first
}
