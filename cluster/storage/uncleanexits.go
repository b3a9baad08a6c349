package storage

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"
)

const (
	runsFile = "runs.json"

	// UncleanExitWindow is how long an unclean exit counts.
	UncleanExitWindow = time.Hour
	// maxUncleanExits keeps runsFile within one block, so that it can be overwritten on a full disk.
	maxUncleanExits = 100
)

// runRecord counts the processes that ended without closing the data directory. A node restarts faster than Prometheus scrapes it,
// and a process that is killed can report nothing, so the next one does.
type runRecord struct {
	Running bool    `json:"running"`
	Unclean []int64 `json:"unclean,omitempty"` // when each was noticed, in Unix seconds
}

// beginRun records that a process uses the directory. A missing or damaged record counts as a clean exit.
func beginRun(dir string, now time.Time, logger *slog.Logger) *runRecord {
	r := new(runRecord)
	if content, err := os.ReadFile(filepath.Join(dir, runsFile)); err == nil {
		_ = json.Unmarshal(content, r)
	}
	if r.Running {
		r.Unclean = append(r.Unclean, now.Unix())
	}
	r.Unclean = r.recent(now)
	if r.Unclean = r.Unclean[max(0, len(r.Unclean)-maxUncleanExits):]; r.Running {
		logger.Warn("this node last exited without shutting down", "times_in_the_last_hour", len(r.Unclean))
	}
	if err := r.write(dir, true); err != nil {
		logger.Warn("cannot record that this node is running", "error", err)
	}
	return r
}

func (r *runRecord) recent(now time.Time) []int64 {
	return slices.DeleteFunc(slices.Clone(r.Unclean), func(at int64) bool { return now.Sub(time.Unix(at, 0)).Abs() >= UncleanExitWindow })
}

// write does not sync the file, so that a hung disk delays neither a start nor a shutdown.
func (r *runRecord) write(dir string, running bool) error {
	content, _ := json.Marshal(runRecord{running, r.Unclean}) // The type has nothing that can fail.
	f, err := os.OpenFile(filepath.Join(dir, runsFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	return errors.Join(err, f.Truncate(int64(len(content))), f.Close())
}

// UncleanExits returns how often the node has exited without shutting down during the last UncleanExitWindow.
func (s *Storage) UncleanExits() int { return len(s.run.recent(time.Now())) }
