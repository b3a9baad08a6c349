package storage

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
)

// logFile wraps raft.db. It forwards calls to the open file, and lets a logCopy replace that file while Raft is
// running.
type logFile struct {
	mu       sync.RWMutex          // held for reading during calls, and for writing while the store is replaced
	store    *raftboltdb.BoltStore // guarded by mu
	replaced chan struct{}         // closed and recreated when store is replaced; guarded by mu

	journal *writeJournal
}

// openLogFile opens raft.db, creating it if necessary. The keys are those of its stable store.
func openLogFile(config Config, keys map[string]bool) (*logFile, error) {
	store, err := openBolt(config.Settings, config.Dir, config.Logger)
	if err != nil {
		return nil, err
	}
	return &logFile{store: store, replaced: make(chan struct{}), journal: &writeJournal{keys: keys}}, nil
}

// FirstIndex implements raft.LogStore.
func (f *logFile) FirstIndex() (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store.FirstIndex()
}

// LastIndex implements raft.LogStore.
func (f *logFile) LastIndex() (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store.LastIndex()
}

// GetLog implements raft.LogStore.
func (f *logFile) GetLog(index uint64, log *raft.Log) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store.GetLog(index, log)
}

// StoreLog implements raft.LogStore.
func (f *logFile) StoreLog(log *raft.Log) error { return f.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (f *logFile) StoreLogs(logs []*raft.Log) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	err := f.store.StoreLogs(logs)
	f.journal.recordStoreLogs(logs, err)
	return err
}

// DeleteRange implements raft.LogStore.
func (f *logFile) DeleteRange(first, last uint64) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	err := f.store.DeleteRange(first, last)
	f.journal.recordDeleteRange(first, last, err)
	return err
}

// Get implements raft.StableStore.
func (f *logFile) Get(key []byte) ([]byte, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store.Get(key)
}

// GetUint64 implements raft.StableStore.
func (f *logFile) GetUint64(key []byte) (uint64, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store.GetUint64(key)
}

// Set implements raft.StableStore.
func (f *logFile) Set(key, value []byte) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	err := f.store.Set(key, value)
	f.journal.recordSet(key, err)
	return err
}

// SetUint64 implements raft.StableStore.
func (f *logFile) SetUint64(key []byte, value uint64) error {
	f.mu.RLock()
	defer f.mu.RUnlock()
	err := f.store.SetUint64(key, value)
	f.journal.recordSet(key, err)
	return err
}

// currentStore returns the open store and a channel that is closed when the store is replaced.
func (f *logFile) currentStore() (*raftboltdb.BoltStore, <-chan struct{}) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.store, f.replaced
}

// Stats returns bbolt's statistics.
func (f *logFile) Stats() bbolt.Stats {
	store, _ := f.currentStore()
	return store.Stats()
}

// ExportMetrics exports the statistics of the current file until ctx is done. It switches to the new file when the file is
// replaced.
func (f *logFile) ExportMetrics(ctx context.Context, interval time.Duration) {
	for ctx.Err() == nil {
		store, replaced := f.currentStore()
		open, cancel := context.WithCancel(ctx)
		go func() {
			defer cancel()
			select {
			case <-replaced:
			case <-open.Done():
			}
		}()
		store.RunMetrics(open, interval)
	}
}

// Close closes the file. It must not be called while a log copy is running.
func (f *logFile) Close() error {
	store, _ := f.currentStore()
	return store.Close()
}
