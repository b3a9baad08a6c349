package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"domicile/internal/pause"
	"domicile/internal/seal"
)

// Store is where a region's backups are, and how they are opened.
type Store struct {
	Place    Place
	Identity seal.Identity
	// Open returns the ledger in a backup. Its integrity is known only after it is read to the end.
	Open func(io.Reader) (io.Reader, error)
	// KeysOf returns the ids of the keys that a backup needs.
	KeysOf func(io.Reader) ([]string, error)
	// LabelOf reads the first line of a backup. If the file is no backup, the error wraps seal.ErrNotAuthentic.
	LabelOf func(io.Reader) (Label, error)
	// Lineage returns that of the running ledger. If it is nil, Add does not look for backups of another ledger.
	Lineage func(context.Context) (Lineage, error)

	calls  atomic.Int32 // see within
	adding sync.Mutex   // held by Add, so that two backups of this node never get one name
}

// List returns the backups of the region, the newest first. It returns within QuickTimeout.
func (s *Store) List(ctx context.Context) ([]Backup, error) {
	c, err := s.quickContents(ctx)
	return c.backups, err
}

func (s *Store) quickContents(ctx context.Context) (contents, error) {
	var c contents
	err := s.within(ctx, QuickTimeout, func(ctx context.Context) (err error) {
		c, err = s.contents(ctx)
		return err
	})
	if err != nil {
		return contents{}, err
	}
	return c, nil
}

// Read passes the ledger in a backup to read. The caller may use the result only if there is no error.
func (s *Store) Read(ctx context.Context, name string, read func(io.Reader) error) error {
	file, err := s.Place.Open(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	ledger, err := s.Open(file)
	if err != nil {
		return err
	}
	if err := read(ledger); err != nil {
		return err
	}
	_, err = io.Copy(io.Discard, ledger)
	return err
}

// Keys returns the ids of the keys that a backup needs.
func (s *Store) Keys(ctx context.Context, name string) ([]string, error) {
	file, err := s.Place.Open(ctx, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return s.KeysOf(file)
}

// Take writes a backup. It is valid if Close returns no error.
type Take func(ctx context.Context, to io.WriteCloser) error

// ErrBusy is the error of Add while another call of it runs.
var ErrBusy = errors.New("this node is making another backup")

// Add creates a backup and verifies it. An invalid one is deleted. If the location belongs to an earlier ledger, the error is an
// *EarlierError.
func (s *Store) Add(ctx context.Context, now time.Time, take Take) (Backup, error) {
	return s.addWithin(ctx, now, 0, take)
}

// maxAhead is how far AddAtOnce may date a backup in the future.
const maxAhead = time.Minute

// AddAtOnce is Add for a caller in the middle of a request. If this second has a backup already, it uses the next free one without waiting.
func (s *Store) AddAtOnce(ctx context.Context, now time.Time, take Take) (Backup, error) {
	return s.addWithin(ctx, now, maxAhead, take)
}

func (s *Store) addWithin(ctx context.Context, now time.Time, ahead time.Duration, take Take) (Backup, error) {
	var made Backup
	err := s.within(ctx, runTimeout, func(ctx context.Context) (err error) {
		made, err = s.add(ctx, now, ahead, take)
		return err
	})
	if err != nil {
		return Backup{}, err
	}
	return made, nil
}

func (s *Store) add(ctx context.Context, now time.Time, ahead time.Duration, take Take) (Backup, error) {
	if !s.adding.TryLock() {
		return Backup{}, ErrBusy
	}
	defer s.adding.Unlock()
	c, _, err := s.admit(ctx)
	if err != nil {
		return Backup{}, err
	}
	now = now.UTC().Truncate(time.Second)
	for has(c.backups, now) || c.kept(Backup{Name: nameOf(s.Identity.Region, now)}) { // The name is taken.
		// Waiting keeps repeated requests from dating backups in the future.
		if ahead -= time.Second; ahead < 0 {
			if err := pause.For(ctx, time.Second); err != nil {
				return Backup{}, err
			}
		}
		now = now.Add(time.Second)
	}
	made := Backup{nameOf(s.Identity.Region, now), now}
	return made, s.write(ctx, made, take)
}

// write creates a file and verifies it.
func (s *Store) write(ctx context.Context, made Backup, take Take) error {
	to, err := s.Place.Create(ctx, made.Name)
	if err == nil {
		defer to.Abort()
		err = take(ctx, proving{to, func() error { return s.prove(ctx, made) }, func() error { return s.Place.Delete(ctx, made.Name) }})
	}
	if err != nil {
		return fmt.Errorf("back up to %s: %w", s.Place, err)
	}
	return nil
}

// has reports whether one of the backups was taken in the same second.
func has(files []Backup, at time.Time) bool {
	return slices.ContainsFunc(files, func(b Backup) bool { return b.At.Unix() == at.Unix() })
}

// proving is a backup that is valid once it has been read back.
type proving struct {
	File
	prove, drop func() error
}

// Close implements io.Closer.
func (p proving) Close() error {
	if err := p.File.Close(); err != nil {
		return err
	}
	// Another node may have replaced the file with its backup of the same second while it was read. That one must not be deleted.
	if err := p.prove(); err != nil && p.prove() != nil {
		return errors.Join(err, p.drop())
	}
	return nil
}

// prove reads a backup to its end, which verifies that it is complete.
func (s *Store) prove(ctx context.Context, b Backup) error {
	if err := s.Read(ctx, b.Name, func(io.Reader) error { return nil }); err != nil {
		return fmt.Errorf("read it again: %w", err)
	}
	return nil
}
