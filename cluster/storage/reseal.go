package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"domicile/internal/newfile"
	"domicile/internal/pause"
	"domicile/internal/seal"
)

// sealedWithKey is the name of a marker in the stable store. Its value is the ID of the key that encrypts all data on
// disk, or severalKeys if more than one key may be in use.
const (
	sealedWithKey = "SealedWith"
	severalKeys   = "several"
)

// maxResealDelay is the maximum delay before a failed reseal is retried.
const maxResealDelay = time.Minute

// resealer keeps the log and the snapshots sealed with the node's active key. A crash at any step leaves the data
// directory usable.
//
// The storage layer uses its own copy of the keyring, which is updated only after the sealedWithKey marker has been
// reset. Otherwise, after a crash, the marker could name a single key although the data on disk is sealed with two.
type resealer struct {
	config    Config        // config.Keyring is the storage layer's copy of the keyring
	nodeRing  *seal.Keyring // the node's keyring, whose keys may change at any time
	file      *logFile
	log       *sealedLog
	snapshots *sealedSnapshots

	soleKey atomic.Value // holds a string: the ID of the key that seals all data on disk, or "" if not known
	stop    context.CancelFunc
	done    sync.WaitGroup
}

// isResealed reports whether all data on disk is sealed with the node's active key.
func (r *resealer) isResealed() bool { return r.soleKey.Load() == r.nodeRing.ActiveID() }

// start reseals the data on disk if the active key has changed since the last run. It then watches the node's keyring
// until Close is called. Once Raft is running, the sealedWithKey marker is written through the given store, so that a
// failed write stops the node.
func (r *resealer) start(stable raft.StableStore) {
	ctx, stop := context.WithCancel(context.Background())
	r.stop = stop
	if err := r.resealAtStartup(ctx); err != nil {
		r.logFailure(err)
	}
	r.done.Go(func() { r.watchKeyring(ctx, stable) })
}

// Close cancels any reseal in progress and waits for it to stop.
func (r *resealer) Close() {
	if r.stop != nil {
		r.stop()
	}
	r.done.Wait()
}

func (r *resealer) resealAtStartup(ctx context.Context) error {
	active := r.config.Keyring.ActiveID()
	marker, _ := r.file.Get([]byte(sealedWithKey)) // nil if the marker was never written
	if string(marker) == active {
		r.soleKey.Store(active)
		return nil
	}
	last, err := r.file.LastIndex()
	if err != nil {
		return err
	}
	if marker != nil || last != 0 {
		return r.reseal(ctx, r.file)
	}
	// A new directory has no log to rewrite, but it may contain a snapshot from a restore.
	if err := r.resealSnapshots(ctx); err != nil {
		return err
	}
	return r.recordSoleKey(r.file, active)
}

func (r *resealer) watchKeyring(ctx context.Context, stable raft.StableStore) {
	tick, logged := r.config.Settings.tick, ""
	retries := pause.NewBackoff(2*tick, maxResealDelay)
	for delay := tick; pause.For(ctx, delay) == nil; {
		if r.isResealed() {
			delay, logged = tick, ""
			retries.Reset()
			continue
		}
		// Check for free space first, because the node stops if it fails to write the marker.
		err := r.config.Settings.checkFreeSpace(r.config.Dir, 0)
		if err == nil {
			err = r.reseal(ctx, stable)
		}
		if err == nil || ctx.Err() != nil {
			delay = tick
			retries.Reset()
			continue
		}
		if err.Error() != logged {
			logged = err.Error()
			r.logFailure(err)
		}
		delay = retries.NextBackOff()
	}
}

func (r *resealer) logFailure(err error) {
	r.config.Logger.Warn("cannot re-encrypt the stored data with the active key; keep the older keys until a retry succeeds", "error", err)
}

// reseal starts using the node's active key for new writes, and rewrites all data that is sealed with other keys.
func (r *resealer) reseal(ctx context.Context, stable raft.StableStore) error {
	start := time.Now()
	r.soleKey.Store("")
	next := r.nodeRing.Clone()
	if current := r.config.Keyring.ActiveID(); !slices.Contains(next.IDs(), current) {
		return fmt.Errorf("the stored data is encrypted with key %s, which is missing from the keyring", current)
	}
	if err := stable.Set([]byte(sealedWithKey), []byte(severalKeys)); err != nil {
		return err
	}
	// Holding the lock ensures that no entry is being written with the previous key.
	r.log.mu.Lock()
	r.config.Keyring.Replace(next)
	r.log.mu.Unlock()

	r.config.Logger.Info("re-encrypting the log and snapshots with the active key", "key", next.ActiveID())
	if err := r.resealSnapshots(ctx); err != nil {
		return fmt.Errorf("reseal snapshots: %w", err)
	}
	if err := r.resealLog(ctx); err != nil {
		return fmt.Errorf("reseal log: %w", err)
	}
	if err := r.recordSoleKey(stable, next.ActiveID()); err != nil {
		return err
	}
	r.config.Logger.Info("re-encrypted the log and snapshots with the active key", "key", next.ActiveID(), "took",
		time.Since(start))
	return nil
}

