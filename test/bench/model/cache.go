package model

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"domicile/cluster/storage"
	"domicile/internal/seal"
)

// progressInterval is the least time between two progress messages.
const progressInterval = 10 * time.Second

// Cache keeps ledgers as backups of one cluster, from which its nodes can be restored.
type Cache struct {
	Dir      string
	Identity seal.Identity
	Keyring  *seal.Keyring
	Clock    func() time.Time
	Progress io.Writer
}

// Backup returns the path of a backup that holds the model at the given level, up to the present. It continues an earlier backup if
// there is one, and then replaces it.
func (c Cache) Backup(ctx context.Context, m *Model, level uint64) (path string, _ Counts, err error) {
	name := fmt.Sprintf("%d-organizations-%d-users-level-%d-", m.Shape.Organizations, m.Shape.Users, level)
	fingerprint, err := c.fingerprint(ctx, m, level)
	if err != nil {
		return "", Counts{}, err
	}
	path = filepath.Join(c.Dir, name+fingerprint+".backup")
	others, _ := filepath.Glob(filepath.Join(c.Dir, name+"*"))
	for _, other := range others {
		if other != path {
			err = errors.Join(err, os.Remove(other))
		}
	}
	b := NewBuilder(m, c.Identity.Cluster, level, c.Keyring)
	if err = errors.Join(err, c.load(b, path)); err != nil {
		return "", Counts{}, fmt.Errorf("read the cached model: %w", err)
	}
	if b.Now() == 0 && m.Shape.BackfillAge > 0 {
		fmt.Fprintln(c.Progress, "near its end, the model gets its older sign-ins in one step, which prints nothing for minutes")
	}
	began, reported := time.Now(), time.Now()
	view, err := b.Advance(ctx, c.Clock, func(left time.Duration) {
		if time.Since(reported) >= progressInterval {
			reported = time.Now()
			fmt.Fprintf(c.Progress, "model of %d users at level %d: %d commands after %s, %.0f days left\n", m.Shape.Users, level,
				b.View().Seq(), time.Since(began).Round(time.Second), left.Hours()/24)
		}
	})
	if err != nil {
		return "", Counts{}, fmt.Errorf("build the model: %w", err)
	}
	file, err := os.Create(path + ".tmp")
	if err != nil {
		return "", Counts{}, err
	}
	if err := errors.Join(storage.WriteBackup(file, view, c.Keyring, c.Identity), file.Close()); err != nil {
		return "", Counts{}, errors.Join(err, os.Remove(file.Name()))
	}
	return path, Count(view), os.Rename(file.Name(), path)
}

// load loads the backup into the builder, if the backup exists.
func (c Cache) load(b *Builder, path string) error {
	file, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer file.Close()
	snapshot, err := storage.ReadBackup(file, c.Keyring, c.Identity)
	if err != nil {
		return err
	}
	return b.Load(snapshot)
}

// fingerprint identifies how a model is built. It includes the digest of a miniature, which changes with the model's commands and
// with the ledger's formats and rules, but not with other code. One of the miniature's organizations is large enough to reach the
// limit on a year's sign-ins.
func (c Cache) fingerprint(ctx context.Context, m *Model, level uint64) (string, error) {
	miniature := &Model{Shape: m.Shape, Server: m.Server, document: m.document}
	miniature.populate([]int{min(m.Shape.Users, 100), 1})
	view, err := NewBuilder(miniature, c.Identity.Cluster, level, nil).Advance(ctx,
		func() time.Time { return time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC) }, func(time.Duration) {})
	if err != nil {
		return "", fmt.Errorf("build a miniature of the model: %w", err)
	}
	sum := sha256.Sum256(fmt.Append(nil, view.Digest(), m.Shape, m.Shape.sizes(), c.Keyring.ActiveID()))
	return fmt.Sprintf("%x", sum[:6]), nil
}
