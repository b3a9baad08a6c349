package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// One step of a copy is one transaction. It ends at whichever of these limits it reaches first.
const (
	copyEntries = 1024
	copyBytes   = 4 << 20
)

// progressInterval is how often a long copy logs how far it is.
const progressInterval = 10 * time.Second

// journal records the writes to a logFile that a running copy has to repeat.
type journal struct {
	mu      sync.Mutex
	keys    map[string]bool // all keys of the stable store; guarded by mu
	pending *changes        // nil unless a copy is running; guarded by mu
}

// changes are the writes since a copy's last step.
type changes struct {
	lowest    uint64      // the lowest index that was stored
	deletions [][2]uint64 // first and last index
	keys      map[string]bool
	err       error // a write failed, so its effect is unknown
}

// begin starts recording. All keys count as changed, because the copy has none yet.
func (j *journal) begin() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pending = &changes{lowest: math.MaxUint64, keys: maps.Clone(j.keys)}
}

// take returns the changes since the last call.
func (j *journal) take() *changes {
	j.mu.Lock()
	defer j.mu.Unlock()
	taken := j.pending
	j.pending = &changes{lowest: math.MaxUint64, keys: make(map[string]bool)}
	return taken
}

func (j *journal) end() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pending = nil
}

func (j *journal) recordStore(logs []*raft.Log, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if c := j.pending; c != nil {
		for _, log := range logs {
			c.lowest = min(c.lowest, log.Index)
		}
		c.err = errors.Join(c.err, err)
	}
}

func (j *journal) recordDelete(first, last uint64, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if c := j.pending; c != nil {
		c.deletions, c.err = append(c.deletions, [2]uint64{first, last}), errors.Join(c.err, err)
	}
}

func (j *journal) recordSet(key []byte, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.keys[string(key)] = true
	if c := j.pending; c != nil {
		c.keys[string(key)], c.err = true, errors.Join(c.err, err)
	}
}

// logCopy copies raft.db into a new file, and seals each entry with the active key. Rewriting the entries in place would
// leave the old ciphertext in bbolt's free pages.
type logCopy struct {
	config       Config
	file         *logFile
	from, to     *raftboltdb.BoltStore
	source, sink *sealedLog
	next         uint64 // the entries before it are copied
}

// rewriteLog replaces raft.db with a copy that is sealed with the active key. raft goes on using the log meanwhile, and
// waits only for the last step. Until then the old file is the valid one, so an error or a crash loses nothing.
func rewriteLog(ctx context.Context, file *logFile, config Config) error {
	c, err := beginLogCopy(file, config)
	if err != nil {
		return err
	}
	lastLogged := time.Now()
	for done := false; !done && err == nil; {
		if done, err = c.step(); err == nil {
			err = ctx.Err()
		}
		if time.Since(lastLogged) > progressInterval {
			last, _ := c.from.LastIndex()
			config.Logger.Info("still sealing the log with the active key", "entry", c.next, "last", last)
			lastLogged = time.Now()
		}
	}
	if err == nil {
		err = c.replace()
	}
	return errors.Join(err, c.close())
}

func beginLogCopy(file *logFile, config Config) (*logCopy, error) {
	path := filepath.Join(config.Dir, compactFile) // a start removes it
	if err := os.RemoveAll(path); err != nil {
		return nil, err
	}
	to, err := openBoltFile(path, config.Settings.lockTimeout)
	if err != nil {
		return nil, err
	}
	from, _ := file.current()
	sealed := func(store raft.LogStore) *sealedLog {
		return newSealedLog(store, config.Keyring, config.Identity, new(logTally), newMetrics())
	}
	file.journal.begin()
	return &logCopy{config: config, file: file, from: from, to: to, source: sealed(from), sink: sealed(to)}, nil
}

// step repeats the recorded changes, copies some entries, and reports whether it reached the end of the log. A write that
// races with it is in the journal for the next step.
func (c *logCopy) step() (done bool, err error) {
	if err := c.replay(c.file.journal.take()); err != nil {
		return false, err
	}
	first, err := c.from.FirstIndex()
	if err != nil {
		return false, err
	}
	last, err := c.from.LastIndex()
	if err != nil {
		return false, err
	}
	var entries []*raft.Log
	c.next = max(c.next, first, 1)
	for end, size := c.next+copyEntries, 0; c.next <= last && c.next < end && size < copyBytes; c.next++ {
		entry := new(raft.Log)
		err := c.source.GetLog(c.next, entry)
		if errors.Is(err, raft.ErrLogNotFound) {
			continue // it was just deleted, or a snapshot was installed over this gap
		}
		if err != nil {
			return false, err
		}
		entries, size = append(entries, entry), size+len(entry.Data)
	}
	if len(entries) > 0 {
		err = c.sink.StoreLogs(entries)
	}
	return c.next > last, err
}

func (c *logCopy) replay(changed *changes) error {
	if changed.err != nil {
		return fmt.Errorf("a write to the log failed during the copy: %w", changed.err)
	}
	for _, deletion := range changed.deletions {
		if err := c.to.DeleteRange(deletion[0], deletion[1]); err != nil {
			return err
		}
	}
	c.next = min(c.next, changed.lowest)
	for key := range changed.keys {
		value, err := c.from.Get([]byte(key))
		if err == nil {
			err = c.to.Set([]byte(key), value)
		}
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) { // its only write had failed
			return err
		}
	}
	return nil
}

// replace blocks all calls to the log, copies what is left, and puts the copy in the place of raft.db.
func (c *logCopy) replace() (err error) {
	c.file.mu.Lock()
	defer c.file.mu.Unlock()
	for done := false; !done; {
		if done, err = c.step(); err != nil {
			return err
		}
	}
	if err := os.Rename(filepath.Join(c.config.Dir, compactFile), filepath.Join(c.config.Dir, boltFile)); err != nil {
		return err
	}
	close(c.file.replaced)
	c.file.store, c.file.replaced = c.to, make(chan struct{})
	if err := syncDirectory(c.config.Dir); err != nil {
		// A power loss could bring the old file back, without the entries that raft stores from now on.
		c.config.OnFailure("replace_log", err)
		return err
	}
	return nil
}

// close closes whichever of the two files is not the log.
func (c *logCopy) close() error {
	c.file.journal.end()
	if store, _ := c.file.current(); store == c.to {
		return c.from.Close()
	}
	return errors.Join(c.to.Close(), os.Remove(filepath.Join(c.config.Dir, compactFile)))
}
