package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Keeper takes a region's backups while its node leads.
type Keeper struct {
	Config
	proven atomic.Int64  // when the newest one that this node has proven was taken, in Unix seconds; 0: none
	busy   chan struct{} // full while a run is under way
}

// Config says how backups are taken.
type Config struct {
	*Store
	Every     time.Duration
	Retention Retention
	// Take writes a backup. A Close without an error says that it is good.
	Take   func(ctx context.Context, to io.WriteCloser) error
	Now    func() time.Time
	Logger *slog.Logger
}

// New makes a keeper; nothing happens before Run.
func New(c Config) *Keeper { return &Keeper{Config: c, busy: make(chan struct{}, 1)} }

// patience is how long a place may take for all that a run does there. One hangs for ever where a mounted disk has lost its server.
const patience = time.Hour

// Run takes a backup if one is due.
func (k *Keeper) Run(ctx context.Context) error {
	if k.fresh() {
		return nil
	}
	select {
	case k.busy <- struct{}{}:
	default:
		return fmt.Errorf("%s still does not answer", k.Place)
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		err := k.run(ctx)
		<-k.busy
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done(): // what reads or writes a file does not end with it
		return fmt.Errorf("%s does not answer: %w", k.Place, ctx.Err())
	}
}

// fresh reports whether the newest proven backup is young enough.
func (k *Keeper) fresh() bool { return k.Now().Before(time.Unix(k.proven.Load(), 0).Add(k.Every)) }

func (k *Keeper) run(ctx context.Context) error {
	if err := claim(ctx, k.Place, k.Identity); err != nil {
		return err
	}
	files, err := k.List(ctx)
	if err != nil {
		return err
	}
	if len(files) > 0 && files[0].At.Unix() > k.proven.Load() { // by another node, that led before
		if err := k.prove(ctx, files[0]); err != nil {
			k.Logger.LogAttrs(ctx, slog.LevelWarn, "the newest backup is no good", slog.String("file", files[0].Name), slog.Any("error", err))
		}
		if k.fresh() {
			return nil
		}
	}
	if err := k.take(ctx); err != nil {
		return err
	}
	return k.tidy(ctx)
}

// take makes a backup and proves it. One that is no good does not stay.
func (k *Keeper) take(ctx context.Context) error {
	now := k.Now()
	made := Backup{nameOf(k.Identity.Region, now), now}
	to, err := k.Place.Create(ctx, made.Name)
	if err == nil {
		defer to.Abort()
		err = k.Take(ctx, proving{to, func() error { return k.prove(ctx, made) }, func() error { return k.Place.Delete(ctx, made.Name) }})
	}
	if err != nil {
		return fmt.Errorf("back up to %s: %w", k.Place, err)
	}
	return nil
}

// proving is a backup that is good once it was read again.
type proving struct {
	File
	prove, drop func() error
}

// Close implements io.Closer.
func (p proving) Close() error {
	if err := p.File.Close(); err != nil {
		return err
	}
	if err := p.prove(); err != nil {
		return errors.Join(err, p.drop())
	}
	return nil
}

// prove reads a backup to its end, where alone it is known to be whole.
func (k *Keeper) prove(ctx context.Context, b Backup) error {
	if err := k.Read(ctx, b.Name, func(io.Reader) error { return nil }); err != nil {
		return fmt.Errorf("read it again: %w", err)
	}
	k.proven.Store(b.At.Unix())
	return nil
}

// tidy deletes what is too old, and what was never finished. It runs only after a new backup was proven.
func (k *Keeper) tidy(ctx context.Context) error {
	names, err := k.Place.List(ctx)
	if err != nil {
		return fmt.Errorf("list the backups in %s: %w", k.Place, err)
	}
	useless := abandoned(names, k.Identity.Region, k.Now())
	for _, old := range k.Retention.expired(backupsIn(names, k.Identity.Region), k.Now()) {
		useless = append(useless, old.Name)
	}
	for _, name := range useless {
		if err := k.Place.Delete(ctx, name); err != nil {
			return fmt.Errorf("delete an old backup in %s: %w", k.Place, err)
		}
	}
	return nil
}

// Gauge tells how old the newest proven backup is.
func (k *Keeper) Gauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "domicile_backup_proven_timestamp_seconds",
		Help: "When the newest backup by schedule was taken that this node, leading, has read back whole; 0: none.",
	}, func() float64 { return float64(k.proven.Load()) })
}
