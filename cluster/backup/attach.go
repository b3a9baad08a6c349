package backup

import (
	"context"
	"errors"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// otherHistoryWarning is how long a node reports that the location has changes that the region lacks.
const otherHistoryWarning = 24 * time.Hour

// HasSeenOtherHistory reports whether this node has recently found changes in the location that the region lacks.
func (s *Shipper) HasSeenOtherHistory() bool {
	seen := s.otherHistory.Load()
	return seen != nil && time.Since(*seen) < otherHistoryWarning
}

// attach finds the place at which the leader continues the log. If the log's end is not among this node's latest entries, it
// begins a generation, with a backup. The argument is the generation that it has shipped to in this term, or 0.
func (s *Shipper) attach(ctx context.Context, own uint64) (*cursor, error) {
	oldest, store := s.holdAll(), s.Scheduler.Store
	if !s.Scheduler.IsLeader() {
		return nil, errors.New("the leader cannot confirm its clock")
	}
	type checked struct {
		list    listing
		lineage Lineage
	}
	location, err := callWithTimeout(ctx, store, logTimeout, func(ctx context.Context) (c checked, err error) {
		c.list, c.lineage, err = store.checkCanWrite(ctx)
		return c, err
	})
	if err != nil {
		return nil, err
	}
	index, err := store.indexLog(ctx, ledgerOf(location.lineage.Founded))
	if err != nil {
		return nil, err
	}
	newest := index.newest()
	last, err := index.findLastFile(ctx, newest.generation)
	if err != nil {
		return nil, err
	}
	var foreign string
	span, continues := s.after(last.endsAt, 0)
	// A later generation that this leader's own log continues is that of a deposed leader.
	isOvertaken := func() bool { return own != 0 && last.folder.generation > own && !index.isContinuedBy(ctx, last, own) }
	if !continues && (isLater(last.to, last.time, oldest) || isOvertaken()) {
		foreign = last.path()
	} else {
		foreign = s.findForeignBackup(ctx, location.list, location.lineage, newest.began, oldest)
	}
	if continues && last != (logFile{}) && foreign == "" {
		s.hold(&span.From)
		return &cursor{last.folder, len(index.files[last.folder]), span.From, time.Now()}, nil
	}
	// A deposed leader may lack the entries of its successor. It learns that its term has ended while it takes the backup.
	base, err := s.Scheduler.findBase(ctx, location.list, location.lineage, s.has)
	if err != nil || ctx.Err() != nil {
		return nil, errors.Join(err, ctx.Err())
	}
	if foreign != "" {
		s.otherHistory.Store(new(time.Now()))
		s.logger().Error("the backup location has changes that this region lacks; its disks were rolled back, or another region uses the location",
			"file", foreign)
	}
	s.hold(&base)
	return &cursor{folder: logFolder{ledger: ledgerOf(location.lineage.Founded), generation: newest.generation + 1}, at: base, checked: time.Now()}, nil
}

// isLater reports whether a change follows a position. The change would be in the queue if it were part of this region's history.
// Both values must be higher, because a restore lowers the seq, and a repair lowers the time. A time in the future is that of a wrong clock.
func isLater(seq uint64, at directory.Time, than state.Position) bool {
	return seq > than.Seq && at > than.Time && !isFromFuture(at.UTC(), time.Now())
}

// findForeignBackup returns the name of a backup that has changes that this region lacks, or "" if there is none. It skips the backups
// from before the newest folder, because a leader has seen those.
func (s *Shipper) findForeignBackup(ctx context.Context, list listing, lineage Lineage, since time.Time, oldest state.Position) string {
	store := s.Scheduler.Store
	for _, b := range list.backupsWithoutKeepFile() {
		if !b.At.After(since) || isFromFuture(oldest.Time.UTC(), b.At) {
			break
		}
		h, err := callWithTimeout(ctx, store, QuickTimeout, func(ctx context.Context) (Header, error) { return store.readHeader(ctx, b.Name) })
		at := directory.Time(h.Time.UnixMicro())
		if err != nil || !store.belongsToLedger(h, lineage) || !isLater(h.Seq, at, oldest) {
			continue
		}
		if _, isOwn := s.after(func(p state.Position) bool { return p.Seq == h.Seq && p.Time == at }, 0); !isOwn {
			return b.Name
		}
	}
	return ""
}
