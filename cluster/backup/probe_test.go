package backup

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestProbe(t *testing.T) {
	location := Directory{Path: t.TempDir(), AllowLocalDisk: true}
	if err := newFixture(location).Probe(t.Context()); err != nil {
		t.Fatal(err)
	}
	if left, err := os.ReadDir(location.Path); err != nil || len(left) > 0 {
		t.Errorf("left %v, %v", left, err)
	}
	for op, want := range map[string]string{
		"list": "list ", "open": "cannot read domicile-probe-", "delete": "cannot delete domicile-probe-",
	} {
		if err := newFixture(newFailingLocation(location, op)).Probe(t.Context()); err == nil ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	newFixture(location).run(t)
	other := newFixture(location)
	other.Identity.Cluster = "c2"
	if err := other.Probe(t.Context()); err == nil || !strings.Contains(err.Error(), "a separate backup location") {
		t.Errorf("the location of another cluster: %v", err)
	}
}

// Not even root can create files in /proc/sys, so it stands in for a read-only mount.
func TestCheck_rejectsUnwritableDirectory(t *testing.T) {
	if err := newFixture(Directory{Path: "/proc/sys"}).Check(t.Context()); err == nil ||
		!strings.Contains(err.Error(), "/proc/sys") {
		t.Errorf("got %v", err)
	}
}

func TestIsOnDataVolume(t *testing.T) {
	// /dev/shm is a separate file system, like a data volume.
	volume, err := os.MkdirTemp("/dev/shm", "domicile-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(volume)
	for data, want := range map[string]bool{volume: true, filepath.Join(volume, "not-yet"): true, "/etc": false} {
		f := newFixture(Directory{Path: volume, DataDir: data})
		if got := f.IsOnDataVolume(t.Context()); got != want {
			t.Errorf("with the data in %s: got %t", data, got)
		}
		f.run(t) // Sharing the volume causes only a warning, so backups still succeed.
	}
}
