package backup

import (
	"slices"
	"strings"
	"time"
)

// Backup identifies a backup file in a location.
type Backup struct {
	Name string
	At   time.Time // the time in the name; see Store.add

	BeforeRestore bool // the backup was taken so that a restore can be undone
}

const (
	extension  = ".backup"
	timeFormat = "20060102T150405Z"
)

// backupFileName returns the file name of a backup. The name consists of the region and the backup's time in UTC.
func backupFileName(region string, at time.Time) string {
	return region + "-" + at.UTC().Format(timeFormat) + extension
}

// parseBackupNames parses the given file names and returns the region's backups, newest first.
func parseBackupNames(names []string, region string) (files []Backup) {
	for _, name := range names {
		rest, hasPrefix := strings.CutPrefix(name, region+"-")
		timestamp, hasSuffix := strings.CutSuffix(rest, extension)
		if at, err := time.Parse(timeFormat, timestamp); hasPrefix && hasSuffix && err == nil {
			files = append(files, Backup{Name: name, At: at})
		}
	}
	slices.SortFunc(files, compareNewestFirst)
	return files
}

func compareNewestFirst(a, b Backup) int { return b.At.Compare(a.At) }

// findAbandonedBackups returns the names of old partial backups, which a node leaves behind if it is killed while writing.
func findAbandonedBackups(names []string, region string, now time.Time) (files []string) {
	for _, name := range names {
		base, _, _ := strings.Cut(name, extension+".")
		partial := base != name && strings.HasSuffix(name, ".partial")
		if parsed := parseBackupNames([]string{base + extension}, region); partial && len(parsed) > 0 &&
			now.Sub(parsed[0].At) > 2*runTimeout {
			files = append(files, name)
		}
	}
	return files
}

// Retention specifies how long backups are kept. All backups are kept for the given number of hours, daily backups for
// the given number of days, and weekly backups for the given number of weeks.
type Retention struct{ Hours, Days, Weeks int }

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// maxAge returns the longest of the three retention periods.
func (r Retention) maxAge() time.Duration {
	return max(time.Duration(r.Hours)*time.Hour, time.Duration(r.Days)*day, time.Duration(r.Weeks)*week)
}

// selectExpired returns the backups to delete. The files must be sorted newest first. The newest backup is always kept.
func (r Retention) selectExpired(files []Backup, now time.Time) (expired []Backup) {
	type period struct {
		begin  time.Time
		length time.Duration
	}
	covered := make(map[period]bool)
	for i, f := range files {
		age := now.Sub(f.At)
		keep := i == 0 || age <= time.Duration(r.Hours)*time.Hour
		for length, count := range map[time.Duration]int{day: r.Days, week: r.Weeks} {
			slot := period{f.At.Truncate(length), length}
			if age <= time.Duration(count)*length && !covered[slot] {
				covered[slot], keep = true, true
			}
		}
		if !keep {
			expired = append(expired, f)
		}
	}
	return expired
}

// selectExpiredWithUnreadable is like selectExpired, but also takes the backups whose headers cannot be read. They expire
// as usual, but never replace one of the other files as the daily or weekly backup.
func (r Retention) selectExpiredWithUnreadable(files, unreadable []Backup, now time.Time) []Backup {
	all := slices.Concat(files, unreadable)
	slices.SortFunc(all, compareNewestFirst)
	expired := r.selectExpired(files, now)
	for _, f := range r.selectExpired(all, now) {
		if slices.Contains(unreadable, f) {
			expired = append(expired, f)
		}
	}
	return expired
}
