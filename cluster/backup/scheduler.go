package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"domicile/fsm/state"
)

// Scheduler takes a region's scheduled backups while its node is the leader.
type Scheduler struct {
	Config
	lastVerified atomic.Int64 // Unix time of the newest backup that this node has verified, or 0
	running      atomic.Bool
	blocked      atomic.Value // the BlockReason from the last run
	warnVersions sync.Once    // ensures that VersionsWarning is logged only once

	mu     sync.Mutex     // held during a run, so that the schedule and the shipper do not each take a backup
	base   state.Position // just before the last backup that this node has taken; guarded by mu
	baseAt time.Time      // the time in that backup's name; guarded by mu
}

// Config configures a Scheduler.
type Config struct {
	*Store
	Interval  time.Duration
	Retention Retention
	Take      WriteFunc
	IsLeader  func() bool
	MayDelete func() bool // reports whether Now may decide which backups have expired; nil means that it always may
	Now       func() time.Time
	Logger    *slog.Logger
}

// New returns a Scheduler. The Scheduler is idle until Run is called.
func New(c Config) *Scheduler { return &Scheduler{Config: c} }

// BlockReason explains why the leader has stopped taking and deleting backups. It is empty if backups are not blocked.
// The values appear in a metric and in the API.
type BlockReason string

// Reasons why backups can be blocked.
const (
	ReasonUnchecked      BlockReason = "unchecked"       // the location could not be checked
	ReasonEarlierBackups BlockReason = "earlier_backups" // see EarlierRegionError
)

// BlockReason returns the reason why backups are blocked. It is always empty on nodes other than the leader.
func (s *Scheduler) BlockReason() BlockReason {
	if !s.IsLeader() {
		return ""
	}
	reason, _ := s.blocked.Load().(BlockReason)
	return reason
}

// LastVerified returns the time of the newest backup that this node has verified, or nil if there is none.
func (s *Scheduler) LastVerified() *time.Time {
	if seconds := s.lastVerifiedSeconds(); seconds != 0 {
		return new(time.Unix(seconds, 0).UTC())
	}
	return nil
}

// lastVerifiedSeconds ignores a backup from the future, whose time would hide that backups have stopped.
func (s *Scheduler) lastVerifiedSeconds() int64 {
	seconds := s.lastVerified.Load()
	if isFromFuture(time.Unix(seconds, 0), s.Now()) {
		return 0
	}
	return seconds
}

// Run takes a backup if one is due or if the newest backup has disappeared.
func (s *Scheduler) Run(ctx context.Context) error {
	if !s.running.CompareAndSwap(false, true) {
		return fmt.Errorf("%s %w", s.Location, errStuck)
	}
	err := s.withTimeout(ctx, runTimeout, func(ctx context.Context) error {
		defer s.running.Store(false)
		return s.run(ctx)
	})
	if errors.Is(err, errStuck) { // The callback may never have started, so clear the running flag here.
		s.running.Store(false)
	}
	return err
}

// hasRecentBackup reports whether the newest verified backup is less than one interval old.
func (s *Scheduler) hasRecentBackup() bool {
	return s.Now().Before(time.Unix(s.lastVerified.Load(), 0).Add(s.Interval))
}

func (s *Scheduler) run(ctx context.Context) error {
	if err := lock(ctx, &s.mu); err != nil {
		return err
	}
	defer s.mu.Unlock()
	list, lineage, err := s.checkLocation(ctx)
	if err != nil {
		return err
	}
	files := list.backupsWithoutKeepFile()
	// A backup from a node whose clock was ahead must not suspend the schedule until that time.
	for len(files) > 0 && isFromFuture(files[0].At, s.Now()) {
		files = files[1:]
	}
	if !hasBackupAt(files, time.Unix(s.lastVerified.Load(), 0)) {
		s.lastVerified.Store(0)
	}
	if s.hasRecentBackup() {
		return nil
	}
	if len(files) > 0 && files[0].At.Unix() > s.lastVerified.Load() {
		// The newest backup was taken by a previous leader or by an operator.
		s.verifyAndRecordExistingBackup(ctx, files[0], lineage)
	}
	if !s.hasRecentBackup() {
		if err := s.backUp(ctx, lineage, s.Now()); err != nil {
			return err
		}
	}
	return s.prune(ctx, lineage)
}

// backUp takes a backup. The caller must hold s.mu.
func (s *Scheduler) backUp(ctx context.Context, lineage Lineage, at time.Time) error {
	created, err := s.Add(ctx, at, s.Take)
	if err != nil {
		return err
	}
	s.lastVerified.Store(created.At.Unix())
	s.base, s.baseAt = lineage.Position, created.At
	return nil
}

