package storage

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/prometheus/client_golang/prometheus"

	"domicile/internal/newfile"
	"domicile/internal/seal"
)

const (
	// cachedEntries is the number of recent entries cached in plaintext, so that replication does not have to read and
	// decrypt them. An entry is at most about 128 KiB, so the cache stays under 16 MiB.
	cachedEntries = 128

	// CurrentTerm is the key of Raft's current term in the stable store.
	CurrentTerm = "CurrentTerm"

	// retainedSnapshots is the number of snapshots kept on disk. The previous snapshot is kept because a follower may
	// still be receiving it.
	retainedSnapshots = 2
)

// Storage holds a node's persistent Raft state: the snapshots, the log and the vote. Entries and snapshots are sealed
// with the region's keyring and bound to the region and cluster. The term and vote are not secret and are stored in
// plaintext. A watchdog times each call to raft.db, and a monitor tracks free disk space.
type Storage struct {
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore

	lock     *os.File
	run      *runRecord
	endRun   func()
	bolt     *logFile
	resealer *resealer
	watchdog *watchdog
	space    *spaceMonitor
	tally    *logByteCounter
	metrics  *metrics
}

// Settings holds the parameters that tests can override, and the faults that tests can inject.
type Settings struct {
	slow        time.Duration // threshold above which a call is counted and logged as slow
	tick        time.Duration // how often the watchdog checks running calls
	lockTimeout time.Duration // how long to wait for another process to release the directory

	// At startup, raft.db is compacted if its free space exceeds both compactFree bytes and compactRatio times the used
	// space. Compaction is needed because bbolt reuses free pages but never shrinks the file.
	compactFree  int64
	compactRatio int64

	// Writes are rejected when the free space falls below both minFree bytes and minFreePercent percent of the disk
	// size.
	minFree        uint64
	minFreePercent uint64

	SpaceCheckInterval time.Duration // how often free space is measured
	DiskSpace          func(dir string) (free, total uint64, err error)
	Faults             Faults // nil if no faults are injected
}

// Faults lets a test delay, block or fail a disk operation while the watchdog is timing it. Call receives one of the Op
// constants, such as OpStoreLogs, and a function that performs the operation. It may run or skip that function, and its
// return value is used as the operation's result.
type Faults interface {
	Call(op string, call func() error) error
}

// DefaultSettings returns the settings used in production.
func DefaultSettings() Settings {
	return Settings{
		slow:               2 * time.Second,
		tick:               250 * time.Millisecond,
		lockTimeout:        5 * time.Second,
		compactFree:        1 << 30,
		compactRatio:       4,
		minFree:            2 << 30,
		minFreePercent:     10,
		SpaceCheckInterval: 2 * time.Second,
		DiskSpace:          measureDiskSpace,
	}
}

// Config configures Open. Reseal, ForNode, Committed and Restore are optional.
type Config struct {
	Dir      string // the data directory
	Keyring  *seal.Keyring
	Identity seal.Identity
	Reseal   bool // reseal data under the active key, at startup and after Keyring.Replace

	// ForNode makes Open reject any damage, also where a restore could still use the rest, and count unclean exits.
	ForNode   bool
	Committed Position // from ReadCommitted; the directory of a node must still have this entry

	// Restore is called by Open to load the newest snapshot, if there is one. The restored state must be discarded if
	// Open fails.
	Restore func(io.Reader) error

	// OnStall is called once, from another goroutine, when a disk operation has been running for longer than Stall. The
	// node must then disconnect from its peers and exit. The stalled operation is never aborted with an error, because
	// its write could still reach the disk later and corrupt the log.
	OnStall func(op string, d time.Duration)
	Stall   time.Duration

	// OnFailure is called when a write to the log or the stable store has failed and may have partly reached the disk.
	// The node must then disconnect from its peers and exit. OnFailure runs on the writing goroutine, so all writes are
	// blocked until it returns.
	//
	// If a log write fails because the disk is full and Raft can safely continue, the error is returned to Raft and
	// OnFailure is not called.
	OnFailure func(op string, err error)

	Logger   *slog.Logger // must not block on the disk
	Settings Settings     // DefaultSettings(), except in tests
}

// Open opens a node's data directory, creating it if necessary. The caller must close the returned Storage. Open
// removes leftover temporary files, compacts raft.db if it is mostly empty, and repairs a log whose tail conflicts with
// the newest snapshot or with earlier entries.
//
// Open returns a *DamageError if the log or the newest snapshot has lost data. It also fails if another process is using the
// directory, or if the snapshot belongs to another region or cluster, or is sealed with a key that is not in the keyring.
func Open(config Config) (*Storage, error) {
	if err := os.MkdirAll(filepath.Join(config.Dir, snapshotDirectory), 0o700); err != nil {
		return nil, fmt.Errorf("open storage: %w", err)
	}
	lock, err := lockDirectory(config.Dir, config.Settings.lockTimeout)
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", err)
	}
	s := &Storage{lock: lock, run: new(runRecord), endRun: func() {}, tally: new(logByteCounter), metrics: newMetrics()}
	if config.ForNode {
		s.run = beginRun(config.Dir, time.Now(), config.Logger)
		s.endRun = func() { _ = s.run.write(config.Dir, false) } // At worst, this exit counts as unclean.
	}
	nodeRing := config.Keyring
	config.Keyring = nodeRing.Clone() // The storage layer needs its own copy; see resealer.
	snapshots, err := s.openStores(config)
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", errors.Join(err, s.closeFiles()))
	}
	s.watchdog = startWatchdog(config, s.metrics)
	s.space = startSpaceMonitor(config, s.bolt, s.metrics)
	log := newSealedLog(s.bolt, config.Keyring, config.Identity, s.tally, s.metrics)
	s.resealer = &resealer{config: config, nodeRing: nodeRing, file: s.bolt, log: log, snapshots: snapshots}
	watched := newWatchedStore(log, s.bolt, s.watchdog, config)
	s.Stable = watched
	s.Logs, err = raft.NewLogCache(cachedEntries, trimmingLog{watched})
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", errors.Join(err, s.Close()))
	}
	reportPreviousExit(config, s.metrics)
	if config.Reseal {
		s.resealer.start(watched)
	}
	return s, nil
}

