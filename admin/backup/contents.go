package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// contents is what a location holds.
type contents struct {
	names   []string // of all files, sorted
	backups []Backup // of the region, the newest first
}

func (s *Store) contents(ctx context.Context) (contents, error) {
	names, err := s.Place.List(ctx)
	if err != nil {
		return contents{}, fmt.Errorf("list %s: %w", s.Place, err)
	}
	slices.Sort(names)
	return contents{names, backupsIn(names, s.Identity.Region)}, nil
}

// keepName returns the name of a backup's keep file. It must not contain ".backup.": earlier releases delete such files as unfinished.
func keepName(b Backup) string { return strings.TrimSuffix(b.Name, extension) + ".keep" }

// kept reports whether a backup has a keep file.
func (c contents) kept(b Backup) bool {
	_, ok := slices.BinarySearch(c.names, keepName(b))
	return ok
}

// unkept returns the backups without a keep file, the newest first.
func (c contents) unkept() []Backup { return slices.DeleteFunc(slices.Clone(c.backups), c.kept) }
