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

// A copy has one organization as it was when it was deleted. It has the format of a backup, and another extension, so that the schedule,
// the guards and earlier releases never take it for a backup of the region.
const copyExtension = ".deleted"

// IsCopy reports whether a file's name or path is that of a copy.
func IsCopy(name string) bool { return strings.HasSuffix(name, copyExtension) }

// CopyNamed parses the name of a copy.
func (s *Store) CopyNamed(name string) (Backup, bool) {
	rest, ours := strings.CutPrefix(name, s.Identity.Region+"-")
	rest, isCopy := strings.CutSuffix(rest, copyExtension)
	moment, seq, _ := strings.Cut(rest, "-")
	at, err := time.Parse(timeFormat, moment)
	return Backup{name, at}, ours && isCopy && err == nil && seq != "" && strings.Trim(seq, "0123456789") == ""
}

// Copies returns the copies of deleted organizations, the newest first. It returns within QuickTimeout.
func (s *Store) Copies(ctx context.Context) ([]Backup, error) {
	c, err := s.quickContents(ctx)
	return s.copiesIn(c), err
}

func (s *Store) copiesIn(c contents) (copies []Backup) {
	for _, name := range slices.Backward(c.names) {
		if b, ok := s.CopyNamed(name); ok {
			copies = append(copies, b)
		}
	}
	return copies
}

// AddCopy saves the copy of an organization and verifies it. The seq makes its name unique, so it neither waits for a backup nor delays one.
func (s *Store) AddCopy(ctx context.Context, now time.Time, seq uint64, write func(io.Writer) error) (Backup, error) {
	now = now.UTC().Truncate(time.Second)
	made := Backup{fmt.Sprintf("%s-%s-%d%s", s.Identity.Region, now.Format(timeFormat), seq, copyExtension), now}
	err := s.within(ctx, runTimeout, func(ctx context.Context) error {
		if _, _, err := s.admit(ctx); err != nil {
			return err
		}
		return s.write(ctx, made, func(_ context.Context, to io.WriteCloser) error {
			if err := write(to); err != nil {
				return err
			}
			return to.Close()
		})
	})
	if err != nil {
		return Backup{}, err
	}
	return made, nil
}

// expiredCopies returns this ledger's copies that are older than any backup may be, and unfinished ones.
func (k *Keeper) expiredCopies(ctx context.Context, c contents, lineage Lineage) (names []string, errs []error) {
	for _, name := range c.names {
		begun, _, _ := strings.Cut(name, copyExtension+".")
		b, ok := k.CopyNamed(begun + copyExtension)
		if ok && strings.HasSuffix(name, ".partial") && k.Now().Sub(b.At) > 2*runTimeout {
			names = append(names, name)
		}
	}
	for _, b := range k.copiesIn(c) {
		if k.Now().Sub(b.At) <= k.Retention.longest() || b.At.Before(lineage.Since.Truncate(time.Second)) {
			continue
		}
		switch l, err := k.label(ctx, b.Name); {
		case errors.Is(err, errArchived), damaged(err), err == nil && k.ofLedger(l, lineage):
			names = append(names, b.Name)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			errs = append(errs, err)
		}
	}
	return names, errs
}
