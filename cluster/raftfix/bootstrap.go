package raftfix

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// UndoTornBootstrap lets a node bootstrap again after a crash in the middle of a bootstrap. Call it before raft.NewRaft. There
// is no upstream issue.
//
// raft writes term 1 and then the first entry. With only the term on disk, it refuses to bootstrap and has no configuration
// to elect a leader with. Nobody votes or leads in term 1, so it is safe to forget that term.
func UndoTornBootstrap(logs raft.LogStore, stable raft.StableStore, snapshots raft.SnapshotStore) error {
	// A new store reports the missing key as an error. raft.NewRaft reports any other error.
	if term, err := stable.GetUint64([]byte(keyCurrentTerm)); err != nil || term != 1 {
		return nil
	}
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("read the log: %w", err)
	}
	stored, err := snapshots.List()
	if err != nil || last > 0 || len(stored) > 0 {
		return err
	}
	return stable.SetUint64([]byte(keyCurrentTerm), 0)
}
