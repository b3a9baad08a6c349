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

	objection error // of the last check that could list the location
	warned    bool
}

// Check returns an *EarlierError, or nil if the region may bootstrap. If the location cannot be read, the result of the last check
// stays. So a region starts while its location is down, but not because of an outage after the backups were seen. Check is not safe for
// concurrent use.
func (g *BootstrapGuard) Check(ctx context.Context) error {
	// A candidate counts until its label shows another cluster, also if reading the label hangs.
	var candidate atomic.Pointer[EarlierError]
	err := g.Store.within(ctx, QuickTimeout, func(ctx context.Context) error {
		c, err := g.Store.contents(ctx)
		if err != nil {
			return err
		}
		if backups := c.unkept(); len(backups) > 0 {
			candidate.Store(&EarlierError{g.Store.Place.String(), backups[0]})
		}
		// Reading all labels of another cluster's location could take longer than the timeout.
		if m, err := readMark(ctx, g.Store.Place); err == nil && m != (mark{g.Store.Identity.Region, g.Store.Identity.Cluster}) {
			candidate.Store(nil)
			return nil
		}
		for _, b := range c.unkept() {
			candidate.Store(&EarlierError{g.Store.Place.String(), b})
			if l, err := g.Store.label(ctx, b.Name); err != nil || g.Store.ofCluster(l) {
				return nil
			}
		}
		candidate.Store(nil)
		return nil
	})
	switch earlier := candidate.Load(); {
	case earlier != nil:
		g.objection = earlier
	case err == nil:
		g.objection = nil
	case g.objection == nil && !g.warned && ctx.Err() == nil:
		g.warned = true
		g.Logger.Warn("cannot check the backup location for an earlier region; a new region takes and deletes no backups until it can", "error", err)
	}
	return g.objection
}
