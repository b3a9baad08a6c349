package backup

import (
	"slices"
	"strings"
	"time"
)

// Backup is a backup in a place.
type Backup struct {
	Name string
	At   time.Time // when it was taken
}

const (
	extension  = ".backup"
	timeFormat = "20060102T150405Z"
)

// backupFileName names the file of a backup: region, and when it was taken, in UTC.
func backupFileName(region string, at time.Time) string {
	return region + "-" + at.UTC().Format(timeFormat) + extension
}

// parseBackupNames returns the backups of a region among the names of files, the newest first.
func parseBackupNames(names []string, region string) (files []Backup) {
	for _, name := range names {
		rest, hasPrefix := strings.CutPrefix(name, region+"-")
		timestamp, hasSuffix := strings.CutSuffix(rest, extension)
		if at, err := time.Parse(timeFormat, timestamp); hasPrefix && hasSuffix && err == nil {
			files = append(files, Backup{name, at})
		}
	}
	slices.SortFunc(files, func(a, b Backup) int { return b.At.Compare(a.At) })
	return files
}

// findAbandoned returns the files of backups that a node began long ago and never finished, because it was killed.
func findAbandoned(names []string, region string, now time.Time) (files []string) {
	for _, name := range names {
		base, _, _ := strings.Cut(name, extension+".")
		partial := base != name && strings.HasSuffix(name, ".partial")
		if parsed := parseBackupNames([]string{base + extension}, region); partial && len(parsed) > 0 && now.Sub(parsed[0].At) > 2*runTimeout {
			files = append(files, name)
		}
	}
	return files
}

// Retention says for how long backups are kept: all of the last Hours, one of each of the last Days, and one of each of the last Weeks.
type Retention struct{ Hours, Days, Weeks int }

const (
	day  = 24 * time.Hour
	week = 7 * day
)

// maxAge returns the longest of the three periods.
func (r Retention) maxAge() time.Duration {
	return max(time.Duration(r.Hours)*time.Hour, time.Duration(r.Days)*day, time.Duration(r.Weeks)*week)
}

// selectExpired returns the backups to delete. They are sorted newest first, and the newest always stays.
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
