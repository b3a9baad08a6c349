package console

import (
	"context"
	"errors"
	"io"
	"time"

	"domicile/fsm/directory"
	"domicile/internal/api"
)

var backupPages = []Page{
	{
		Path: "/backups", Title: "Backups", Section: sectionOverview, File: "backups", Requires: api.Do.ListBackups.Spec,
		Guide: "docs/operate/backup.md",
		Show:  showBackups, Actions: map[string]Button{"create": {api.Do.CreateBackup.Spec, takeBackup}},
	},
}

// backupsData is the data for the list of the region's backups.
type backupsData struct {
	Backups    []api.Backup
	Configured bool
	Problem    string // why the backup location cannot be read, if so
}

func showBackups(req *Request) (any, error) {
	list, err := runOp(req, api.Do.ListBackups, api.None{})
	switch problem, _ := errors.AsType[*directory.Error](err); directory.KindOf(err) {
	case directory.KindConflict:
		return backupsData{}, nil
	case directory.KindUnavailable:
		if problem != nil {
			return backupsData{Configured: true, Problem: req.Language.Translate(problem.Message())}, nil
		}
	}
	return backupsData{Backups: list.Backups, Configured: true}, err
}

// backupWait is how long a page waits for a backup. It is shorter than the timeout of the request.
const backupWait = 15 * time.Second

// takeBackup writes a backup to the backup location. A large backup continues after the response. The location has its
// own timeout, and runs one backup at a time.
func takeBackup(req *Request) (Result, error) {
	backup, err := runOp(req, api.Do.CreateBackup, api.None{})
	if err == nil {
		done := make(chan error, 1)
		go func() { done <- backup.Write(context.WithoutCancel(req), discardProgress{io.Discard}) }()
		select {
		case err = <-done:
		case <-time.After(backupWait):
			return Result{Text: "The backup is still running. It appears in this list when it is complete. If it fails, the node’s log has the reason."}, nil
		}
	}
	if problem, ok := errors.AsType[*directory.Error](err); ok && problem.Kind == directory.KindUnavailable {
		shown := *problem // show the cause above the list, rather than a page that says that the region is unavailable
		shown.Kind = directory.KindConflict
		err = &shown
	}
	return Result{Text: "The backup was taken and verified."}, err
}

type discardProgress struct{ io.Writer }

// Close implements io.Closer.
func (discardProgress) Close() error { return nil }
