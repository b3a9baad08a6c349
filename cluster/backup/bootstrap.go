package backup

import (
	"context"
	"log/slog"
	"sync/atomic"
)

// BootstrapGuard prevents empty nodes from bootstrapping a new ledger if the backup location already contains backups
// of the same cluster.
type BootstrapGuard struct {
	Store  *Store
	Logger *slog.Logger

	lastResult error // result of the most recent check in which the backups could be listed
	warned     bool
}

// Check returns nil if the region may bootstrap, and an *EarlierRegionError otherwise. It is not safe for concurrent
// use.
//
// If the backup location cannot be read, Check returns its previous result. This lets a region start while the location
// is down, unless the node has already seen backups there.
func (g *BootstrapGuard) Check(ctx context.Context) error {
	// Assume that a backup belongs to this cluster until its header shows otherwise. That way, the backup still blocks
	// bootstrapping if reading the header hangs.
	var candidate atomic.Pointer[EarlierRegionError]
	err := g.Store.withTimeout(ctx, QuickTimeout, func(ctx context.Context) error {
		list, err := g.Store.listFiles(ctx)
		if err != nil {
			return err
		}
		if backups := list.backupsWithoutKeepFile(); len(backups) > 0 {
			candidate.Store(&EarlierRegionError{g.Store.Location.String(), backups[0]})
		}
		// First check which cluster owns the location, because reading all of another cluster's backup headers could
		// exceed the timeout.
		if m, err := readOwner(ctx, g.Store.Location); err == nil &&
			m != (locationOwner{g.Store.Identity.Region, g.Store.Identity.Cluster}) {
			candidate.Store(nil)
			return nil
		}
		for _, b := range list.backupsWithoutKeepFile() {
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
		g.Logger.Warn("cannot check the backup location for an earlier region's backups; if this region is new, no backups are created or deleted until the check succeeds", "error", err)
	}
	return g.lastResult
}
