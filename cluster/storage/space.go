package storage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// ErrLowSpace means that the disk is nearly full. Writes are rejected before the disk fills up completely, because
// bbolt does not handle a full disk well.
var ErrLowSpace = errors.New("storage_low")

// spaceMonitor measures free disk space in the background, so that requests never wait for a measurement.
type spaceMonitor struct {
	settings Settings
	dir      string
	bolt     *logFile
	metrics  *metrics
	logger   *slog.Logger

	low  atomic.Pointer[lowSpaceReading] // nil if there is enough free space
	stop context.CancelFunc
	done sync.WaitGroup
}

type lowSpaceReading struct{ free, limit uint64 }

// startSpaceMonitor measures the disk once, and then periodically in the background until Close is called.
func startSpaceMonitor(config Config, bolt *logFile, metrics *metrics) *spaceMonitor {
	ctx, stop := context.WithCancel(context.Background())
	s := &spaceMonitor{
		settings: config.Settings, dir: config.Dir, bolt: bolt, metrics: metrics, logger: config.Logger, stop: stop,
	}
	s.measure()
	s.done.Go(func() { s.run(ctx) })
	// Export bbolt's free page metrics; see telemetry.RaftSink.
	s.done.Go(func() { bolt.ExportMetrics(ctx, s.settings.SpaceCheckInterval) })
	return s
}

// Close stops the monitor and waits for its goroutines to exit.
func (s *spaceMonitor) Close() {
	s.stop()
	s.done.Wait()
}

// CheckHealth returns ErrLowSpace if the disk is nearly full.
func (s *spaceMonitor) CheckHealth() error {
	low := s.low.Load()
	if low == nil {
		return nil
	}
	return fmt.Errorf("%w: only %d MiB is free on the disk that holds %s, but writes require at least %d MiB. Free up space or expand the disk",
		ErrLowSpace, low.free>>20, s.dir, low.limit>>20)
}

func (s *spaceMonitor) run(ctx context.Context) {
	ticker := time.NewTicker(s.settings.SpaceCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			s.measure()
		}
	}
}

func (s *spaceMonitor) measure() {
	if file, err := os.Stat(filepath.Join(s.dir, boltFile)); err == nil {
		s.metrics.fileBytes.Set(float64(file.Size()))
	}
	s.metrics.freePageBytes.Set(float64(s.bolt.Stats().FreeAlloc))
	free, total, err := s.settings.DiskSpace(s.dir)
	if err != nil {
		s.logger.Warn("cannot measure free disk space", "error", err)
		return
	}
	s.metrics.diskFreeBytes.Set(float64(free))
	limit := s.settings.MinFreeBytes(total)
	s.metrics.diskLimit.Set(float64(limit))
	wasLow := s.low.Load() != nil
	if free >= limit {
		s.low.Store(nil)
		if wasLow {
			s.logger.Info("the disk has enough free space again", "free_bytes", free, "limit_bytes", limit)
		}
		return
	}
	s.low.Store(&lowSpaceReading{free: free, limit: limit})
	if !wasLow {
		s.logger.Error("the disk is nearly full; rejecting writes", "free_bytes", free, "limit_bytes", limit)
	}
}

// MinFreeBytes returns how much free space the node needs to accept writes, given the total size of the disk.
func (s Settings) MinFreeBytes(total uint64) uint64 {
	return min(s.minFree, total/100*s.minFreePercent)
}

// checkFreeSpace returns an error if writing the given number of bytes would leave the disk nearly full. It is called
// before resealing. Because all nodes reseal at the same time, running low on space would stop writes in the whole
// region.
func (s Settings) checkFreeSpace(dir string, size int64) error {
	free, total, err := s.DiskSpace(dir)
	if need := s.MinFreeBytes(total) + uint64(max(size, 0)); err == nil && free < need {
		return fmt.Errorf("re-encryption requires %d MiB of free space on the disk that holds %s. Free up space or expand the disk",
			need>>20+1, dir)
	}
	return nil // spaceMonitor logs measurement errors
}

// measureDiskSpace returns the bytes available to this process on the disk that holds dir, and the total size of that disk.
func measureDiskSpace(dir string) (free, total uint64, err error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return 0, 0, fmt.Errorf("statfs %s: %w", dir, err)
	}
	block := uint64(stat.Bsize) // Bsize is always positive
	return stat.Bavail * block, stat.Blocks * block, nil
}