// openStores opens the snapshots and the log. It checks that the newest snapshot belongs to this cluster, and repairs the log
// to match that snapshot.
func (s *Storage) openStores(config Config) (*sealedSnapshots, error) {
	snapshots, err := openSnapshots(config, s.tally, s.metrics)
	if err != nil {
		return nil, err
	}
	s.Snapshots = snapshots
	restore := config.Restore
	if restore == nil {
		restore = func(io.Reader) error { return nil }
	}
	var keys logKeys
	var logErr error
	var reading sync.WaitGroup
	reading.Go(func() { keys, logErr = readLogKeys(config) }) // It only reads, so a rejected snapshot leaves raft.db as it was.
	newest, err := snapshots.readNewest(restore)
	reading.Wait()
	if err := cmp.Or(err, logErr); err != nil {
		return nil, err
	}
	s.bolt, err = openLogFile(config, keys.stable)
	if err != nil {
		return nil, err
	}
	if err := newfile.SyncDirectory(config.Dir); err != nil {
		// Fail if the directory cannot be synced, because a crash could then lose raft.db and the vote stored in it.
		return nil, err
	}
	return snapshots, catchDamage(filepath.Join(config.Dir, boltFile), func() error {
		if err := repairLog(config, s.bolt, keys.runEnds, newest); err != nil {
			return err
		}
		if err := checkNoGap(config.Dir, s.bolt, keys.runEnds, newest); err != nil || !config.ForNode {
			return err
		}
		return checkIntact(config, newSealedLog(s.bolt, config.Keyring, config.Identity, nil, nil), s.bolt, newest, keys.intact)
	})
}

// Close stops the background goroutines and closes the files. It must be called only once. It waits for calls in
// progress, so it blocks if the disk hangs.
func (s *Storage) Close() error {
	s.resealer.Close()
	s.watchdog.Close()
	s.space.Close()
	if err := s.closeFiles(); err != nil {
		return fmt.Errorf("close storage: %w", err)
	}
	return nil
}

// closeFiles closes raft.db and then releases the directory lock.
func (s *Storage) closeFiles() error {
	var err error
	if s.bolt != nil {
		err = s.bolt.Close()
	}
	s.endRun()
	return errors.Join(err, s.lock.Close())
}

// CheckHealth returns an error if this node should not accept writes: ErrStalled while a disk operation is slow, or
// ErrLowSpace while the disk is nearly full. It uses the latest measurements and never blocks.
func (s *Storage) CheckHealth() error {
	if err := s.watchdog.CheckHealth(); err != nil {
		return err
	}
	return s.space.CheckHealth()
}

// IsResealed reports whether the log and the snapshots are sealed entirely with the active key. It never blocks.
func (s *Storage) IsResealed() bool { return s.resealer.isResealed() }

// IsLowOnSpace reports whether the disk is nearly full. Unlike CheckHealth, it detects low space even while the disk is
// stalled. It never blocks.
func (s *Storage) IsLowOnSpace() bool { return s.space.CheckHealth() != nil }

// NextIndexAndTerm returns an index and a term that this node has never used. The index is beyond both the last log
// entry and the newest snapshot. The term is higher than any that this node has seen. In an empty directory, both are
// 1.
func (s *Storage) NextIndexAndTerm() (index, term uint64, err error) {
	snapshots, err := s.Snapshots.List()
	if err != nil {
		return 0, 0, err
	}
	if len(snapshots) > 0 {
		index, term = snapshots[0].Index, snapshots[0].Term
	}
	last, err := s.Logs.LastIndex()
	if err != nil {
		return 0, 0, fmt.Errorf("cannot read the log: %w", err)
	}
	current, err := s.Stable.GetUint64([]byte(CurrentTerm))
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, 0, fmt.Errorf("cannot read the term: %w", err)
	}
	return max(index, last) + 1, max(term, current) + 1, nil
}

// LogBytesSinceSnapshot returns the number of encrypted bytes appended to the log since the newest snapshot began. If
// this process has not taken a snapshot yet, it counts from startup. Entries covered by a snapshot are not counted,
// even if Raft keeps them for slow followers.
func (s *Storage) LogBytesSinceSnapshot() int64 { return s.tally.sinceSnapshot() }

// Collectors returns the Prometheus collectors for the caller to register.
func (s *Storage) Collectors() []prometheus.Collector {
	return append(s.metrics.collectors(), prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "domicile_storage_unclean_exits",
		Help: "Number of times in the last hour that this node started after its previous process had not shut down.",
	}, func() float64 { return float64(s.UncleanExits()) }))
}
