package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// listing is what a location holds.
type listing struct {
	names   []string // of all files, sorted
	backups []Backup // of the region, the newest first
}

func (s *Store) listFiles(ctx context.Context) (listing, error) {
	names, err := s.Location.List(ctx)
	if err != nil {
		return listing{}, fmt.Errorf("list %s: %w", s.Location, err)
	}
	slices.Sort(names)
	return listing{names, parseBackupNames(names, s.Identity.Region)}, nil
}

// keepFileName returns the name of a backup's keep file. It must not contain ".backup.": earlier releases delete such files as unfinished.
func keepFileName(b Backup) string { return strings.TrimSuffix(b.Name, extension) + ".keep" }

// hasKeepFile reports whether a backup has a keep file.
func (c listing) hasKeepFile(b Backup) bool {
	_, ok := slices.BinarySearch(c.names, keepFileName(b))
	return ok
}

// withoutKeepFile returns the backups without a keep file, the newest first.
func (c listing) withoutKeepFile() []Backup {
	return slices.DeleteFunc(slices.Clone(c.backups), c.hasKeepFile)
}
