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
)

// Scheduler takes a region's scheduled backups while its node is the leader.
type Scheduler struct {
	Config
	lastVerified atomic.Int64 // Unix time of the newest backup that this node has verified, or 0
	running      atomic.Bool
	blocked      atomic.Value // BlockReason of the last run
	warnVersions sync.Once    // ensures that VersionsWarning is logged only once
}

// Config configures a Scheduler.
type Config struct {
	*Store
	Interval  time.Duration
	Retention Retention
	Take      TakeFunc
	IsLeader  func() bool
	Now       func() time.Time
	Logger    *slog.Logger
}

// New returns a Scheduler. It does nothing until Run is called.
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
func (k *Scheduler) BlockReason() BlockReason {
	if !k.IsLeader() {
		return ""
	}
	reason, _ := k.blocked.Load().(BlockReason)
	return reason
}

// Run takes a backup if one is due or if the newest backup has disappeared.
func (k *Scheduler) Run(ctx context.Context) error {
	if !k.running.CompareAndSwap(false, true) {
		return fmt.Errorf("%s %w", k.Location, errStuck)
	}
	err := k.withTimeout(ctx, runTimeout, func(ctx context.Context) error {
		defer k.running.Store(false)
		return k.run(ctx)
	})
	if errors.Is(err, errStuck) { // The run may not have started.
		k.running.Store(false)
	}
	return err
}

// hasRecentBackup reports whether the newest verified backup is less than one interval old.
func (k *Scheduler) hasRecentBackup() bool {
	return k.Now().Before(time.Unix(k.lastVerified.Load(), 0).Add(k.Interval))
}

func (k *Scheduler) run(ctx context.Context) error {
	c, lineage, err := k.checkLocation(ctx)
	if err != nil {
		return err
	}
	files := c.withoutKeepFile()
	if !hasBackupAt(files, time.Unix(k.lastVerified.Load(), 0)) {
		k.lastVerified.Store(0)
	}
	if k.hasRecentBackup() {
		return nil
	}
	if len(files) > 0 && files[0].At.Unix() > k.lastVerified.Load() {
		// A previous leader or an operator took the newest backup.
		k.adopt(ctx, files[0], lineage)
	}
	if !k.hasRecentBackup() {
		created, err := k.Add(ctx, k.Now(), k.Take)
		if err != nil {
			return err
		}
		k.lastVerified.Store(created.At.Unix())
	}
	return k.prune(ctx, lineage)
}

// checkLocation calls checkMayWrite and records the result as the block reason. A check that hangs counts as failed
// until it returns.
func (k *Scheduler) checkLocation(ctx context.Context) (listing, Lineage, error) {
	marked := make(chan struct{})
	slow := time.AfterFunc(QuickTimeout, func() {
		if k.blocked.Load() != ReasonEarlierBackups {
			k.blocked.Store(ReasonUnchecked)
		}
		close(marked)
	})
	c, lineage, err := k.checkMayWrite(ctx)
	if !slow.Stop() {
		<-marked
	}
	var reason BlockReason
	if _, ok := errors.AsType[*EarlierRegionError](err); ok {
		reason = ReasonEarlierBackups
	} else if err != nil {
		reason = ReasonUnchecked
	}
	k.blocked.Store(reason)
	return c, lineage, err
}

// adopt records an existing backup as the newest verified one if it belongs to this ledger and is complete.
func (k *Scheduler) adopt(ctx context.Context, b Backup, lineage Lineage) {
	header, err := k.readHeader(ctx, b.Name)
	if err == nil && !k.belongsToLedger(header, lineage) {
		return
	}
	if err == nil {
		err = k.verify(ctx, b)
	}
	if err != nil {
		k.Logger.Warn("the newest backup failed verification", "file", b.Name, "error", err)
		return
	}
	k.lastVerified.Store(b.At.Unix())
}

// prune deletes expired and unfinished backups. It runs only after a recent backup has been verified, and continues
// after errors.
func (k *Scheduler) prune(ctx context.Context, lineage Lineage) error {
	c, err := k.listFiles(ctx)
	if err != nil {
		return err
	}
	// Backups of other ledgers must not fill this ledger's daily and weekly retention slots.
	var own []Backup
	readErrs := make(map[Backup]error)
	for _, b := range c.withoutKeepFile() {
		if b.At.Before(lineage.Since.Truncate(time.Second)) {
			continue // The backup predates this ledger.
		}
		switch header, err := k.readHeader(ctx, b.Name); {
		case errors.Is(err, errArchived):
			// An archived backup never becomes readable, but must still expire so that erased data is not kept forever.
			own = append(own, b)
		case b.At.Unix() == k.lastVerified.Load(), isDamaged(err), err == nil && k.belongsToLedger(header, lineage):
			own = append(own, b)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			own, readErrs[b] = append(own, b), err
		}
	}
	names, errs := k.expiredCopies(ctx, c, lineage)
	names = append(names, findAbandoned(c.names, k.Identity.Region, k.Now())...)
	for _, b := range k.Retention.selectExpired(own, k.Now()) {
		if err := readErrs[b]; err != nil {
			errs = append(errs, err)
		} else if b.At.Unix() != k.lastVerified.Load() {
			names = append(names, b.Name)
		}
	}
	for _, name := range names {
		if err := k.Location.Delete(ctx, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("delete %s: %w", name, err))
		}
	}
	if k.IsVersioned() {
		k.warnVersions.Do(func() { k.Logger.Warn(VersionsWarning, "location", k.Location.String()) })
	}
	if len(errs) > 0 {
		return fmt.Errorf("delete old backups in %s: %w", k.Location, errors.Join(errs...))
	}
	return nil
}
