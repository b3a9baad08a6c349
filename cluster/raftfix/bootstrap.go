package raftfix

import (
	"fmt"

	"github.com/hashicorp/raft"
)

// UndoPartialBootstrap lets a node bootstrap again after it crashed during a bootstrap. Call it before raft.NewRaft. There
// is no upstream issue.
//
// Raft writes term 1 and then the first log entry. If only the term is on disk, the node is stuck: Raft refuses to
// bootstrap, but cannot elect a leader without a configuration. No node votes or leads in term 1, so it is safe to
// reset the term.
func UndoPartialBootstrap(logs raft.LogStore, stable raft.StableStore, snapshots raft.SnapshotStore) error {
	// A new store reports the missing key as an error. raft.NewRaft reports any other error.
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
