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

	"domicile/internal/pause"
	"domicile/internal/seal"
)

// sealedWithKey is where the stable store names the key that all of the disk is sealed with, or has the value severalKeys.
const (
	sealedWithKey = "SealedWith"
	severalKeys   = "several"
)

// maxResealDelay is the longest wait before a failed attempt is repeated.
const maxResealDelay = time.Minute

// resealer keeps the log and the snapshots sealed with the active key of the node's key ring. Every step leaves a disk that opens.
//
// The disk has a ring of its own, which follows the node's only after sealedWithKey is reset. Otherwise a crash could leave
// that mark on a disk that already needs a second key.
type resealer struct {
	config    Config        // its Keyring is the disk's
	nodeRing  *seal.Keyring // may be replaced at any time
	file      *logFile
	log       *sealedLog
	snapshots *sealedSnapshots

	soleKey atomic.Value // string: the only key that the disk needs, or ""
	stop    context.CancelFunc
	done    sync.WaitGroup
}

// isResealed reports whether the disk needs no key but the node's active one.
func (r *resealer) isResealed() bool { return r.soleKey.Load() == r.nodeRing.ActiveID() }

// start reseals the disk if the key has changed since the last run, and then follows the node's ring until Close. While raft
// runs, the mark is written through stable, which ends the node if that fails.
func (r *resealer) start(stable raft.StableStore) {
	ctx, stop := context.WithCancel(context.Background())
	r.stop = stop
	if err := r.resealAtStartup(ctx); err != nil {
		r.warn(err)
	}
	r.done.Go(func() { r.watchKeyring(ctx, stable) })
}

// Close cancels a running attempt, and waits for it.
func (r *resealer) Close() {
	if r.stop != nil {
		r.stop()
	}
	r.done.Wait()
}

func (r *resealer) resealAtStartup(ctx context.Context) error {
	active := r.config.Keyring.ActiveID()
	marker, _ := r.file.Get([]byte(sealedWithKey)) // or it was never noted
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
	// A new directory has no log to rewrite. It has a snapshot if it was restored.
	if err := r.resealSnapshots(ctx); err != nil {
		return err
	}
	return r.recordSoleKey(r.file, active)
}

func (r *resealer) watchKeyring(ctx context.Context, stable raft.StableStore) {
	tick, logged := r.config.Settings.tick, ""
	for delay := tick; pause.For(ctx, delay) == nil; {
		if r.isResealed() {
			delay, logged = tick, ""
			continue
		}
		// A full disk must not end the node, as a failed write of the mark would.
		err := r.config.Settings.checkFreeSpace(r.config.Dir, 0)
		if err == nil {
			err = r.reseal(ctx, stable)
		}
		if err == nil || ctx.Err() != nil {
			delay = tick
			continue
		}
		if err.Error() != logged {
			logged = err.Error()
			r.warn(err)
		}
		delay = min(2*delay, maxResealDelay)
	}
}

func (r *resealer) warn(err error) {
	r.config.Logger.Warn("the disk could not be sealed with the active key, and needs the older keys until another attempt succeeds", "error", err)
}

// reseal switches the disk to the node's active key, and rewrites what is sealed with other keys.
func (r *resealer) reseal(ctx context.Context, stable raft.StableStore) error {
	start := time.Now()
	r.soleKey.Store("")
	next := r.nodeRing.Clone()
	if current := r.config.Keyring.ActiveID(); !slices.Contains(next.IDs(), current) {
		return fmt.Errorf("the key ring lacks key %s, which the disk is sealed with", current)
	}
	if err := stable.Set([]byte(sealedWithKey), []byte(severalKeys)); err != nil {
		return err
	}
	// Under this lock, no entry is on its way to the disk with the previous key.
	r.log.mu.Lock()
	r.config.Keyring.Replace(next)
	r.log.mu.Unlock()

	r.config.Logger.Info("sealing the log and the snapshots with the active key", "key", next.ActiveID())
	if err := r.resealSnapshots(ctx); err != nil {
		return fmt.Errorf("snapshots: %w", err)
	}
	if err := r.resealLog(ctx); err != nil {
		return fmt.Errorf("log: %w", err)
	}
	if err := r.recordSoleKey(stable, next.ActiveID()); err != nil {
		return err
	}
	r.config.Logger.Info("sealed the log and the snapshots with the active key", "key", next.ActiveID(), "took", time.Since(start))
	return nil
}

// recordSoleKey records that the disk needs only one key.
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

// resealSnapshots copies the newest snapshot if it has another key than the active one, and deletes those that do.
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
			if err := s.copy(ctx, metas[0].ID); err != nil {
				return err
			}
		}
		if err := errors.Join(os.RemoveAll(filepath.Join(s.dir, metas[i].ID)), syncDirectory(s.dir)); err != nil {
			return err
		}
	}
}

// waitForPendingSnapshots waits for the snapshots that are being written now, because they may have begun with the previous key.
// A snapshot's directory is created before its key is chosen, so none is missed.
func (r *resealer) waitForPendingSnapshots(ctx context.Context) error {
	entries, err := os.ReadDir(r.snapshots.dir)
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), temporarySuffix) {
			continue
		}
		path := filepath.Join(r.snapshots.dir, entry.Name())
		r.config.Logger.Info("waiting for a snapshot that is being written", "path", path)
		for _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist); _, err = os.Stat(path) {
			if err := errors.Join(err, pause.For(ctx, r.config.Settings.tick)); err != nil {
				return err
			}
		}
	}
	return err
}

// keyID returns the id of a snapshot's key, and nothing for a damaged one.
func (s *sealedSnapshots) keyID(id string) string {
	_, file, err := s.openFile(id)
	if err != nil {
		return ""
	}
	defer file.Close()
	if _, _, err := readLabel(file, labelSnapshot); err != nil {
		return ""
	}
	return seal.StreamKeyID(file)
}

// copy writes a snapshot again, with the active key.
func (s *sealedSnapshots) copy(ctx context.Context, id string) error {
	meta, plain, err := s.Open(id)
	if err != nil {
		return err
	}
	defer plain.Close()
	defer context.AfterFunc(ctx, func() { _ = plain.Close() })()
	target := *s
	target.tally = new(logTally)               // the copy covers no more of the log than the original
	_, addresses := raft.NewInmemTransport("") // which writes them as they are, like the real one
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
	_, err = os.Stat(filepath.Join(s.dir, sink.ID())) // raft deletes it as the oldest if the clock went back
	return err
}
