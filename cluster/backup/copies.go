package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"
	"time"
)

// copyExtension is the file extension for copies of deleted organizations. A copy is saved just before the deletion. It
// has the same format as a backup, but contains only that organization. The separate extension keeps the scheduler, the
// safety checks and earlier releases from mistaking a copy for a backup of the region.
const copyExtension = ".deleted"

// IsCopy reports whether a file name or path refers to a copy of a deleted organization.
func IsCopy(name string) bool { return strings.HasSuffix(name, copyExtension) }

// ParseCopyName parses the file name of a copy of a deleted organization. It reports whether the name is valid for this
// region.
func (s *Store) ParseCopyName(name string) (Backup, bool) {
	rest, hasPrefix := strings.CutPrefix(name, s.Identity.Region+"-")
	rest, isCopy := strings.CutSuffix(rest, copyExtension)
	timestamp, seq, _ := strings.Cut(rest, "-")
	at, err := time.Parse(timeFormat, timestamp)
	return Backup{Name: name, At: at}, hasPrefix && isCopy && err == nil && seq != "" && strings.Trim(seq, "0123456789") == ""
}

// ListCopies returns the copies of deleted organizations, newest first. It returns within QuickTimeout.
func (s *Store) ListCopies(ctx context.Context) ([]Backup, error) {
	list, err := s.listFilesWithTimeout(ctx)
	return s.parseCopyNames(list), err
}

func (s *Store) parseCopyNames(list listing) (copies []Backup) {
	for _, name := range slices.Backward(list.names) {
		if b, ok := s.ParseCopyName(name); ok {
			copies = append(copies, b)
		}
	}
	return copies
}

// AddCopy saves a copy of an organization and verifies the copy. The file name includes the seq and is therefore
// unique, so AddCopy can run concurrently with a backup.
func (s *Store) AddCopy(ctx context.Context, now time.Time, seq uint64, write func(io.Writer) error) (Backup, error) {
	now = now.UTC().Truncate(time.Second)
	file := Backup{Name: fmt.Sprintf("%s-%s-%d%s", s.Identity.Region, now.Format(timeFormat), seq, copyExtension), At: now}
	err := s.withTimeout(ctx, runTimeout, func(ctx context.Context) error {
		if _, _, err := s.checkCanWrite(ctx); err != nil {
			return err
		}
		return s.writeAndVerify(ctx, file, func(_ context.Context, to io.WriteCloser) error {
			if err := write(to); err != nil {
				return err
			}
			return to.Close()
		})
	})
	if err != nil {
		return Backup{}, err
	}
	return file, nil
}

// findExpiredCopies returns the names of the organization copies that should be deleted. A copy qualifies if it was
// abandoned partway through writing, or if it belongs to this ledger and is older than the longest retention period.
func (s *Scheduler) findExpiredCopies(ctx context.Context, list listing, lineage Lineage) (names []string, errs []error) {
	for _, name := range list.names {
		base, _, _ := strings.Cut(name, copyExtension+".")
		b, ok := s.ParseCopyName(base + copyExtension)
		if ok && strings.HasSuffix(name, ".partial") && s.Now().Sub(b.At) > 2*runTimeout {
			names = append(names, name)
		}
	}
	for _, b := range s.parseCopyNames(list) {
		if s.Now().Sub(b.At) <= s.Retention.maxAge() || b.At.Before(lineage.Since.Truncate(time.Second)) {
			continue
		}
		switch header, err := s.readHeader(ctx, b.Name); {
		case errors.Is(err, errArchived), isDamaged(err), err == nil && s.belongsToLedger(header, lineage):
			names = append(names, b.Name)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			errs = append(errs, err)
		}
	}
	return names, errs
}
