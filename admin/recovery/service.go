package recovery

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"time"

	"domicile/admin/backup"
	"domicile/admin/ledger"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
	"domicile/internal/collections"
)

// Service deletes organizations, and restores them from backups. It is safe for concurrent use. Its errors are *directory.Error.
type Service struct {
	ledger.Ledger
	Backups *backup.Store // nil: the region keeps none
	Take    backup.Take
	Write   func(io.Writer, *state.View) error // writes a view in the format of a backup
	Now     func() time.Time
	Logger  *slog.Logger

	mu     sync.Mutex
	recent []*opened // guarded by mu
}

// opened is an organization as a backup has it. It is kept for the requests that come next: a large backup takes a while to read.
type opened struct {
	backup       backup.Backup
	organization string        // its id or, if it was deleted, its slug
	done         chan struct{} // closed once it was read; the other fields are valid then
	view         *state.View
	err          error
}

const (
	openedLife = 10 * time.Minute
	// requestTimeout is how long one request works on a recovery, or waits for a backup. After that, the response reports the progress.
	requestTimeout = 10 * time.Second
	// maxOpened leaves room for a backup and the copy of a deleted organization.
	maxOpened = 2
)

// Operations lists the API operations that the service runs.
func (s *Service) Operations() []api.Bound {
	do := api.Do
	return []api.Bound{api.Bind(do.ListBackups, s.list), api.Bind(do.PreviewRecovery, s.preview), api.Bind(do.RecoverOrganization, s.recover)}
}

func (s *Service) list(ctx context.Context, _ api.At, _ api.None) (api.Backups, error) {
	found, err := s.found(ctx)
	if err != nil {
		return api.Backups{}, err
	}
	return api.Backups{Backups: collections.Map(found, func(b backup.Backup) api.Backup { return api.Backup{Name: b.Name, At: b.At} })}, nil
}

// found lists the backups, the newest first.
func (s *Service) found(ctx context.Context) ([]backup.Backup, error) { return List(ctx, s.Backups) }

// List returns the backups in a store, the newest first, with an error for the caller of the API. The store is nil if none is configured.
func List(ctx context.Context, store *backup.Store) ([]backup.Backup, error) {
	if store == nil {
		return nil, directory.Errorf(directory.KindConflict, "", "the region keeps no backups: name a place for them in backup.to of the nodes' configuration")
	}
	found, err := store.List(ctx)
	if err != nil {
		return nil, Unavailable(err)
	}
	return found, nil
}

// Unavailable is the API's error for a failure of the backup location. Only operators get it, so it names the cause.
func Unavailable(cause error) error {
	return directory.Unavailable(api.BackupLocationRetry, nil, "the backup location is not available: %s", cause)
}

// choose finds a backup or a copy by its name, or the last backup before a time.
func (s *Service) choose(ctx context.Context, wanted string) (backup.Backup, error) {
	found, err := s.found(ctx)
	if err != nil {
		return backup.Backup{}, err
	}
	if saved, ok := s.Backups.CopyNamed(wanted); ok {
		return saved, nil
	}
	i := backup.Index(found, wanted)
	if i < 0 {
		return backup.Backup{}, directory.Errorf(directory.KindNotFound, "backup", "there is no backup %q, and none before such a time; list them, and give a name or a time like 2030-01-31T12:00:00Z", directory.Cut(wanted, 200))
	}
	return found[i], nil
}

// open returns an organization as a backup has it. If ctx ends first, the caller is told to retry.
func (s *Service) open(ctx context.Context, from backup.Backup, name string) (side, error) {
	read := s.reading(from, name)
	select {
	case <-read.done:
	case <-ctx.Done():
		return side{}, directory.Unavailable(time.Second, nil, "the backup is still being read; try again")
	}
	if read.err != nil {
		s.forget(read) // the place may answer next time
	}
	switch {
	case errors.Is(read.err, fs.ErrNotExist) && backup.IsCopy(from.Name):
		return side{}, directory.Errorf(directory.KindNotFound, "backup", "the copy %s has expired or was removed; name a backup to restore the organization from", from.Name)
	case errors.Is(read.err, fs.ErrNotExist):
		return side{}, ledger.NotFound("backup", from.Name)
	case read.err != nil:
		return side{}, directory.Errorf(directory.KindConflict, "backup", "%s cannot be read: %s; name an older backup", from.Name, read.err)
	}
	for o := range read.view.Organizations() {
		return side{Organization: o, region: read.view}, nil
	}
	return side{}, directory.Errorf(directory.KindNotFound, "backup", "the backup has no organization %s", name)
}

// reading returns the current or a recent read of a backup. The read continues after the caller has gone, because the caller will
// retry.
func (s *Service) reading(from backup.Backup, name string) *opened {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, read := range s.recent {
		if read.backup == from && read.organization == name {
			return read
		}
	}
	read := &opened{backup: from, organization: name, done: make(chan struct{})}
	s.recent = append(slices.Delete(s.recent, 0, max(0, len(s.recent)+1-maxOpened)), read)
	time.AfterFunc(openedLife, func() { s.forget(read) })
	place := state.Identity{Region: s.Backups.Identity.Region, Cluster: s.Backups.Identity.Cluster}
	go func() {
		defer close(read.done)
		read.err = s.Backups.Read(context.Background(), from.Name, func(r io.Reader) (err error) {
			read.view, err = state.RestoreOrganization(r, place, command.MaxLevel, func(o *directory.Organization) bool { return string(o.ID) == name || o.Slug == name })
			return err
		})
	}()
	return read
}

func (s *Service) forget(read *opened) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.recent = slices.DeleteFunc(s.recent, func(other *opened) bool { return other == read })
}
