package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// RollbackError reports that the location has changes that the data on a region's disks lacks.
type RollbackError struct {
	Location      string
	Disks, Latest time.Time // of the last change on the disks, and in the location
	accepted      time.Time // of an earlier acceptance, which does not cover this rollback
}

func (e *RollbackError) Error() string {
	return fmt.Sprintf("this region's disks were rolled back: their data ends at %s, but %s has changes until %s. To get those changes back, stop all nodes, move their data aside, and run 'domicile restore --config FILE --from latest' (see docs/operate/restore.md). To continue without them, which also undoes their revocations, run 'domicile backup accept-rollback --config FILE'. If a practice copy of this region made the changes, stop the copy, and run accept-rollback",
		e.Disks.Format(time.RFC3339), e.Location, e.Latest.Format(time.RFC3339))
}

// checkRollback returns a *RollbackError if the location has a change that the view lacks, and whose loss no operator has accepted. It also
// returns the result of findAcceptance.
func (s *Store) checkRollback(ctx context.Context, view *state.View) (accepted time.Time, _ error) {
	index, err := s.indexLog(ctx, view.BootstrappedAt())
	if err != nil {
		return time.Time{}, err
	}
	if accepted, err = index.findAcceptance(ctx); err != nil {
		return time.Time{}, err
	}
	var lost directory.Time
	var logErr error
	if accepted.IsZero() {
		lost, logErr = index.findLostChange(ctx, view)
	}
	if lost == 0 {
		lost, err = s.findLostBackup(ctx, view, accepted)
	}
	if lost == 0 {
		return accepted, errors.Join(logErr, err)
	}
	return accepted, &RollbackError{s.Location.String(), view.Timestamp().UTC(), lost.UTC(), accepted}
}

// findAcceptance returns the time that writeAcceptance has stored. It is zero if no operator has accepted a rollback, or if the log has grown since.
func (x *logIndex) findAcceptance(ctx context.Context) (time.Time, error) {
	mark := x.newest()
	if mark.key != acceptedKey {
		return time.Time{}, nil
	}
	if end, err := x.findEnd(ctx); err != nil || end.to != mark.seq {
		return time.Time{}, err
	}
	return mark.began, nil
}

// findLostChange returns the time of the log's last change that the view lacks, or 0. A change that it has found counts despite an error.
func (x *logIndex) findLostChange(ctx context.Context, view *state.View) (lost directory.Time, _ error) {
	// An entry that follows the view is proof, whatever the clocks say.
	c, unreadable, err := x.findChain(ctx, view.Position())
	if c != nil {
		lost = c.links[view.Checksum()].After.Time
	}
	// The log may have a gap after the view, or the disks may end with an entry that the region later dropped.
	for _, generation := range x.generations() {
		last, listErr := x.findLastFile(ctx, generation)
		if err = errors.Join(err, listErr); lacksChange(view, last.to, last.time) {
			lost = max(lost, last.time)
		}
	}
	return lost, errors.Join(err, unreadable)
}

// findLostBackup returns the time of a change that the view lacks and a backup has, or 0. It skips the backups that were accepted.
func (s *Store) findLostBackup(ctx context.Context, view *state.View, accepted time.Time) (directory.Time, error) {
	backups, unreadable, err := s.listLaterBackups(ctx, view, accepted)
	for _, b := range backups {
		if at := directory.Time(b.Header.Time.UnixMicro()); lacksChange(view, b.Header.Seq, at) {
			return at, nil
		}
	}
	return 0, errors.Join(err, unreadable)
}

// lacksChange reports whether a change was made after a view. Only the time can tell, because a restore lowers the seq. A time proves
// nothing if it is from before the view's last repair, or in the future, because a clock was wrong then.
func lacksChange(view *state.View, seq uint64, at directory.Time) bool {
	return at > view.Timestamp() && seq >= view.LatestTimeRepair().Seq && !isFromFuture(at.UTC(), time.Now())
}

// AcceptRollback lets a region serve from disks that lack the changes that the location has now. It reports false if the location has
// neither a log nor a readable backup.
func (s *Store) AcceptRollback(ctx context.Context, now time.Time) (bool, error) {
	if err := s.withTimeout(ctx, QuickTimeout, func(ctx context.Context) error { return checkOwner(ctx, s.Location, s.Identity) }); err != nil {
		return false, err
	}
	folders, err := s.listLogFolders(ctx)
	if err != nil {
		return false, err
	}
	list, err := s.listFilesWithTimeout(ctx)
	if err != nil {
		return false, err
	}
	backups, err := s.readEntries(ctx, list, list.backups)
	if err != nil {
		return false, err
	}
	// The running nodes have locked their disks, so it is not known which ledger these hold.
	ledgers := make(map[directory.Time]bool)
	for _, f := range folders {
		ledgers[f.ledger] = true
	}
	for _, b := range backups {
		if b.Err == nil && s.belongsToCluster(b.Header) {
			ledgers[ledgerOf(b.Header.Founded)] = true
		}
	}
	if len(ledgers) == 0 {
		return false, findReadError(backups)
	}
	for ledger := range ledgers {
		if err := s.writeAcceptance(ctx, ledger, laterOf(now, list.newestTime(now))); err != nil {
			return false, err
		}
	}
	return true, nil
}

// writeAcceptance accepts the loss of a ledger's log as it ends now, and of its backups up to the given time.
func (s *Store) writeAcceptance(ctx context.Context, ledger directory.Time, until time.Time) error {
	index, err := s.indexLog(ctx, ledger)
	if err != nil {
		return err
	}
	end, err := index.findEnd(ctx)
	if err != nil {
		return err
	}
	mark := logFolder{ledger, index.newest().generation + 1, end.to, until, acceptedKey}
	return s.withTimeout(ctx, writeTimeout, func(ctx context.Context) error { return s.Location.Put(ctx, mark.path(), nil) })
}
