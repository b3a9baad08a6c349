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

// nameOf names the file of a backup: region, and when it was taken, in UTC.
func nameOf(region string, at time.Time) string {
	return region + "-" + at.UTC().Format(timeFormat) + extension
}

// backupsIn returns the backups of a region among the names of files, the newest first.
func backupsIn(names []string, region string) (files []Backup) {
	for _, name := range names {
		rest, ours := strings.CutPrefix(name, region+"-")
		moment, whole := strings.CutSuffix(rest, extension)
		if at, err := time.Parse(timeFormat, moment); ours && whole && err == nil {
			files = append(files, Backup{name, at})
		}
	}
	slices.SortFunc(files, func(a, b Backup) int { return b.At.Compare(a.At) })
	return files
}

// abandoned returns the files of backups that a node began long ago and never finished, because it was killed.
func abandoned(names []string, region string, now time.Time) (files []string) {
	for _, name := range names {
		begun, _, _ := strings.Cut(name, extension+".")
		partial := begun != name && strings.HasSuffix(name, ".partial")
		if of := backupsIn([]string{begun + extension}, region); partial && len(of) > 0 && now.Sub(of[0].At) > 2*runTimeout {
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

// longest returns the longest of the three periods.
func (r Retention) longest() time.Duration {
	return max(time.Duration(r.Hours)*time.Hour, time.Duration(r.Days)*day, time.Duration(r.Weeks)*week)
}

// expired returns the backups to delete. They are sorted newest first, and the newest always stays.
func (r Retention) expired(files []Backup, now time.Time) (expired []Backup) {
	type period struct {
		begin  time.Time
		length time.Duration
	}
	covered := make(map[period]bool)
	for i, f := range files {
		age := now.Sub(f.At)
		keep := i == 0 || age <= time.Duration(r.Hours)*time.Hour
		for length, count := range map[time.Duration]int{day: r.Days, week: r.Weeks} {
			of := period{f.At.Truncate(length), length}
			if age <= time.Duration(count)*length && !covered[of] {
				covered[of], keep = true, true
			}
		}
		if !keep {
			expired = append(expired, f)
		}
	}
	return expired
}
