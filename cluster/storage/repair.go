package storage

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/hashicorp/raft"
)

// repairLog makes the log fit the newest snapshot; nil means that there is none.
//
// An entry at the snapshot's index with another term was never committed, nor was anything after it, and the snapshot
// covers all before it: the log is deleted. Left alone, raft installs the leader's snapshot again and again and never
// catches up (hashicorp/raft issue 697).
func repairLog(logs raft.LogStore, newest *raft.SnapshotMeta, logger *slog.Logger) error {
	first, err := logs.FirstIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	var covered uint64
	if newest != nil {
		covered = newest.Index
	}
	if first > covered+1 {
		return fmt.Errorf("the log begins at entry %d, but the newest snapshot ends at entry %d: entries between are lost. "+
			"Put the missing snapshot back, or empty the data directory and let this node join again", first, covered)
	}
	if newest == nil {
		return truncateStaleTail(logs, 0, 0, last, logger)
	}
	var entry raft.Log
	err = logs.GetLog(newest.Index, &entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return fmt.Errorf("read log entry %d: %w", newest.Index, err)
	}
	if err != nil || entry.Term == newest.Term {
		return truncateStaleTail(logs, newest.Index, newest.Term, last, logger)
	}
	if err := logs.DeleteRange(first, last); err != nil {
		return fmt.Errorf("delete the log that contradicts snapshot %s: %w", newest.ID, err)
	}
	logger.Warn("deleted a log that contradicted the newest snapshot; none of it was committed beyond the snapshot",
		"first", first, "last", last, "snapshot", newest.ID, "entry_term", entry.Term, "snapshot_term", newest.Term)
	return nil
}

// maxStaleTail is how many entries one write of raft's may leave behind: it stores at most this many together.
var maxStaleTail = uint64(raft.DefaultConfig().MaxAppendEntries) //nolint:gosec // a small number

// truncateStaleTail deletes the end of a log that is of an older term than what is before it; covered is the last entry of the newest
// snapshot, and coveredTerm its term. Terms never fall in a log: such entries are what a write left that had failed as far as
// raft knew, and over whose beginning others were stored. None of them was committed. Left alone, the last of them would
// speak for this log at the next election, and a leader could be elected who lacks what was acknowledged.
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
			return fmt.Errorf("read log entry %d: %w", index, err)
		}
		if err == nil && entry.Term >= term {
			keep, term = index, entry.Term
		}
	}
	if keep >= last {
		return nil
	}
	if err := logs.DeleteRange(keep+1, last); err != nil {
		return fmt.Errorf("cut off the end of the log: %w", err)
	}
	logger.Warn("cut off the end of the log, which a failed write had left; none of it was committed",
		"first", keep+1, "last", last, "term", term)
	return nil
}
