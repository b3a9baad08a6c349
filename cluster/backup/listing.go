package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// listing describes the files in a backup location.
type listing struct {
	names   []string // names of all files, sorted
	backups []Backup // this region's backups, newest first
}

func (s *Store) listFiles(ctx context.Context) (listing, error) {
	names, err := s.Location.List(ctx, "")
	if err != nil {
		return listing{}, fmt.Errorf("list %s: %w", s.Location, err)
	}
	slices.Sort(names)
	backups := parseBackupNames(names, s.Identity.Region)
	for i := range backups {
		_, backups[i].BeforeRestore = slices.BinarySearch(names, undoFileName(backups[i].Name))
	}
	return listing{names, backups}, nil
}

// keepFileName returns the name of a backup's keep file, a marker that protects the backup from deletion. The name must
// not contain ".backup.", because earlier releases treat such files as unfinished backups and delete them.
func keepFileName(b Backup) string { return strings.TrimSuffix(b.Name, extension) + ".keep" }

// hasKeepFile reports whether b is protected from deletion by a keep file.
func (list listing) hasKeepFile(b Backup) bool {
	_, ok := slices.BinarySearch(list.names, keepFileName(b))
	return ok
}

// backupsWithoutKeepFile returns the backups that are not protected from deletion, newest first.
func (list listing) backupsWithoutKeepFile() []Backup {
	return slices.DeleteFunc(slices.Clone(list.backups), list.hasKeepFile)
}

// newestTime returns the time of the newest backup that is not from the future, or the zero time if there is none.
func (list listing) newestTime(now time.Time) time.Time {
	for _, b := range list.backups {
		if !isFromFuture(b.At, now) {
			return b.At
		}
	}
	return time.Time{}
}
