package admin

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"domicile/admin/recovery"
	"domicile/cluster/backup"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// progressInterval is how often a running backup writes a progress line to the response. The output keeps proxies from
// closing an idle connection.
const progressInterval = 2 * time.Second

// createBackup writes a new backup to the region's backup location.
func (s *Service) createBackup(ctx context.Context, call api.Call, _ api.None) (api.Download, error) {
	view, err := s.deps.Viewer.View(ctx, state.Confirmed())
	if err != nil {
		return api.Download{}, err
	}
	if view.QuietSince() != 0 {
		return api.Download{}, directory.Errorf(directory.KindConflict, "",
			"cannot create a backup in quiet mode because the region may have been restored as a drill; end quiet mode first")
	}
	// List the backups first. This call has a short timeout, so an unreachable backup location is detected within
	// seconds.
	if _, err := recovery.List(ctx, s.deps.Backups); err != nil {
		return api.Download{}, err
	}
	return api.Download{Flush: true, Write: func(ctx context.Context, to io.WriteCloser) error {
		return s.createBackupWithProgress(ctx, call, json.NewEncoder(to))
	}}, nil
}

// createBackupWithProgress creates a backup and streams its progress and result to the encoder.
func (s *Service) createBackupWithProgress(ctx context.Context, call api.Call, out *json.Encoder) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var size atomic.Uint64
	var created backup.Backup
	done := make(chan error, 1)
	go func() {
		var err error
		created, err = s.deps.Backups.Add(ctx, s.deps.Now(), func(ctx context.Context, to io.WriteCloser) error {
			download, err := s.downloadBackup(ctx, call, api.None{})
			if err != nil {
				return err
			}
			return download.Write(ctx, &countingWriter{to, &size})
		})
		if err != nil && ctx.Err() == nil { // the console does not wait for a slow backup, so it cannot show the error
			s.deps.Logger.Warn("cannot create the requested backup", "error", err)
		}
		done <- err
	}()
	ticker := time.NewTicker(progressInterval)
	defer ticker.Stop()
	for responseStarted := false; ; responseStarted = true {
		select {
		case <-ticker.C:
			if err := out.Encode(api.BackupProgress{Size: size.Load()}); err != nil {
				return err
			}
		case err := <-done:
			if err == nil {
				return out.Encode(api.BackupProgress{Size: size.Load(), Backup: new(api.Backup(created))})
			}
			if responseStarted { // The HTTP status was already sent, so report the error in a progress line.
				_ = out.Encode(api.BackupProgress{Size: size.Load(), Error: err.Error()})
			}
			return toAPIBackupError(err)
		}
	}
}

// toAPIBackupError converts an error from Store.Add to an API error.
func toAPIBackupError(err error) error {
	if _, ok := errors.AsType[*backup.EarlierRegionError](err); ok {
		return directory.Errorf(directory.KindConflict, "", "no backup was created: %s", err)
	}
	if errors.Is(err, backup.ErrBusy) {
		return directory.Unavailable(10*time.Second, nil, "another backup is already in progress on this node")
	}
	if known, ok := errors.AsType[*directory.Error](err); ok {
		return known
	}
	return recovery.NewUnavailableError(err)
}
