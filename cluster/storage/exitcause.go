package storage

import (
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"time"
)

// ExitCause is a disk fault that makes a node exit. A node restarts faster than Prometheus scrapes it, so the next
// process reports the cause.
type ExitCause string

// The values appear in a metric and in file names.
const (
	ExitDiskStalled ExitCause = "disk_stalled" // see Config.OnStall
	ExitDiskFailed  ExitCause = "disk_failed"  // see Config.OnFailure
)

var exitCauses = [...]ExitCause{ExitDiskStalled, ExitDiskFailed}

// recordTimeout is how long an exiting node waits for the file system to record the cause.
const recordTimeout = 500 * time.Millisecond

func (c ExitCause) path(dir string) string { return filepath.Join(dir, "exit."+string(c)) }

// Record leaves the cause in a data directory for the next call to Open. It returns even if the disk hangs.
//
// The record is an empty file that is never synced. Creating it takes a single system call and no data block, so it
// usually succeeds in the kernel's cache while the disk is hung or full.
func (c ExitCause) Record(dir string, logger *slog.Logger) {
	done := make(chan error, 1)
	go func() { done <- os.WriteFile(c.path(dir), nil, 0o600) }()
	var err error
	select {
	case err = <-done:
	case <-time.After(recordTimeout):
		err = os.ErrDeadlineExceeded
	}
	if err != nil {
		logger.Warn("cannot record why this node exits", "cause", c, "error", err)
	}
}

// reportPreviousExit exports the cause that the previous process recorded. It deletes the record, so that the next
// restart does not report the cause again.
func reportPreviousExit(config Config, metrics *metrics) {
	for _, cause := range exitCauses {
		switch err := os.Remove(cause.path(config.Dir)); {
		case err == nil:
			metrics.previousExit.WithLabelValues(string(cause)).Set(1)
			config.Logger.Warn("this node last exited because of its disk", "cause", cause)
		case !errors.Is(err, fs.ErrNotExist):
			config.Logger.Warn("cannot find out why this node last exited", "error", err)
		}
	}
}
