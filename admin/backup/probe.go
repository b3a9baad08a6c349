package backup

import (
	"context"
	"errors"
	"fmt"
	"io"

	"domicile/internal/seal"
)

// Check returns an error if backups would fail, as far as that shows without writing.
func (s *Store) Check(ctx context.Context) error {
	return s.within(ctx, QuickTimeout, func(ctx context.Context) error {
		if _, err := s.contents(ctx); err != nil {
			return err
		}
		if d, ok := s.Place.(Directory); ok {
			if err := d.writable(); err != nil {
				return err
			}
		}
		return checkOwner(ctx, s.Place, s.Identity)
	})
}

// Probe runs Check, and then writes, reads and deletes a small file. It does not claim the location.
func (s *Store) Probe(ctx context.Context) error {
	if err := s.Check(ctx); err != nil {
		return err
	}
	name := "domicile-probe-" + seal.NewID()
	return s.within(ctx, writeTimeout, func(ctx context.Context) error {
		if err := writeFile(ctx, s.Place, name, []byte(name)); err != nil {
			return fmt.Errorf("write %s in %s: %w", name, s.Place, err)
		}
		var errs []error
		if err := s.readProbe(ctx, name); err != nil {
			errs = append(errs, fmt.Errorf("read %s in %s: %w", name, s.Place, err))
		}
		if err := s.Place.Delete(ctx, name); err != nil {
			errs = append(errs, fmt.Errorf("delete %s in %s: %w", name, s.Place, err))
		}
		return errors.Join(errs...)
	})
}

func (s *Store) readProbe(ctx context.Context, name string) error {
	file, err := s.Place.Open(ctx, name)
	if err != nil {
		return err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, int64(len(name))+1))
	if err == nil && string(content) != name {
		return errors.New("it differs from what was written")
	}
	return err
}

// OnDataVolume reports whether the location is a directory on the volume of the node's data. It reports false if it cannot tell.
func (s *Store) OnDataVolume(ctx context.Context) bool {
	d, ok := s.Place.(Directory)
	var same bool
	return ok && s.within(ctx, QuickTimeout, func(context.Context) error {
		same = d.onDataVolume()
		return nil
	}) == nil && same
}

// KeepsVersions reports whether a deletion has left a delete marker, and so an old version, in a bucket.
func (s *Store) KeepsVersions() bool {
	b, ok := s.Place.(*Bucket)
	return ok && b.versioned.Load()
}

// The warnings that go with OnDataVolume and KeepsVersions.
const (
	DataVolumeWarning = "backup.to is on the same volume as data_dir, so the backups would be lost with this node's data: " +
		"use a bucket, or a file system that all nodes mount"
	VersionsWarning = "the bucket is versioned: deleted backups stay as old versions, and erased people in them, " +
		"unless a lifecycle rule of the bucket expires noncurrent versions"
)
