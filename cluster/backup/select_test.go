package backup

import (
	"strings"
	"testing"
	"time"
)

func TestSelect_warnsAboutBackupOfEmptyRegion(t *testing.T) {
	for name, test := range map[string]struct {
		lost, next Lineage
		seq        uint64 // initial seq of the region that replaces the original one
		startOver  bool
		want       string
	}{
		"the same region":                  {lost: Lineage{Founded: start}, next: Lineage{Founded: start}, seq: 2000},
		"restored to an older backup":      {lost: Lineage{Founded: start}, next: Lineage{Founded: start}},
		"an earlier release":               {seq: 2000},
		"emptied under an earlier release": {want: "serious"},
		"emptied, then grown larger":       {seq: 1002, want: "warning"},
		"emptied, then restored from its own backup": {
			lost: Lineage{Founded: start}, next: Lineage{Founded: start.Add(day), Restored: true}, want: "serious",
		},
		"started over on purpose": {
			lost: Lineage{Founded: start}, next: Lineage{Founded: start.Add(day)}, startOver: true, want: "warning",
		},
		"started over, after an earlier release": {
			next: Lineage{Founded: start.Add(day)}, seq: 2000, startOver: true, want: "warning",
		},
	} {
		t.Run(name, func(t *testing.T) {
			lost := newFixture(Directory{Path: t.TempDir(), AllowLocalDisk: true})
			lost.lineage, lost.seq = test.lost, 1001
			lost.runForHours(t, 3)
			last := backupFileName("eu", lost.now)
			f := lost.newEmptyReplacementRegion()
			f.lineage = test.next
			f.seq = test.seq
			f.Retention.Hours = 100
			if test.startOver {
				f.startOver(t)
			}
			if test.next == (Lineage{}) {
				f.Store.Lineage = nil // Earlier releases do not check the lineage.
			}
			f.runForHours(t, 3)
			newest := backupFileName("eu", f.now)
			for _, wanted := range []string{Latest, f.now.Add(time.Minute).Format(time.RFC3339)} {
				found, gap, err := f.Select(t.Context(), wanted, f.now)
				got := ""
				if gap != nil {
					got = map[bool]string{true: "serious", false: "warning"}[gap.Serious]
					if text := gap.String(); !strings.Contains(text, newest) || !strings.Contains(text, last) {
						t.Errorf("%s: the warning does not name both backups: %s", wanted, text)
					}
				}
				if err != nil || found.Name != newest || got != test.want {
					t.Errorf("%s: got %s, %q, %v; want %s, %q", wanted, found.Name, got, err, newest, test.want)
				}
			}
			if found, gap, err := f.Select(t.Context(), newest, f.now); err != nil || found.Name != newest ||
				(gap != nil) != (test.want != "") || gap != nil && gap.Serious {
				t.Errorf("by name: %v, %v, %v", found, gap, err)
			}
		})
	}
}

func TestSelect_latestRejectsOutdatedBackupWithFutureTime(t *testing.T) {
	f := newFixture(Directory{Path: t.TempDir(), AllowLocalDisk: true})
	future, err := f.Add(t.Context(), f.now.Add(week), f.Take)
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := f.Select(t.Context(), Latest, f.now); err != nil {
		t.Errorf("the only backup: %v", err)
	}
	f.runForHours(t, 3)
	if _, _, err := f.Select(t.Context(), Latest, f.now); err == nil || !strings.Contains(err.Error(), backupFileName("eu", f.now)) {
		t.Errorf("got %v, want an error that names the last scheduled backup", err)
	}
	if _, _, err := f.Select(t.Context(), future.Name, f.now); err != nil {
		t.Errorf("by name: %v", err)
	}
}

func TestSelect_failsForMissingOrUnreadableBackups(t *testing.T) {
	f, backups := newRegionWithBackups(t)
	for _, wanted := range []string{"", "../" + backups[0], ownerFileName, "2001-01-01T00:00:00Z"} {
		if found, _, err := f.Select(t.Context(), wanted, f.now); err == nil {
			t.Errorf("%q selects %s", wanted, found.Name)
		}
	}
	f.Location = newFailingLocation(f.Location, "open", backups[0])
	if found, _, err := f.Select(t.Context(), Latest, f.now); err == nil {
		t.Errorf("selected %s, although an older backup could not be compared", found.Name)
	}
	f.Location = Directory{Path: t.TempDir(), AllowLocalDisk: true}
	if _, _, err := f.Select(t.Context(), Latest, f.now); err == nil || !strings.Contains(err.Error(), "no backups") {
		t.Errorf("an empty location: %v", err)
	}
}

func FuzzFindBackupIndex(f *testing.F) {
	backups := []Backup{newBackupAt(start.Add(time.Hour)), newBackupAt(start)}
	for _, seed := range []string{backups[1].Name, "2026-03-01 00:30", "2026-03-01T01:00:00Z", Latest} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, wanted string) {
		// A time that selects the newer backup must fall back to the older backup if the newer one is removed.
		if FindBackupIndex(backups, wanted) == 0 && wanted != backups[0].Name && FindBackupIndex(backups[1:], wanted) != 0 {
			t.Errorf("%q selects only the newer backup", wanted)
		}
	})
}
