package backup

import (
	"context"
	"fmt"
	"slices"
)

const keepText = "Domicile never deletes the backup with this name, and it does not keep an empty region from bootstrapping.\n"

// StartOver writes a keep file for each backup that has none, and returns those backups. It calls agree with them first, and changes
// nothing if that returns an error. progress gets the number of files written so far.
func (s *Store) StartOver(ctx context.Context, agree func([]Backup) error, progress func(done int)) ([]Backup, error) {
	var c contents
	err := s.within(ctx, QuickTimeout, func(ctx context.Context) (err error) {
		if c, err = s.contents(ctx); err != nil {
			return err
		}
		return checkOwner(ctx, s.Place, s.Identity)
	})
	if err != nil {
		return nil, err
	}
	backups := c.unkept()
	if len(backups) == 0 {
		return nil, nil
	}
	if err := agree(backups); err != nil {
		return nil, err
	}
	// The newest comes last, so an interrupted run leaves the nodes naming the right backup to restore.
	for i, b := range slices.Backward(backups) {
		err := s.within(ctx, writeTimeout, func(ctx context.Context) error { return writeFile(ctx, s.Place, keepName(b), []byte(keepText)) })
		if err != nil {
			return nil, fmt.Errorf("write %s in %s: %w", keepName(b), s.Place, err)
		}
		progress(len(backups) - i)
	}
	return backups, nil
}
