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
	Take    backup.TakeFunc
	Write   func(io.Writer, *state.View) error // writes a view in the format of a backup
	Now     func() time.Time
	Logger  *slog.Logger

	mu    sync.Mutex
	cache []*backupRead // guarded by mu
}

// backupRead is an organization as a backup has it. It is kept for the requests that come next: a large backup takes a while to read.
type backupRead struct {
	backup       backup.Backup
	organization string        // its id or, if it was deleted, its slug
	done         chan struct{} // closed once it was read; the other fields are valid then
	view         *state.View
	err          error
}

const (
	cacheTTL = 10 * time.Minute
	// requestTimeout is how long one request works on a recovery, or waits for a backup. After that, the response reports the progress.
	requestTimeout = 10 * time.Second
	// maxCachedReads leaves room for a backup and the copy of a deleted organization.
	maxCachedReads = 2
)

// Operations lists the API operations that the service runs.
func (s *Service) Operations() []api.Handler {
	do := api.Do
	return []api.Handler{api.Bind(do.ListBackups, s.list), api.Bind(do.PreviewRecovery, s.preview), api.Bind(do.RecoverOrganization, s.recover)}
}

func (s *Service) list(ctx context.Context, _ api.Call, _ api.None) (api.Backups, error) {
	found, err := s.listBackups(ctx)
	if err != nil {
		return api.Backups{}, err
	}
	return api.Backups{Backups: collections.Map(found, func(b backup.Backup) api.Backup { return api.Backup{Name: b.Name, At: b.At} })}, nil
}

// listBackups lists the backups, the newest first.
func (s *Service) listBackups(ctx context.Context) ([]backup.Backup, error) {
	return List(ctx, s.Backups)
}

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

// findBackup finds a backup or a copy by its name, or the last backup before a time.
func (s *Service) findBackup(ctx context.Context, wanted string) (backup.Backup, error) {
	found, err := s.listBackups(ctx)
	if err != nil {
		return backup.Backup{}, err
	}
	if saved, ok := s.Backups.ParseCopyName(wanted); ok {
		return saved, nil
	}
	i := backup.Index(found, wanted)
	if i < 0 {
		return backup.Backup{}, directory.Errorf(directory.KindNotFound, "backup", "there is no backup %q, and none before such a time; list them, and give a name or a time like 2030-01-31T12:00:00Z", directory.Truncate(wanted, 200))
	}
	return found[i], nil
}

// open returns an organization as a backup has it. If ctx ends first, the caller is told to retry.
func (s *Service) open(ctx context.Context, from backup.Backup, name string) (orgView, error) {
	read := s.startRead(from, name)
	select {
	case <-read.done:
	case <-ctx.Done():
		return orgView{}, directory.Unavailable(time.Second, nil, "the backup is still being read; try again")
	}
	if read.err != nil {
		s.evict(read) // the place may answer next time
	}
	switch {
	case errors.Is(read.err, fs.ErrNotExist) && backup.IsCopy(from.Name):
		return orgView{}, directory.Errorf(directory.KindNotFound, "backup", "the copy %s has expired or was removed; name a backup to restore the organization from", from.Name)
	case errors.Is(read.err, fs.ErrNotExist):
		return orgView{}, ledger.NotFound("backup", from.Name)
	case read.err != nil:
		return orgView{}, directory.Errorf(directory.KindConflict, "backup", "%s cannot be read: %s; name an older backup", from.Name, read.err)
	}
	for o := range read.view.Organizations() {
		return orgView{Organization: o, region: read.view}, nil
	}
	return orgView{}, directory.Errorf(directory.KindNotFound, "backup", "the backup has no organization %s", name)
}

// startRead returns the current or a recent read of a backup. The read continues after the caller has gone, because the caller will
// retry.
func (s *Service) startRead(from backup.Backup, name string) *backupRead {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, read := range s.cache {
		if read.backup == from && read.organization == name {
			return read
		}
	}
	read := &backupRead{backup: from, organization: name, done: make(chan struct{})}
	s.cache = append(slices.Delete(s.cache, 0, max(0, len(s.cache)+1-maxCachedReads)), read)
	time.AfterFunc(cacheTTL, func() { s.evict(read) })
	identity := state.Identity{Region: s.Backups.Identity.Region, Cluster: s.Backups.Identity.Cluster}
	go func() {
		defer close(read.done)
		read.err = s.Backups.Read(context.Background(), from.Name, func(r io.Reader) (err error) {
			read.view, err = state.RestoreOrganization(r, identity, command.MaxLevel, func(o *directory.Organization) bool { return string(o.ID) == name || o.Slug == name })
			return err
		})
	}()
	return read
}

func (s *Service) evict(read *backupRead) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cache = slices.DeleteFunc(s.cache, func(other *backupRead) bool { return other == read })
}
