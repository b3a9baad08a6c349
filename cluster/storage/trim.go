package storage

import "github.com/hashicorp/raft"

// trimEntries is the number of old entries that are deleted in one transaction.
const trimEntries = 256

// trimmingLog deletes old entries in small transactions, so that new entries can be stored in between. After a snapshot, Raft
// deletes tens of thousands of entries at once, and bbolt must read each of their pages, often from disk.
type trimmingLog struct{ raft.LogStore }

// DeleteRange implements raft.LogStore. It splits only a deletion from the start of the log, where an interruption leaves no
// gap. A deletion that includes the last entry removes conflicting entries, and must be atomic.
func (l trimmingLog) DeleteRange(from, to uint64) error {
	for {
		first, err := l.FirstIndex()
		if err != nil {
			return err
		}
		last, err := l.LastIndex()
		if err != nil {
			return err
		}
		end := first + trimEntries - 1
		if from > first || to >= last || to <= end {
			return l.LogStore.DeleteRange(from, to)
		}
		if err := l.LogStore.DeleteRange(from, end); err != nil {
			return err
		}
	}
}