// findBase returns a position from which a log would continue the newest backup. It takes a backup unless its last one is
// the newest and has a usable position.
func (s *Scheduler) findBase(ctx context.Context, list listing, lineage Lineage, isUsable func(state.Position) bool) (state.Position, error) {
	if err := lock(ctx, &s.mu); err != nil {
		return state.Position{}, err
	}
	defer s.mu.Unlock()
	at, lastChange := s.Now(), lineage.Position.Time.UTC()
	newest := list.newestTime(laterOf(at, lastChange))
	if s.base != (state.Position{}) && isUsable(s.base) && !s.baseAt.Before(newest) {
		return s.base, nil
	}
	if at.Before(newest) {
		// This clock is behind. A restore starts from the last name, and an older backup would lead it into the gap.
		at = laterOf(newest.Add(time.Second), lastChange)
	}
	err := s.backUp(ctx, lineage, at)
	return s.base, err
}

// checkLocation calls checkCanWrite and records the result as the block reason. If the check hangs, backups are
// reported as blocked until the check returns.
func (s *Scheduler) checkLocation(ctx context.Context) (listing, Lineage, error) {
	marked := make(chan struct{})
	slow := time.AfterFunc(QuickTimeout, func() {
		if s.blocked.Load() != ReasonEarlierBackups {
			s.blocked.Store(ReasonUnchecked)
		}
		close(marked)
	})
	list, lineage, err := s.checkCanWrite(ctx)
	if !slow.Stop() {
		<-marked
	}
	var reason BlockReason
	if _, ok := errors.AsType[*EarlierRegionError](err); ok {
		reason = ReasonEarlierBackups
	} else if err != nil {
		reason = ReasonUnchecked
	}
	s.blocked.Store(reason)
	return list, lineage, err
}

// verifyAndRecordExistingBackup checks that an existing backup is complete and belongs to this ledger. If so, it records the
// backup as the newest verified one.
func (s *Scheduler) verifyAndRecordExistingBackup(ctx context.Context, b Backup, lineage Lineage) {
	header, err := s.readHeader(ctx, b.Name)
	if err == nil && !s.belongsToLedger(header, lineage) {
		return
	}
	if err == nil {
		err = s.verify(ctx, b)
	}
	if err != nil {
		s.Logger.Warn("the newest backup failed verification", "file", b.Name, "error", err)
		return
	}
	s.lastVerified.Store(b.At.Unix())
}

// prune deletes expired and unfinished backups, and the expired log. It runs only after a recent backup has been verified, and continues
// after errors.
func (s *Scheduler) prune(ctx context.Context, lineage Lineage) error {
	list, err := s.listFiles(ctx)
	if err != nil {
		return err
	}
	// Consider only this ledger's backups, so that another ledger's backup is never chosen as the daily or weekly one
	// to keep.
	var own, unreadable []Backup
	readErrs := make(map[Backup]error)
	for _, b := range list.backupsWithoutKeepFile() {
		if b.At.Before(lineage.Since.Truncate(time.Second)) {
			continue // The backup predates this ledger.
		}
		switch header, err := s.readHeader(ctx, b.Name); {
		case errors.Is(err, errArchived):
			// An archived backup cannot be read, but it must still expire so that erased data is not kept forever.
			own = append(own, b)
		case b.At.Unix() == s.lastVerified.Load(), err == nil && s.belongsToLedger(header, lineage):
			own = append(own, b)
		case isDamaged(err):
			unreadable = append(unreadable, b)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			unreadable, readErrs[b] = append(unreadable, b), err
		}
	}
	names, errs := s.findExpiredCopies(ctx, list, lineage)
	names = append(names, findAbandonedBackups(list.names, s.Identity.Region, s.Now())...)
	names = append(names, findOrphanedUndoFiles(list.names, s.Identity.Region)...)
	for _, b := range s.Retention.selectExpiredWithUnreadable(own, unreadable, s.Now()) {
		if err := readErrs[b]; err != nil {
			errs = append(errs, err)
		} else if b.At.Unix() != s.lastVerified.Load() {
			names = append(names, b.Name)
		}
	}
	logFiles, err := s.findExpiredLog(ctx, own, lineage)
	if names = append(names, logFiles...); err != nil {
		errs = append(errs, err)
	}
	if s.MayDelete != nil && !s.MayDelete() { // This comes last, because the clock may have jumped during the selection.
		return nil
	}
	for _, name := range names {
		if err := s.Location.Delete(ctx, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("delete %s: %w", name, err))
		}
	}
	if s.IsVersioned() {
		s.warnVersions.Do(func() { s.Logger.Warn(VersionsWarning, "location", s.Location.String()) })
	}
	if len(errs) > 0 {
		return fmt.Errorf("cannot delete old backups in %s: %w", s.Location, errors.Join(errs...))
	}
	return nil
}
