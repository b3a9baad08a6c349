package storage

import (
	"strings"
	"testing"
)

// A release up to v0.19 could keep stale entries below a snapshot. They remain if that snapshot is removed.
func TestOpen_explainsAGapAboveTheNewestSnapshot(t *testing.T) {
	for _, snapshot := range []uint64{0, 3, 20} {
		bench := newFixture(t)
		s := bench.open(t)
		if snapshot > 0 {
			takeSnapshot(t, s.Snapshots, snapshot, 1, []byte("state"))
		}
		storeEntries(t, s.resealer.log, append(newLogEntries(1, 10, 1), newLogEntries(500, 505, 2)...))
		closeStorage(t, s)
		if _, err := bench.tryOpen(); err == nil || !strings.Contains(err.Error(), "log entries are missing") {
			t.Errorf("with a snapshot at %d, Open returned %v", snapshot, err)
		}
	}
}