// recordSoleKey records that all data on disk is sealed with the given key.
func (r *resealer) recordSoleKey(stable raft.StableStore, key string) error {
	if err := stable.Set([]byte(sealedWithKey), []byte(key)); err != nil {
		return err
	}
	r.soleKey.Store(key)
	return nil
}

func (r *resealer) resealLog(ctx context.Context) error {
	file, err := os.Stat(filepath.Join(r.config.Dir, boltFile))
	if err != nil {
		return err
	}
	if err := r.config.Settings.checkFreeSpace(r.config.Dir, file.Size()-int64(r.file.Stats().FreeAlloc)); err != nil {
		return err
	}
	return rewriteLog(ctx, r.file, r.config)
}

// resealSnapshots deletes all snapshots that are not sealed with the active key. If the newest snapshot is one of them,
// it is first copied and resealed.
func (r *resealer) resealSnapshots(ctx context.Context) error {
	if err := r.waitForPendingSnapshots(ctx); err != nil {
		return err
	}
	s, active := r.snapshots, r.config.Keyring.ActiveID()
	for {
		metas, err := s.List()
		if err != nil {
			return err
		}
		i := slices.IndexFunc(metas, func(meta *raft.SnapshotMeta) bool { return s.keyID(meta.ID) != active })
		if i < 0 {
			return nil
		}
		if i == 0 {
			if err := r.config.Settings.checkFreeSpace(r.config.Dir, metas[0].Size); err != nil {
				return err
			}
			if err := s.copyWithActiveKey(ctx, metas[0].ID); err != nil {
				return err
			}
		}
		if err := errors.Join(os.RemoveAll(filepath.Join(s.dir, metas[i].ID)), newfile.SyncDirectory(s.dir)); err != nil {
			return err
		}
	}
}

// waitForPendingSnapshots waits for snapshots that are still being written, because they may use the previous key. No
// such snapshot can be missed, because a snapshot's directory is created before its key is chosen.
func (r *resealer) waitForPendingSnapshots(ctx context.Context) error {
	entries, err := os.ReadDir(r.snapshots.dir)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), temporarySuffix) {
			continue
		}
		path := filepath.Join(r.snapshots.dir, entry.Name())
		r.config.Logger.Info("waiting for a snapshot write to finish", "path", path)
		for _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist); _, err = os.Stat(path) {
			if err := errors.Join(err, pause.For(ctx, r.config.Settings.tick)); err != nil {
				return err
			}
		}
	}
	return err
}

// keyID returns the ID of the key that a snapshot is sealed with, or "" if the snapshot is damaged.
func (s *sealedSnapshots) keyID(id string) string {
	_, file, err := s.openFile(id)
	if err != nil {
		return ""
	}
	defer file.Close()
	if _, _, err := readLabel(file, labelSnapshot); err != nil {
		return ""
	}
	return seal.ReadStreamKeyID(file)
}

// copyWithActiveKey copies a snapshot and seals the copy with the active key.
func (s *sealedSnapshots) copyWithActiveKey(ctx context.Context, id string) error {
	meta, plain, err := s.Open(id)
	if err != nil {
		return err
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()
	target := *s
	target.tally = new(logByteCounter)         // The copy is an old snapshot, so it must not mark newer log entries as covered.
	_, addresses := raft.NewInmemTransport("") // encodes peer addresses unchanged, like the real transport
	sink, err := target.Create(meta.Version, meta.Index, meta.Term, meta.Configuration, meta.ConfigurationIndex, addresses)
	if err != nil {
		return err
	}
	if _, err := io.Copy(sink, plain); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return err
	}
	// Check that the copy still exists. If the clock went backward, Raft may have pruned it as the oldest snapshot.
	_, err = os.Stat(filepath.Join(s.dir, sink.ID()))
	return err
}
