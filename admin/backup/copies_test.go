package backup

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func (w *fixture) addCopy(t *testing.T) (Backup, error) {
	w.seq++
	return w.AddCopy(t.Context(), w.now, w.seq, func(out io.Writer) error {
		err := json.NewEncoder(out).Encode(Header{w.Identity.Region, w.Identity.Cluster, w.seq, w.lineage.Founded})
		_, writeErr := io.WriteString(out, backupBody)
		return errors.Join(err, writeErr)
	})
}

func TestCopy_isNotTreatedAsBackupAndExpires(t *testing.T) {
	location := Directory{Path: t.TempDir(), AllowLocalDisk: true}
	w := newFixture(location)
	saved, err := w.addCopy(t)
	if err != nil {
		t.Fatal(err)
	}
	partial := saved.Name + ".1.partial"
	if err := os.WriteFile(filepath.Join(location.Path, partial), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (&BootstrapGuard{Store: w.Store}).Check(t.Context()); err != nil {
		t.Errorf("the bootstrap guard treated the copy as a backup: %v", err)
	}
	if w.run(t); w.taken != 1 {
		t.Error("the scheduler treated the copy as a backup")
	}
	w.runHours(t, 2)
	if copies, err := w.Copies(t.Context()); err != nil || !slices.Equal(copies, []Backup{saved}) ||
		!slices.Contains(w.files(t), partial) {
		t.Errorf("files within the retention period: %q, %v", w.files(t), err)
	}
	if w.runHours(t, 1); slices.Contains(w.files(t), saved.Name) || slices.Contains(w.files(t), partial) {
		t.Errorf("files after the retention period: %q", w.files(t))
	}
}

func TestCopy_isNotDeletedByAnotherLedger(t *testing.T) {
	location := Directory{Path: t.TempDir(), AllowLocalDisk: true}
	lost, successor := newFixture(location), newFixture(location)
	successor.lineage.Founded = start.Add(time.Minute)
	saved, err := lost.addCopy(t)
	if err != nil {
		t.Fatal(err)
	}
	if successor.runHours(t, 5); !slices.Contains(successor.files(t), saved.Name) {
		t.Error("another ledger deleted the copy")
	}
	_, err = lost.addCopy(t)
	if _, ok := errors.AsType[*EarlierRegionError](err); !ok {
		t.Errorf("saving a copy next to another ledger's backups: %v", err)
	}
}
