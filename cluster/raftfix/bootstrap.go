package raftfix

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// UndoPartialBootstrap lets a node bootstrap again if it crashed during an earlier attempt. Call it before
// raft.NewRaft. There is no upstream issue for this bug.
//
// Raft writes term 1 and then the first log entry. If only the term is on disk, the node is stuck: Raft refuses to
// bootstrap, but cannot elect a leader without a configuration. No node votes or leads in term 1, so it is safe to
// reset the term.
func UndoPartialBootstrap(logs raft.LogStore, stable raft.StableStore, snapshots raft.SnapshotStore) error {
	// An error is expected for a new store, which does not have the key yet. Any other error will be reported by
	// raft.NewRaft.
	if term, err := stable.GetUint64([]byte(keyCurrentTerm)); err != nil || term != 1 {
		return nil
	}
	last, err := logs.LastIndex()
	if err != nil {
		return fmt.Errorf("cannot read the log: %w", err)
	}
	stored, err := snapshots.List()
	if err != nil || last > 0 || len(stored) > 0 {
		return err
	}
	return stable.SetUint64([]byte(keyCurrentTerm), 0)
}
