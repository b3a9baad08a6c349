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

// Keeper takes a region's backups while its node leads.
type Keeper struct {
	Config
	proven   atomic.Int64 // time of the newest backup that this node has verified, in Unix seconds; 0: none
	running  atomic.Bool
	blocked  atomic.Value // the Block of the last run
	versions sync.Once    // logs VersionsWarning
}

// Config says how backups are taken.
type Config struct {
	*Store
	Every     time.Duration
	Retention Retention
	Take      Take
	Leads     func() bool // reports whether this node is the leader
	Now       func() time.Time
	Logger    *slog.Logger
}

// New makes a keeper; nothing happens before Run.
func New(c Config) *Keeper { return &Keeper{Config: c} }

// Block is why the leader neither takes nor deletes backups; "" if it does. The values appear in a metric and in the API.
type Block string

// The reasons.
const (
	Unchecked      Block = "unchecked"       // the location could not be checked
	EarlierBackups Block = "earlier_backups" // see EarlierError
)

// Blocked returns why backups are stopped. Only the leader knows.
func (k *Keeper) Blocked() Block {
	if !k.Leads() {
		return ""
	}
	block, _ := k.blocked.Load().(Block)
	return block
}

// Run takes a backup if one is due, or the newest has vanished.
func (k *Keeper) Run(ctx context.Context) error {
	if !k.running.CompareAndSwap(false, true) {
		return fmt.Errorf("%s %w", k.Place, errStuck)
	}
	err := k.within(ctx, runTimeout, func(ctx context.Context) error {
		defer k.running.Store(false)
		return k.run(ctx)
	})
	if errors.Is(err, errStuck) { // The run may not have started.
		k.running.Store(false)
	}
	return err
}

// fresh reports whether the newest proven backup is young enough.
func (k *Keeper) fresh() bool { return k.Now().Before(time.Unix(k.proven.Load(), 0).Add(k.Every)) }

func (k *Keeper) run(ctx context.Context) error {
	c, lineage, err := k.check(ctx)
	if err != nil {
		return err
	}
	files := c.unkept()
	if !has(files, time.Unix(k.proven.Load(), 0)) {
		k.proven.Store(0)
	}
	if k.fresh() {
		return nil
	}
	if len(files) > 0 && files[0].At.Unix() > k.proven.Load() { // A previous leader or an operator took it.
		k.adopt(ctx, files[0], lineage)
	}
	if !k.fresh() {
		made, err := k.Add(ctx, k.Now(), k.Take)
		if err != nil {
			return err
		}
		k.proven.Store(made.At.Unix())
	}
	return k.prune(ctx, lineage)
}

// check is admit, and records its outcome. A check that hangs counts as failed until it returns.
func (k *Keeper) check(ctx context.Context) (contents, Lineage, error) {
	marked := make(chan struct{})
	slow := time.AfterFunc(QuickTimeout, func() {
		if k.blocked.Load() != EarlierBackups {
			k.blocked.Store(Unchecked)
		}
		close(marked)
	})
	c, lineage, err := k.admit(ctx)
	if !slow.Stop() {
		<-marked
	}
	var block Block
	if _, ok := errors.AsType[*EarlierError](err); ok {
		block = EarlierBackups
	} else if err != nil {
		block = Unchecked
	}
	k.blocked.Store(block)
	return c, lineage, err
}

// adopt counts a backup as proven if it is of this ledger, and complete.
func (k *Keeper) adopt(ctx context.Context, b Backup, lineage Lineage) {
	l, err := k.label(ctx, b.Name)
	if err == nil && !k.ofLedger(l, lineage) {
		return
	}
	if err == nil {
		err = k.prove(ctx, b)
	}
	if err != nil {
		k.Logger.Warn("the newest backup is no good", "file", b.Name, "error", err)
		return
	}
	k.proven.Store(b.At.Unix())
}

// prune deletes expired and unfinished backups. It runs only after a fresh backup was verified, and continues after errors.
func (k *Keeper) prune(ctx context.Context, lineage Lineage) error {
	c, err := k.contents(ctx)
	if err != nil {
		return err
	}
	// Backups of other ledgers must not take the place of this one's daily and weekly backups.
	var own []Backup
	unread := make(map[Backup]error)
	for _, b := range c.unkept() {
		if b.At.Before(lineage.Since.Truncate(time.Second)) {
			continue // It is older than this ledger.
		}
		switch l, err := k.label(ctx, b.Name); {
		case errors.Is(err, errArchived): // It will never be readable, and erased people must not stay in it forever.
			own = append(own, b)
		case b.At.Unix() == k.proven.Load(), damaged(err), err == nil && k.ofLedger(l, lineage):
			own = append(own, b)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			own, unread[b] = append(own, b), err
		}
	}
	names, errs := k.expiredCopies(ctx, c, lineage)
	names = append(names, abandoned(c.names, k.Identity.Region, k.Now())...)
	for _, b := range k.Retention.expired(own, k.Now()) {
		if err := unread[b]; err != nil {
			errs = append(errs, err)
		} else if b.At.Unix() != k.proven.Load() {
			names = append(names, b.Name)
		}
	}
	for _, name := range names {
		if err := k.Place.Delete(ctx, name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("delete %s: %w", name, err))
		}
	}
	if k.KeepsVersions() {
		k.versions.Do(func() { k.Logger.Warn(VersionsWarning, "location", k.Place.String()) })
	}
	if len(errs) > 0 {
		return fmt.Errorf("delete old backups in %s: %w", k.Place, errors.Join(errs...))
	}
	return nil
}
