package raftfix

import (
	"slices"

	"github.com/hashicorp/raft"
)

// GuardConfigurationWrites returns a store that calls onLost when a leader fails to write a configuration entry (raft issue
// 726). onLost must stop the node.
//
// A leader adopts a new configuration even if it failed to store the entry. It would then count votes using a
// configuration that is not in any log.
func (t *Transport) GuardConfigurationWrites(store raft.LogStore, onLost func(error)) raft.LogStore {
	return guardedLog{LogStore: store, transport: t, onLost: onLost}
}

type guardedLog struct {
	raft.LogStore
	transport *Transport
	onLost    func(error)
}

// StoreLog implements raft.LogStore.
func (l guardedLog) StoreLog(log *raft.Log) error { return l.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (l guardedLog) StoreLogs(logs []*raft.Log) error {
	err := l.LogStore.StoreLogs(logs)
	if err == nil || !slices.ContainsFunc(logs, func(log *raft.Log) bool { return log.Type == raft.LogConfiguration }) {
		return err
	}
	if r := l.transport.raft.Load(); r != nil && r.State() == raft.Leader {
		l.onLost(err)
	}
	return err
}
