package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file counts the users who lost access within a sliding time window. directory.LossThresholds uses the count to detect
// mass removals. The count covers all losses in the window, so a removal is detected even if it is split across two
// losses.

type lossGuard struct {
	recent       tree.Of[recentLoss] // ordered by user
	recentByTime tree.Of[recentLoss] // ordered by (at, user)
	deletedCount int                 // number of users in the window whose accounts were deleted
}

// recentLoss records when a user most recently lost access.
type recentLoss struct {
	user    directory.Number
	at      directory.Time
	deleted bool
}

func newLossGuard() lossGuard {
	return lossGuard{
		recent:       tree.New(func(a, b recentLoss) bool { return a.user < b.user }),
		recentByTime: tree.New(func(a, b recentLoss) bool { return a.at < b.at || a.at == b.at && a.user < b.user }),
	}
}

// AddRecentLoss records that a user lost access at the given time, and whether the account was deleted.
func (o *Organization) AddRecentLoss(user directory.Number, deleted bool, now directory.Time) {
	row := recentLoss{user, now, deleted}
	if old, ok := tree.Append(&o.losses.recent, row); ok {
		o.losses.unindex(old)
	}
	tree.Append(&o.losses.recentByTime, row)
	if deleted {
		o.losses.deletedCount++
	}
}

func (g *lossGuard) unindex(row recentLoss) {
	tree.Delete(&g.recentByTime, row)
	if row.deleted {
		g.deletedCount--
	}
}

// CountRecentLosses returns how many users lost access after the given time, and how many of those users were deleted.
// It discards older entries.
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

// CountRecentLossesAmong is like CountRecentLosses, but counts only the users in a sorted list, and discards nothing.
func (o *Organization) CountRecentLossesAmong(list []directory.Number) (users, deleted int) {
	for len(list) > 0 {
		row, ok := o.losses.recent.FirstAtOrAfter(recentLoss{user: list[0]})
		if !ok {
			break
		}
		i, listed := slices.BinarySearch(list, row.user)
		if list = list[i:]; listed {
			list, users = list[1:], users+1
			if row.deleted {
				deleted++
			}
		}
	}
	return users, deleted
}

// ResetRecentLosses restarts the count. It is called after the owner and the operator have been notified.
func (o *Organization) ResetRecentLosses() { o.losses.lossGuard = newLossGuard() }

func (c *checker) checkRecentLosses(g *lossGuard) {
	c.assertCount("users with recent losses", g.recentByTime.Len(), g.recent.Len())
	c.assertCount("deleted users with recent losses", g.deletedCount,
		countIf(g.recent.All(), func(row recentLoss) bool { return row.deleted }))
}
