package storage

import (
	"errors"
	"io/fs"
	"syscall"

	"github.com/hashicorp/raft"
)

// watchedStore times every call to the log and to the vote, and ends the node when one that writes has failed.
type watchedStore struct {
	logs      raft.LogStore
	stable    raft.StableStore
	watchdog  *watchdog
	faults    Faults
	onFailure func(op string, err error)

	// writing is full while the disk is written, and then while the node ends because of it. It is not a mutex, because a
	// goroutine that waits for a mutex stops the fake clock of the simulation.
	writing     chan struct{}
	afterDelete bool // the log's last change was a deletion; guarded by writing
}

func newWatchedStore(logs raft.LogStore, stable raft.StableStore, watchdog *watchdog, config Config) *watchedStore {
	return &watchedStore{
		logs: logs, stable: stable, watchdog: watchdog, faults: config.Settings.Faults, onFailure: config.OnFailure,
		writing: make(chan struct{}, 1),
	}
}

// runTimed runs one call under the watchdog.
func (s *watchedStore) runTimed(op string, call func() error) error {
	id := s.watchdog.begin(op)
	defer s.watchdog.end(id)
	if s.faults != nil {
		return s.faults.Call(op, call)
	}
	return call()
}

// write runs a call that changes the disk. An error does not mean that nothing was changed: bbolt writes the page that commits
// a transaction and then syncs it, and when only the sync fails, the change is there. raft takes every error for "not written",
// and would store different entries at the same place. So raft never sees such an error: the node exits first, and nothing else
// is written meanwhile.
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

// isRecoverable reports whether raft may hear of an error and go on: the disk is full, and nothing was written. That does not hold
// for terms and votes, over which raft panics, nor for entries in the place of deleted ones, which raft still counts then.
func (s *watchedStore) isRecoverable(op string, err error) bool {
	return isDiskFull(err) && (op == OpDeleteRange || op == OpStoreLogs && !s.afterDelete)
}

// isDiskFull reports whether a write was refused for want of room. bbolt writes what is new before the page that makes it count,
// so nothing counts then. A sync that fails for want of room proves nothing; its error names no file.
func isDiskFull(err error) bool {
	pathErr, ok := errors.AsType[*fs.PathError](err)
	return ok && pathErr.Op == "write" && (errors.Is(pathErr, syscall.ENOSPC) || errors.Is(pathErr, syscall.EDQUOT))
}

// FirstIndex implements raft.LogStore.
func (s *watchedStore) FirstIndex() (index uint64, err error) {
	err = s.runTimed(OpBounds, func() error { index, err = s.logs.FirstIndex(); return err })
	return index, err
}

// LastIndex implements raft.LogStore.
func (s *watchedStore) LastIndex() (index uint64, err error) {
	err = s.runTimed(OpBounds, func() error { index, err = s.logs.LastIndex(); return err })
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
	err = s.runTimed(OpGet, func() error { value, err = s.stable.Get(key); return err })
	return value, err
}

// SetUint64 implements raft.StableStore.
func (s *watchedStore) SetUint64(key []byte, value uint64) error {
	return s.write(OpSet, func() error { return s.stable.SetUint64(key, value) })
}

// GetUint64 implements raft.StableStore.
func (s *watchedStore) GetUint64(key []byte) (value uint64, err error) {
	err = s.runTimed(OpGet, func() error { value, err = s.stable.GetUint64(key); return err })
	return value, err
}
