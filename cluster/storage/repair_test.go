package storage

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

func TestOpen_repairsLogToMatchSnapshot(t *testing.T) {
	t.Parallel()
	tests := map[string]struct {
		entries  []*raft.Log
		index    uint64 // snapshot index, or 0 for no snapshot
		term     uint64
		wantLast uint64 // last log index after the repair, or 0 for an empty log
		wantErr  string
	}{
		"new":                             {nil, 0, 0, 0, ""},
		"no snapshot yet":                 {newLogEntries(1, 20, 1), 0, 0, 20, ""},
		"matches the snapshot":            {newLogEntries(1, 20, 1), 10, 1, 20, ""},
		"matches the snapshot, compacted": {newLogEntries(11, 20, 1), 10, 1, 20, ""},
		"only a snapshot":                 {nil, 10, 1, 0, ""},
		"shorter than the snapshot":       {newLogEntries(1, 5, 1), 10, 2, 0, ""},
		"contradicts the snapshot":        {newLogEntries(1, 20, 1), 10, 2, 0, ""},
		"contradicts at its last entry":   {newLogEntries(1, 10, 1), 10, 2, 0, ""},
		"contradicts at its first entry":  {newLogEntries(10, 20, 3), 10, 4, 0, ""},
		"gap after a restored backup":     {append(newLogEntries(1, 9, 1), newLogEntries(11, 20, 1)...), 10, 1, 20, ""},
		"gap between snapshot and log":    {newLogEntries(12, 20, 1), 10, 1, 0, "begins at entry 12"},
		"compacted without any snapshot":  {newLogEntries(12, 20, 1), 0, 0, 0, "ends at entry 0"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bench := newFixture(t)
			s := bench.open(t)
			if len(test.entries) > 0 {
				storeEntries(t, s.Logs, test.entries)
			}
			if test.index > 0 {
				takeSnapshot(t, s.Snapshots, test.index, test.term, []byte("state"))
			}
			closeStorage(t, s)

			s, err := bench.tryOpen()
			if test.wantErr != "" {
				assertErrorContains(t, err, test.wantErr, "rejoin the cluster")
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			defer closeStorage(t, s)
			if last, err := s.Logs.LastIndex(); last != test.wantLast || err != nil {
				t.Errorf("the log ends at %d, %v, want %d", last, err, test.wantLast)
			}
			repaired := strings.Contains(bench.log.String(), "deleted a log that conflicted")
			if want := strings.HasPrefix(name, "contradicts"); repaired != want {
				t.Errorf("repaired: %v, want %v", repaired, want)
			}
		})
	}
}

// A release up to v0.19 kept the entries below an installed snapshot, even after the node had taken a later one.
func TestOpen_deletesEntriesBelowAGap(t *testing.T) {
	for _, test := range []struct{ resumesAt, snapshot, wantFirst uint64 }{{10, 30, 1}, {11, 30, 11}, {21, 20, 21}, {21, 21, 21}, {21, 30, 21}} {
		bench := newFixture(t)
		s := bench.open(t)
		storeEntries(t, s.Logs, append(newLogEntries(1, 9, 1), newLogEntries(test.resumesAt, 40, 2)...))
		takeSnapshot(t, s.Snapshots, test.snapshot, 2, []byte("state"))
		closeStorage(t, s)

		s = bench.open(t)
		first, _ := s.Logs.FirstIndex()
		if last, _ := s.Logs.LastIndex(); first != test.wantFirst || last != 40 {
			t.Errorf("%+v: the log has entries %d to %d", test, first, last)
		}
		closeStorage(t, s)
	}
}

// A failed write can leave stale entries at the end of the log. They must be removed, because elections compare logs by
// their last entry.
func TestOpen_truncatesLogTailWithLowerTerm(t *testing.T) {
	log := func(terms ...uint64) (entries []*raft.Log) {
		for i, term := range terms {
			entries = append(entries, newLogEntries(uint64(i)+1, uint64(i)+1, term)...)
		}
		return entries
	}
	long := append(newLogEntries(1, 200, 3), newLogEntries(201, 264, 2)...) // the longest tail that one write can leave
	tests := map[string]struct {
		entries  []*raft.Log
		index    uint64 // snapshot index, or 0 for no snapshot
		term     uint64
		wantLast uint64
	}{
		"two entries":                  {log(5, 7, 5, 5), 0, 0, 2},
		"one entry":                    {log(5, 5, 7, 6), 0, 0, 3},
		"entries of two terms":         {log(5, 9, 6, 7), 0, 0, 2},
		"longest tail":                 {long, 0, 0, 200},
		"after a snapshot":             {log(5, 7, 7, 5, 5), 2, 7, 3},
		"all entries after a snapshot": {log(5, 7, 5, 5), 2, 7, 2},
		"in order":                     {log(1, 1, 2, 5, 5), 0, 0, 5},
		// the entries may have been committed, so nothing is removed
		"followed by a newer leader": {log(5, 7, 5, 8), 0, 0, 4},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bench := newFixture(t)
			s := bench.open(t)
			storeEntries(t, s.Logs, test.entries)
			if test.index > 0 {
				takeSnapshot(t, s.Snapshots, test.index, test.term, []byte("state"))
			}
			closeStorage(t, s)
			for range 2 { // the second start must not truncate again
				s = bench.open(t)
				if last, err := s.Logs.LastIndex(); last != test.wantLast || err != nil {
					t.Errorf("the log ends at %d, %v, want %d", last, err, test.wantLast)
				}
				closeStorage(t, s)
			}
			want := 0
			if test.wantLast != uint64(len(test.entries)) {
				want = 1
			}
			if got := strings.Count(bench.log.String(), "truncated uncommitted entries"); got != want {
				t.Errorf("the truncation was logged %d times, want %d", got, want)
			}
		})
	}
}

func TestOpen_ignoresADamagedEntryBelowTheSnapshot(t *testing.T) {
	bench := newFixture(t)
	s := bench.open(t)
	storeEntries(t, s.Logs, newLogEntries(1, 20, 1))
	takeSnapshot(t, s.Snapshots, 10, 1, []byte("state"))
	closeStorage(t, s)
	db, err := bbolt.Open(filepath.Join(bench.dir, boltFile), 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bbolt.Tx) error { return tx.Bucket([]byte("logs")).Put([]byte{7: 5}, []byte("damaged")) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	closeStorage(t, bench.open(t))
}
