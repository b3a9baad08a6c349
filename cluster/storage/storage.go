package storage

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/prometheus/client_golang/prometheus"

	"domicile/internal/seal"
)

const (
	// cachedEntries is how many of the newest entries stay in memory in clear, so that replication reads neither disk nor
	// cipher. An entry is at most about 128 KiB, so the cache stays under 16 MiB.
	cachedEntries = 128

	// CurrentTerm is where raft keeps its term in the stable store.
	CurrentTerm = "CurrentTerm"

	// retainedSnapshots keeps one snapshot behind the newest, for a follower that is just being sent it.
	retainedSnapshots = 2
)

// Storage is everything that a node keeps on disk for raft: the log and the vote in raft.db, and snapshots. Entries and
// snapshots are sealed with the region's key ring, and bound to region and cluster; term and vote are not secret and stay
// plain. A watchdog times every call, and a survey measures the room left on the disk.
type Storage struct {
	Logs      raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore

	lock     *os.File
	bolt     *logFile
	resealer *resealer
	watchdog *watchdog
	space    *spaceMonitor
	tally    *logTally
	metrics  *metrics
}

// Settings are the constants of storage that its tests change, and the faults that tests inject.
type Settings struct {
	slow        time.Duration // a call that runs longer is counted and logged
	tick        time.Duration // how often the watchdog looks
	lockTimeout time.Duration // how long to wait for another process that uses the directory

	// raft.db is rewritten at start if it has more than compactFree free bytes and more than compactRatio times as many
	// free as used ones: bbolt reuses free pages but never gives them back.
	compactFree  int64
	compactRatio int64

	// Writes stop when less than minFree bytes and less than minFreePercent of the disk are free.
	minFree        uint64
	minFreePercent uint64

	SpaceCheckInterval time.Duration // how often the disk is measured
	DiskSpace          func(dir string) (free, total uint64, err error)
	Faults             Faults // nil: none
}

// Faults lets a test delay, hang or fail a call where a disk would, while the watchdog's clock is running. Call carries the
// call out, or does not, and what it returns is the answer. op is OpStoreLogs or another of those names.
type Faults interface {
	Call(op string, call func() error) error
}

// DefaultSettings are those of a real node.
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
		DiskSpace:          diskSpace,
	}
}

// Config says whose storage to open, and what happens when its disk hangs or fails. All fields but Reseal and Restore are required.
type Config struct {
	Dir      string // the data directory
	Keyring  *seal.Keyring
	Identity seal.Identity
	Reseal   bool // rewrite what is sealed with other keys than the active one, also after Keyring.Replace

	// Restore is given the newest snapshot, if there is one, while Open reads it. What it made is of use only if Open succeeds.
	Restore func(io.Reader) error

	// OnStall is called once, from another goroutine, when one call has been running for longer than Stall: the disk hangs, and
	// the node must disconnect from its peers and exit. The call itself continues. It never returns early, because a write that
	// reaches the disk after its error was reported would corrupt the log.
	OnStall func(op string, d time.Duration)
	Stall   time.Duration

	// OnFailure is called by the writer when a write to the log or of the vote has failed, and it is unknown how much of it is
	// on the disk: the node must disconnect from its peers and exit. Until it returns, no other write begins and this one does
	// not return. A write that was refused because the disk is full only returns an error.
	OnFailure func(op string, err error)

	Logger   *slog.Logger // must not wait for the disk itself
	Settings Settings     // DefaultSettings, tests apart
}

