package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"domicile/internal/newfile"
)

const (
	boltFile    = "raft.db"
	compactFile = "raft.db.compact" // temporary file for compaction and resealing

	// boltMmapSize is the initial size of the memory map. It reserves address space, not memory. While raft.db is below
	// this size, the file can grow without waiting for readers.
	boltMmapSize = 1 << 30

	// compactBatch is the number of bytes that compaction copies per transaction.
	compactBatch = 16 << 20
)

// boltOptions returns the options for opening raft.db. To keep commits fast, the freelist is not written to disk.
// Instead, it is rebuilt by scanning the file at startup, so raft.db must stay small; see compactBoltFile.
func boltOptions(lockTimeout time.Duration) *bbolt.Options {
	return &bbolt.Options{
		Timeout:         lockTimeout,
		NoFreelistSync:  true,
		FreelistType:    bbolt.FreelistMapType,
		InitialMmapSize: boltMmapSize,
	}
}

// openBolt opens raft.db, and compacts it first if it consists mostly of free pages.
func openBolt(settings Settings, dir string, logger *slog.Logger) (*raftboltdb.BoltStore, error) {
	path := filepath.Join(dir, boltFile)
	if err := os.Remove(filepath.Join(dir, compactFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		logger.Warn("cannot remove the temporary file left by an interrupted compaction", "error", err)
	}
	store, err := openBoltFile(path, settings.lockTimeout)
	if err != nil {
		return nil, err
	}
	file, err := os.Stat(path)
	if err != nil {
		return nil, errors.Join(err, store.Close())
	}
	free := int64(store.Stats().FreeAlloc)
	used := file.Size() - free
	if free <= settings.compactFree || free <= settings.compactRatio*used {
		return store, nil
	}
	if err := store.Close(); err != nil {
		return nil, err
	}
	start := time.Now()
	if err := compactBoltFile(dir, settings.lockTimeout); err != nil {
		// The old file is intact, so start with the uncompacted log instead of failing.
		logger.Warn("cannot compact the log", "error", err, "file_bytes", file.Size(), "free_bytes", free)
		_ = os.Remove(filepath.Join(dir, compactFile))
	} else {
		logger.Info("compacted the log", "file_bytes", file.Size(), "free_bytes", free, "took", time.Since(start))
	}
	return openBoltFile(path, settings.lockTimeout)
}

func openBoltFile(path string, lockTimeout time.Duration) (*raftboltdb.BoltStore, error) {
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltOptions(lockTimeout)})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, newInUseError(path, lockTimeout)
	}
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	return store, nil
}

// compactBoltFile copies raft.db to a new file and atomically renames the copy over the original.
func compactBoltFile(dir string, lockTimeout time.Duration) (err error) {
	from := filepath.Join(dir, boltFile)
	to := filepath.Join(dir, compactFile)
	src, err := bbolt.Open(from, 0o600, boltOptions(lockTimeout))
	if err != nil {
		return fmt.Errorf("compact: %w", err)
	}
	defer func() { err = errors.Join(err, src.Close()) }()
	options := boltOptions(lockTimeout)
	options.NoSync = true       // the file is synced once, below
	options.InitialMmapSize = 0 // grow only as needed
	dst, err := bbolt.Open(to, 0o600, options)
	if err != nil {
		return fmt.Errorf("compact: %w", err)
	}
	if err := errors.Join(bbolt.Compact(dst, src, compactBatch), dst.Sync(), dst.Close()); err != nil {
		return fmt.Errorf("compact: %w", err)
	}
	if err := os.Rename(to, from); err != nil {
		return fmt.Errorf("compact: %w", err)
	}
	return newfile.SyncDirectory(dir)
}
