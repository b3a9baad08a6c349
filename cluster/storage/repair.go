package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"

	"github.com/hashicorp/raft"
)

// repairLog makes the log consistent with the newest snapshot, which may be nil.
//
// If the log entry at the snapshot's index has a different term than the snapshot, neither that entry nor any later one
// was committed. The snapshot covers all earlier entries, so the whole log is deleted. Without this repair, Raft would
// install the leader's snapshot repeatedly and never catch up (hashicorp/raft issue 697).
func repairLog(config Config, logs raft.LogStore, runEnds []uint64, newest *raft.SnapshotMeta) error {
	logs = decodedLog{logs, filepath.Join(config.Dir, boltFile)}
	logger := config.Logger
	first, err := logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("cannot read the log: %w", err)
	}
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("cannot read the log: %w", err)
	}
	var covered uint64
	if newest != nil {
		covered = newest.Index
	}
	if first > covered+1 {
		return &DamageError{config.Dir, fmt.Errorf("log entries are missing: the log begins at entry %d, but the newest snapshot ends at entry %d", first, covered)}
	}
	if newest == nil {
		return truncateStaleTail(logs, 0, 0, last, logger)
	}
	var entry raft.Log
	err = logs.GetLog(newest.Index, &entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return fmt.Errorf("cannot read log entry %d: %w", newest.Index, err)
	}
	if err != nil || entry.Term == newest.Term {
		if err := deleteBelowGap(logs, runEnds, newest.Index, logger); err != nil {
			return err
		}
		return truncateStaleTail(logs, newest.Index, newest.Term, last, logger)
	}
	if err := logs.DeleteRange(first, last); err != nil {
		return fmt.Errorf("cannot delete the log that conflicts with snapshot %s: %w", newest.ID, err)
	}
	logger.Warn("deleted a log that conflicted with the newest snapshot; no committed entries were lost",
		"first", first, "last", last, "snapshot", newest.ID, "entry_term", entry.Term, "snapshot_term", newest.Term)
	return nil
}

// checkNoGap returns an error if the repaired log lacks an entry after the newest snapshot, which would make Raft panic. Stale
// entries below a snapshot that was removed hide such a gap from repairLog.
func checkNoGap(dir string, logs raft.LogStore, runEnds []uint64, newest *raft.SnapshotMeta) error {
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("cannot read the log: %w", err)
	}
	for _, end := range runEnds {
		if newest != nil {
			end = max(end, newest.Index)
		}
		if end < last && errors.Is(logs.GetLog(end+1, new(raft.Log)), raft.ErrLogNotFound) {
			return &DamageError{dir, fmt.Errorf("log entries are missing after entry %d, and no snapshot covers them", end)}
		}
	}
	return nil
}

// deleteBelowGap deletes the entries below the last gap at or before an index. The node has installed a snapshot over them, so
// they may be stale. They remain if the node stopped just then, or ran v0.19 or earlier.
func deleteBelowGap(logs raft.LogStore, runEnds []uint64, index uint64, logger *slog.Logger) error {
	runs, _ := slices.BinarySearch(runEnds, index)
	if runs == 0 {
		return nil
	}
	last := runEnds[runs-1]
	if err := logs.DeleteRange(0, last); err != nil {
		return fmt.Errorf("cannot delete the log entries up to %d, which a snapshot has replaced: %w", last, err)
	}
	logger.Info("deleted log entries that a snapshot had replaced", "last", last)
	return nil
}

// maxStaleTail is the maximum number of entries that one failed write can leave behind. It is Raft's maximum batch
// size.
var maxStaleTail = uint64(raft.DefaultConfig().MaxAppendEntries)

// truncateStaleTail deletes stale entries from the end of the log. An entry is stale if it has a lower term than an
// earlier entry, which never happens in a valid log. The caller passes the last index and term of the newest snapshot.
//
// Stale entries arise when a batch reaches the disk even though the write returns an error, and Raft later overwrites
// only the start of that batch. The remaining entries were never committed. If they were kept, the next election would
// use them to compare logs, and could elect a leader that lacks acknowledged writes.
func truncateStaleTail(logs raft.LogStore, covered, coveredTerm, last uint64, logger *slog.Logger) error {
	from := covered + 1
	if last > covered+maxStaleTail {
		from, coveredTerm = last-maxStaleTail, 0
	}
	keep, term := from-1, coveredTerm
	for index := from; index <= last; index++ {
		var entry raft.Log
		err := logs.GetLog(index, &entry)
		if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
			return fmt.Errorf("cannot read log entry %d: %w", index, err)
		}
		if err == nil && entry.Term >= term {
			keep, term = index, entry.Term
		}
	}
	if keep >= last {
		return nil
	}
	if err := logs.DeleteRange(keep+1, last); err != nil {
		return fmt.Errorf("cannot truncate the log: %w", err)
	}
	logger.Warn("truncated uncommitted entries left in the log by a failed write",
		"first", keep+1, "last", last, "term", term)
	return nil
}

// decodedLog reports an entry that cannot be decoded as damage.
type decodedLog struct {
	raft.LogStore
	path string
}

func (l decodedLog) GetLog(index uint64, log *raft.Log) error {
	err := l.LogStore.GetLog(index, log)
	if err == nil && log.Index != index {
		err = errors.New("the entry has another index")
	}
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return &DamageError{l.path, err}
	}
	return err
}