// Open opens a node's data directory, or makes it; the caller closes it. It removes what an interrupted run left, rewrites
// raft.db if that is mostly empty, and repairs a log whose tail contradicts the newest snapshot or what is before it. It
// refuses, with a message that says what to do, a directory that another process uses, a newest snapshot of another region
// or cluster, one that is damaged or was sealed with a key that the ring lacks, and a log that does not reach back to the
// newest snapshot.
func Open(config Config) (*Storage, error) {
	if err := os.MkdirAll(filepath.Join(config.Dir, snapshotDirectory), 0o700); err != nil {
		return nil, fmt.Errorf("open storage: %w", err)
	}
	lock, err := lockDirectory(config.Dir, config.Settings.lockTimeout)
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", err)
	}
	s := &Storage{lock: lock, tally: new(logTally), metrics: newMetrics()}
	nodeRing := config.Keyring
	config.Keyring = nodeRing.Clone() // see resealer
	snapshots, err := s.open(config)
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", errors.Join(err, s.closeFiles()))
	}
	s.watchdog = startWatchdog(config, s.metrics)
	s.space = startSpaceMonitor(config, s.bolt, s.metrics)
	log := newSealedLog(s.bolt, config.Keyring, config.Identity, s.tally, s.metrics)
	s.resealer = &resealer{config: config, nodeRing: nodeRing, file: s.bolt, log: log, snapshots: snapshots}
	watched := newWatchedStore(log, s.bolt, s.watchdog, config)
	s.Stable = watched
	s.Logs, err = raft.NewLogCache(cachedEntries, watched)
	if err != nil {
		return nil, fmt.Errorf("open storage: %w", errors.Join(err, s.Close()))
	}
	if config.Reseal {
		s.resealer.start(watched)
	}
	return s, nil
}

// open opens the files, makes them fit each other, and refuses what is not ours.
func (s *Storage) open(config Config) (*sealedSnapshots, error) {
	snapshots, err := openSnapshots(config, s.tally, s.metrics)
	if err != nil {
		return nil, err
	}
	s.Snapshots = snapshots
	restore := config.Restore
	if restore == nil {
		restore = func(io.Reader) error { return nil }
	}
	newest, err := snapshots.readNewest(restore)
	if err != nil {
		return nil, err
	}
	s.bolt, err = openLogFile(config)
	if err != nil {
		return nil, err
	}
	if err := syncDirectory(config.Dir); err != nil { // a vote must not vanish with the name of its file
		return nil, err
	}
	return snapshots, repairLog(s.bolt, newest, config.Logger)
}

// Close, to be called once, ends the watchdog and closes the files. It waits for calls that are under way, so it hangs if
// the disk does.
func (s *Storage) Close() error {
	s.resealer.Close()
	s.watchdog.Close()
	s.space.Close()
	if err := s.closeFiles(); err != nil {
		return fmt.Errorf("close storage: %w", err)
	}
	return nil
}

// closeFiles lets go of the directory's lock last.
func (s *Storage) closeFiles() error {
	var err error
	if s.bolt != nil {
		err = s.bolt.Close()
	}
	return errors.Join(err, s.lock.Close())
}

// Healthy returns nil, or why this node should take no writes: ErrStalled while a call is slow, ErrLowSpace while the disk is
// nearly full. It only looks at what was measured last, and never waits.
func (s *Storage) Healthy() error {
	if err := s.watchdog.Healthy(); err != nil {
		return err
	}
	return s.space.Healthy()
}

// IsResealed reports whether the log and the snapshots need no key but the ring's active one. It never waits.
func (s *Storage) IsResealed() bool { return s.resealer.isResealed() }

// IsLowOnSpace reports whether the disk is nearly full, also while it is stalled. It never waits.
func (s *Storage) IsLowOnSpace() bool { return s.space.Healthy() != nil }

// NextIndexAndTerm returns a position after everything that was ever written here: the index after the last entry and the newest
// snapshot, and a term in which nobody has voted. In an empty directory both are 1.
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
		return 0, 0, fmt.Errorf("read the log: %w", err)
	}
	current, err := s.Stable.GetUint64([]byte(CurrentTerm))
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, 0, fmt.Errorf("read the term: %w", err)
	}
	return max(index, last) + 1, max(term, current) + 1, nil
}

// LogBytes returns the sealed bytes that were appended to the log since start or since the newest snapshot was begun,
// whichever is later. Entries that a snapshot covers do not count, even while raft keeps them for slow followers.
func (s *Storage) LogBytes() int64 { return s.tally.sinceSnapshot() }

// Collectors returns the metrics of this storage, for registration.
func (s *Storage) Collectors() []prometheus.Collector { return s.metrics.collectors() }
