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

	"domicile/internal/newfile"
)

// A log is copied in steps, and each step is one transaction. A step ends when it reaches either of these limits.
const (
	copyEntries = 1024
	copyBytes   = 4 << 20
)

// progressInterval is how often a long-running copy logs its progress.
const progressInterval = 10 * time.Second

// writeJournal records the writes to a logFile while the file is being copied, so that the writes can be replayed on the
// copy.
type writeJournal struct {
	mu      sync.Mutex
	keys    map[string]bool // all keys of the stable store; guarded by mu
	pending *changeSet      // nil unless a copy is running; guarded by mu
}

// changeSet holds the writes made since the last step of a copy.
type changeSet struct {
	lowest    uint64      // the lowest index that was stored
	deletions [][2]uint64 // first and last index of each deleted range
	keys      map[string]bool
	err       error // set if a write failed, in which case its effect is unknown
}

// begin starts recording writes. It marks all stable store keys as changed, because the copy does not contain them yet.
func (j *writeJournal) begin() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pending = &changeSet{lowest: math.MaxUint64, keys: maps.Clone(j.keys)}
}

// takeChanges returns the changes since the last call.
func (j *writeJournal) takeChanges() *changeSet {
	j.mu.Lock()
	defer j.mu.Unlock()
	taken := j.pending
	j.pending = &changeSet{lowest: math.MaxUint64, keys: make(map[string]bool)}
	return taken
}

func (j *writeJournal) end() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.pending = nil
}

func (j *writeJournal) recordStoreLogs(logs []*raft.Log, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if c := j.pending; c != nil {
		for _, log := range logs {
			c.lowest = min(c.lowest, log.Index)
		}
		c.err = errors.Join(c.err, err)
	}
}

func (j *writeJournal) recordDeleteRange(first, last uint64, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if c := j.pending; c != nil {
		c.deletions, c.err = append(c.deletions, [2]uint64{first, last}), errors.Join(c.err, err)
	}
}

func (j *writeJournal) recordSet(key []byte, err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.keys[string(key)] = true
	if c := j.pending; c != nil {
		c.keys[string(key)], c.err = true, errors.Join(c.err, err)
	}
}

// logCopy copies raft.db to a new file and reseals each entry with the active key. Rewriting the entries in place would
// leave the old ciphertext in bbolt's free pages.
type logCopy struct {
	config       Config
	file         *logFile
	from, to     *raftboltdb.BoltStore
	source, sink *sealedLog
	next         uint64 // index of the next entry to copy
}

// rewriteLog replaces raft.db with a copy that is sealed with the active key. Raft keeps using the log during the copy,
// and is blocked only for the last step. The old file remains valid until then, so an error or a crash causes no data
// loss.
func rewriteLog(ctx context.Context, file *logFile, config Config) error {
	c, err := beginLogCopy(file, config)
	if err != nil {
		return err
	}
	lastLogged := time.Now()
	for done := false; !done && err == nil; {
		if done, err = c.copyNextBatch(); err == nil {
			err = ctx.Err()
		}
		if time.Since(lastLogged) > progressInterval {
			last, _ := c.from.LastIndex()
			config.Logger.Info("still re-encrypting the log with the active key", "entry", c.next, "last", last)
			lastLogged = time.Now()
		}
	}
	if err == nil {
		err = c.replaceOriginal()
	}
	return errors.Join(err, c.close())
}

func beginLogCopy(file *logFile, config Config) (*logCopy, error) {
	path := filepath.Join(config.Dir, compactFile) // a leftover file is removed at startup
	if err := os.RemoveAll(path); err != nil {
		return nil, err
	}
	to, err := openBoltFile(path, config.Settings.lockTimeout)
	if err != nil {
		return nil, err
	}
	from, _ := file.currentStore()
	sealed := func(store raft.LogStore) *sealedLog {
		return newSealedLog(store, config.Keyring, config.Identity, new(logByteCounter), newMetrics())
	}
	file.journal.begin()
	return &logCopy{config: config, file: file, from: from, to: to, source: sealed(from), sink: sealed(to)}, nil
}

// copyNextBatch replays the recorded changes, copies one batch of entries, and reports whether it reached the end of the log.
// Concurrent writes are recorded in the journal for the next step.
func (c *logCopy) copyNextBatch() (done bool, err error) {
	if err := c.replay(c.file.journal.takeChanges()); err != nil {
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
			continue // the entry was just deleted, or lies in a gap left by an installed snapshot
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

func (c *logCopy) replay(changed *changeSet) error {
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
		if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) { // The key may be missing if writing it failed.
			return err
		}
	}
	return nil
}

// replaceOriginal blocks all access to the log, copies the remaining entries, and renames the copy to raft.db.
func (c *logCopy) replaceOriginal() (err error) {
	c.file.mu.Lock()
	defer c.file.mu.Unlock()
	for done := false; !done; {
		if done, err = c.copyNextBatch(); err != nil {
			return err
		}
	}
	if err := os.Rename(filepath.Join(c.config.Dir, compactFile), filepath.Join(c.config.Dir, boltFile)); err != nil {
		return err
	}
	close(c.file.replaced)
	c.file.store, c.file.replaced = c.to, make(chan struct{})
	if err := newfile.SyncDirectory(c.config.Dir); err != nil {
		// Stop the node. Because the rename is not durable, a power loss could discard every entry that Raft stores
		// from now on.
		c.config.OnFailure("replace_log", err)
		return err
	}
	return nil
}

// close closes the old file if it was replaced. Otherwise it closes and removes the unfinished copy.
func (c *logCopy) close() error {
	c.file.journal.end()
	if store, _ := c.file.currentStore(); store == c.to {
		return c.from.Close()
	}
	return errors.Join(c.to.Close(), os.Remove(filepath.Join(c.config.Dir, compactFile)))
}
