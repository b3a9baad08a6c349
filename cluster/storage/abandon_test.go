package storage

import (
	"os"
	"path/filepath"
	"testing"

	"domicile/internal/seal"
)

func TestAbandon_nextStartMovesTheDataAsideEvenAfterAnInterruption(t *testing.T) {
	id := seal.Identity{Region: "us", Cluster: "cluster", Node: "us-1"}
	for name, alreadyMoved := range map[string][]string{
		"not started": nil, "after the log": {boltFile}, "before the marker": {boltFile, snapshotDirectory},
	} {
		t.Run(name, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			dir := t.TempDir()
			old, _, err := LoadNodeFile(dir, id)
			must(err)
			must(os.WriteFile(filepath.Join(dir, boltFile), []byte("log"), 0o600))
			must(os.Mkdir(filepath.Join(dir, snapshotDirectory), 0o700))
			aside, err := Abandon(dir, old)
			must(err)
			for _, name := range alreadyMoved {
				must(os.MkdirAll(aside, 0o700))
				must(os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)))
			}
			must(CheckDataDir(dir, seal.GenerateKeyring(), id))

			next, created, err := LoadNodeFile(dir, id)
			must(err)
			kept, err := ReadNodeFile(aside, id)
			must(err)
			if log, _ := os.ReadFile(filepath.Join(aside, boltFile)); next == old || !created || kept.Incarnation != old || string(log) != "log" {
				t.Errorf("the incarnation went from %s to %s. The directory %s has %+v and the log %q", old, next, aside, kept, log)
			}
			for _, name := range []string{boltFile, snapshotDirectory, abandonedFile} {
				if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
					t.Errorf("%s is still in the data directory", name)
				}
			}
		})
	}
}
