package storage

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/hashicorp/raft"
)

// watchedStore times every call to the log and the stable store, and stops the node if a write fails.
type watchedStore struct {
	logs      raft.LogStore
	stable    raft.StableStore
	watchdog  *watchdog
	faults    Faults
	onFailure func(op string, err error)

	// writing is a semaphore that is held during a write. If the write fails, the semaphore stays held while the node
	// shuts down. It is not a mutex, because blocking on a mutex would stop the fake clock in simulation tests.
	writing     chan struct{}
	afterDelete bool // whether the last change to the log was a deletion; guarded by the writing semaphore
}

func newWatchedStore(logs raft.LogStore, stable raft.StableStore, watchdog *watchdog, config Config) *watchedStore {
	return &watchedStore{
		logs: logs, stable: stable, watchdog: watchdog, faults: config.Settings.Faults, onFailure: config.OnFailure,
		writing: make(chan struct{}, 1),
	}
}

// runTimed runs a call while the watchdog times it.
func (s *watchedStore) runTimed(op string, call func() error) error {
	id := s.watchdog.begin(op)
	defer s.watchdog.end(id)
	if s.faults != nil {
		return s.faults.Call(op, call)
	}
	return call()
}

// write runs a call that modifies the disk.
//
// A failed write may still have changed the disk: if only bbolt's final sync fails, the transaction is committed
// anyway. Raft, however, assumes that nothing was written, and would store different entries at the same indexes. To
// prevent this, the node exits before Raft sees such an error, and no other write starts in the meantime.
func (s *watchedStore) write(op string, call func() error) error {
	s.writing <- struct{}{}
	defer func() { <-s.writing }()
	err := s.runTimed(op, call)
	if err != nil && !s.isRecoverable(op, err) {
		s.onFailure(op, err)
	}
	if err == nil && op != OpSet {
		s.afterDelete = op == OpDeleteRange
	}
	return err
}

// isRecoverable reports whether Raft can safely continue after a write error. Continuing is safe if the disk is full
// and nothing was written, except in two cases:
//   - The write stores a term or vote, because Raft then panics.
//   - The write replaces deleted entries, because Raft still considers them part of its log.
func (s *watchedStore) isRecoverable(op string, err error) bool {
	return isDiskFull(err) && (op == OpDeleteRange || op == OpStoreLogs && !s.afterDelete)
}

// isDiskFull reports whether a write system call failed because the disk is full. In that case nothing was committed,
// because bbolt writes the data pages before the page that commits them. A failed sync does not count, because it may
// have committed the data. Unlike a failed write, it does not return an fs.PathError.
func isDiskFull(err error) bool {
	pathErr, ok := errors.AsType[*fs.PathError](err)
	return ok && pathErr.Op == "write" && (errors.Is(pathErr, syscall.ENOSPC) || errors.Is(pathErr, syscall.EDQUOT))
}

// FirstIndex implements raft.LogStore.
func (s *watchedStore) FirstIndex() (index uint64, err error) {
	err = s.runTimed(OpBounds, func() error {
		index, err = s.logs.FirstIndex()
		return err
	})
	return index, err
}

// LastIndex implements raft.LogStore.
func (s *watchedStore) LastIndex() (index uint64, err error) {
	err = s.runTimed(OpBounds, func() error {
		index, err = s.logs.LastIndex()
		return err
	})
	return index, err
}

// GetLog implements raft.LogStore.
func (s *watchedStore) GetLog(index uint64, log *raft.Log) error {
	return s.runTimed(OpGetLog, func() error { return s.logs.GetLog(index, log) })
}

// StoreLog implements raft.LogStore.
func (s *watchedStore) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

// StoreLogs implements raft.LogStore.
func (s *watchedStore) StoreLogs(logs []*raft.Log) error {
	return s.write(OpStoreLogs, func() error { return s.logs.StoreLogs(logs) })
}

// DeleteRange implements raft.LogStore.
func (s *watchedStore) DeleteRange(first, last uint64) error {
	return s.write(OpDeleteRange, func() error { return s.logs.DeleteRange(first, last) })
}

// Set implements raft.StableStore.
func (s *watchedStore) Set(key, value []byte) error {
	return s.write(OpSet, func() error { return s.stable.Set(key, value) })
}

// Get implements raft.StableStore.
func (s *watchedStore) Get(key []byte) (value []byte, err error) {
	err = s.runTimed(OpGet, func() error {
		value, err = s.stable.Get(key)
		return err
	})
	return value, err
}

// SetUint64 implements raft.StableStore.
func (s *watchedStore) SetUint64(key []byte, value uint64) error {
	return s.write(OpSet, func() error { return s.stable.SetUint64(key, value) })
}

// GetUint64 implements raft.StableStore.
func (s *watchedStore) GetUint64(key []byte) (value uint64, err error) {
	err = s.runTimed(OpGet, func() error {
		value, err = s.stable.GetUint64(key)
		return err
	})
	return value, err
}
