package backup

import (
	"context"
	"log/slog"
	"sync/atomic"
)

// BootstrapGuard keeps nodes without data from bootstrapping while the location has backups of their cluster.
type BootstrapGuard struct {
	Store  *Store
	Logger *slog.Logger

	lastResult error // of the last check that could list the location
	warned     bool
}

// Check returns an *EarlierRegionError, or nil if the region may bootstrap. If the location cannot be read, the result of the last check
// stays. So a region starts while its location is down, but not because of an outage after the backups were seen. Check is not safe for
// concurrent use.
func (g *BootstrapGuard) Check(ctx context.Context) error {
	// A candidate counts until its label shows another cluster, also if reading the label hangs.
	var candidate atomic.Pointer[EarlierRegionError]
	err := g.Store.withTimeout(ctx, QuickTimeout, func(ctx context.Context) error {
		c, err := g.Store.listFiles(ctx)
		if err != nil {
			return err
		}
		if backups := c.withoutKeepFile(); len(backups) > 0 {
			candidate.Store(&EarlierRegionError{g.Store.Location.String(), backups[0]})
		}
		// Reading all labels of another cluster's location could take longer than the timeout.
		if m, err := readOwner(ctx, g.Store.Location); err == nil && m != (locationOwner{g.Store.Identity.Region, g.Store.Identity.Cluster}) {
			candidate.Store(nil)
			return nil
		}
		for _, b := range c.withoutKeepFile() {
			candidate.Store(&EarlierRegionError{g.Store.Location.String(), b})
			if header, err := g.Store.readHeader(ctx, b.Name); err != nil || g.Store.belongsToCluster(header) {
				return nil
			}
		}
		candidate.Store(nil)
		return nil
	})
	switch earlier := candidate.Load(); {
	case earlier != nil:
		g.lastResult = earlier
	case err == nil:
		g.lastResult = nil
	case g.lastResult == nil && !g.warned && ctx.Err() == nil:
		g.warned = true
		g.Logger.Warn("cannot check the backup location for an earlier region; a new region takes and deletes no backups until it can", "error", err)
	}
	return g.lastResult
}
