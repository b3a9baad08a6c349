package storage

import (
	"sync/atomic"
	"testing"

	"github.com/hashicorp/raft"
)

// deletionCounter counts the transactions that delete entries.
type deletionCounter struct{ atomic.Int64 }

func (c *deletionCounter) Call(op string, call func() error) error {
	if op == OpDeleteRange {
		c.Add(1)
	}
	return call()
}

func TestDeleteRange_splitsOnlyDeletionsOfOldEntries(t *testing.T) {
	t.Parallel()
	// The log has a gap, as it does after a node has installed a snapshot.
	const beforeGap, afterGap, last = 3 * trimEntries, 20 * trimEntries, 22 * trimEntries
	tests := map[string]struct {
		from, to     uint64
		transactions int64
	}{
		"one step":           {1, trimEntries, 1},
		"one more entry":     {1, trimEntries + 1, 2},
		"up to the gap":      {1, afterGap - 1, 4},
		"across the gap":     {1, afterGap + 1, 4},
		"conflicting suffix": {2, last, 1},
		"whole log":          {1, last, 1},
		"middle":             {2, beforeGap, 1},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			bench, deletions := newFixture(t), new(deletionCounter)
			bench.settings.Faults = deletions
			s := bench.open(t)
			defer closeStorage(t, s)
			entries := append(newLogEntries(1, beforeGap, 1), newLogEntries(afterGap, last, 1)...)
			storeEntries(t, s.Logs, entries)
			requireNoError(t, s.Logs.DeleteRange(test.from, test.to))
			if got := deletions.Load(); got != test.transactions {
				t.Errorf("used %d transactions, want %d", got, test.transactions)
			}
			for _, entry := range entries {
				var want error
				if test.from <= entry.Index && entry.Index <= test.to {
					want = raft.ErrLogNotFound
				}
				if err := s.Logs.GetLog(entry.Index, new(raft.Log)); err != want {
					t.Fatalf("GetLog(%d) = %v, want %v", entry.Index, err, want)
				}
			}
		})
	}
}
