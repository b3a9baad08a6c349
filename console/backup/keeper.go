package backup

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Keeper takes a region's backups while its node leads.
type Keeper struct {
	Config
	proven atomic.Int64  // time of the newest backup that this node has verified, in Unix seconds; 0: none
	busy   chan struct{} // full while a run is under way
}

// Config says how backups are taken.
type Config struct {
	*Store
	Every     time.Duration
	Retention Retention
	Take      Take
	Now       func() time.Time
	Logger    *slog.Logger
}

// New makes a keeper; nothing happens before Run.
func New(c Config) *Keeper { return &Keeper{Config: c, busy: make(chan struct{}, 1)} }

// patience is the timeout for all of a run's calls to the place. A call hangs forever if a mounted disk has lost its server.
const patience = time.Hour

// Run takes a backup if one is due, or the newest has vanished.
func (k *Keeper) Run(ctx context.Context) error {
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
	case <-ctx.Done(): // file operations ignore the context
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
	if !has(files, time.Unix(k.proven.Load(), 0)) {
		k.proven.Store(0)
	}
	if !k.fresh() && len(files) > 0 && files[0].At.Unix() > k.proven.Load() { // by a previous leader
		if err := k.prove(ctx, files[0]); err != nil {
			k.Logger.LogAttrs(ctx, slog.LevelWarn, "the newest backup is no good", slog.String("file", files[0].Name), slog.Any("error", err))
		} else {
			k.proven.Store(files[0].At.Unix())
		}
	}
	if k.fresh() {
		return nil
	}
	made, err := k.Add(ctx, k.Now(), k.Take)
	if err != nil {
		return err
	}
	k.proven.Store(made.At.Unix())
	return k.tidy(ctx)
}

// tidy deletes expired and unfinished backups. It runs only after a new backup was verified.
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

// Gauge exports the time of the newest verified backup.
func (k *Keeper) Gauge() prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "domicile_backup_proven_timestamp_seconds",
		Help: "When the newest backup by schedule was taken that this node, leading, has read back whole; 0: none.",
	}, func() float64 { return float64(k.proven.Load()) })
}
