package backup

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

var start = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

func newBackupAt(at time.Time) Backup { return Backup{Name: backupFileName("eu", at), At: at} }

// The test simulates a year of hourly backups and checks which ones remain.
func TestRetention_keepsHourlyDailyAndWeeklyBackups(t *testing.T) {
	keep := Retention{Hours: 48, Days: 30, Weeks: 12}
	var files []Backup
	now := start
	for range 365 * 24 {
		now = now.Add(time.Hour)
		files = slices.Insert(files, 0, newBackupAt(now))
		expired := keep.selectExpired(files, now)
		files = slices.DeleteFunc(files, func(f Backup) bool { return slices.Contains(expired, f) })
	}
	if oldest := now.Sub(files[len(files)-1].At); oldest > 12*week || oldest < 11*week {
		t.Errorf("the oldest backup is %s old", oldest)
	}
	for age := time.Duration(0); age <= 48*time.Hour; age += time.Hour {
		if !slices.Contains(files, newBackupAt(now.Add(-age))) {
			t.Errorf("no backup from %s ago", age)
		}
	}
	for days := range 30 {
		if !slices.ContainsFunc(files, func(f Backup) bool {
			return f.At.Truncate(day).Equal(now.Add(-time.Duration(days) * day).Truncate(day))
		}) {
			t.Errorf("no backup from %d days ago", days)
		}
	}
	if limit := 49 + 30 + 12; len(files) > limit {
		t.Errorf("%d files are kept, want at most %d", len(files), limit)
	}
}

// The newest backup is kept regardless of its age and of the retention settings.
func TestRetention_alwaysKeepsNewestBackup(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 1000 {
		keep := Retention{random.IntN(5), random.IntN(5), random.IntN(5)}
		var names []string
		for range 1 + random.IntN(50) {
			names = append(names, newBackupAt(start.Add(time.Duration(random.IntN(3000))*time.Hour)).Name)
		}
		slices.Sort(names)
		files := parseBackupNames(slices.Compact(names), "eu")
		if expired := keep.selectExpired(files, start.Add(10000*time.Hour)); slices.Contains(expired, files[0]) ||
			len(expired) != len(files)-1 {
			t.Fatalf("%+v: of %d files, %d expired; newest expired: %t", keep, len(files), len(expired),
				slices.Contains(expired, files[0]))
		}
	}
}

// Only this region's backup files are recognized, so no other file is ever deleted.
func TestParseBackupNames_ignoresOtherFiles(t *testing.T) {
	later := backupFileName("eu", start.Add(time.Hour))
	earlier := backupFileName("eu", start)
	names := []string{
		earlier, "notes.txt", ownerFileName, later, backupFileName("eu-west", start), backupFileName("us", start),
		later + ".123.partial", "eu-yesterday.backup",
		"eu-1-20260301T000000Z.backup", "eu.backup", "", "eu-20260301T000000Z.backup.gz",
	}
	var found []string
	for _, f := range parseBackupNames(names, "eu") {
		found = append(found, f.Name)
	}
	if want := []string{later, earlier}; !slices.Equal(found, want) {
		t.Errorf("backups are %q, want %q", found, want)
	}
}
