package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file counts the people who lost something within a sliding window, for directory.Guard. The count ignores where one loss ends and the
// next begins, so that many removals are noticed even if they fall into two losses.

type guard struct {
	recent       tree.Of[recentLoss] // by user
	recentByTime tree.Of[recentLoss] // by (at, user)
	deletedCount int                 // of them, those whose account was deleted
}

// recentLoss is the last time that somebody lost something.
type recentLoss struct {
	user    directory.Number
	at      directory.Time
	deleted bool
}

func newGuard() guard {
	return guard{
		recent:       tree.New(func(a, b recentLoss) bool { return a.user < b.user }),
		recentByTime: tree.New(func(a, b recentLoss) bool { return a.at < b.at || a.at == b.at && a.user < b.user }),
	}
}

// AddRecentLoss notes that somebody lost something now, and whether the account is gone.
func (o *Organization) AddRecentLoss(user directory.Number, deleted bool, now directory.Time) {
	row := recentLoss{user, now, deleted}
	if old, ok := tree.Set(&o.losses.recent, row); ok {
		o.losses.unindex(old)
	}
	tree.Set(&o.losses.recentByTime, row)
	if deleted {
		o.losses.deletedCount++
	}
}

func (g *guard) unindex(row recentLoss) {
	tree.Delete(&g.recentByTime, row)
	if row.deleted {
		g.deletedCount--
	}
}

// CountRecentLosses counts the people who lost something after a time, and how many of them were deleted. It forgets the others.
func (o *Organization) CountRecentLosses(after directory.Time) (users, deleted int) {
	for {
		oldest, ok := o.losses.recentByTime.Min()
		if !ok || oldest.at > after {
			return o.losses.recent.Len(), o.losses.deletedCount
		}
		tree.Delete(&o.losses.recent, oldest)
		o.losses.unindex(oldest)
	}
}

// ResetRecentLosses starts a new count, after owner and operator were told.
func (o *Organization) ResetRecentLosses() { o.losses.guard = newGuard() }

func (c *checker) checkGuard(g *guard) {
	c.assertCount("people who lost something lately", g.recentByTime.Len(), g.recent.Len())
	c.assertCount("of them who are gone", g.deletedCount, countIf(g.recent.All(), func(row recentLoss) bool { return row.deleted }))
}
