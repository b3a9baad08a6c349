package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file counts the people who lost something within a sliding window, for directory.Guard. The count ignores where one loss ends and the
// next begins, so that many removals are noticed even if they fall into two losses.

type guard struct {
	lately    tree.Of[lately] // by user
	latelyEnd tree.Of[lately] // by (at, user)
	gone      int             // of them, those whose account was deleted
}

// lately is the last time that somebody lost something.
type lately struct {
	user directory.Number
	at   directory.Time
	gone bool
}

func newGuard() guard {
	return guard{
		lately:    tree.New(func(a, b lately) bool { return a.user < b.user }),
		latelyEnd: tree.New(func(a, b lately) bool { return a.at < b.at || a.at == b.at && a.user < b.user }),
	}
}

// NoteLately notes that somebody lost something now, and whether the account is gone.
func (o *Organization) NoteLately(user directory.Number, gone bool, now directory.Time) {
	row := lately{user, now, gone}
	if old, ok := tree.Set(&o.losses.lately, row); ok {
		o.losses.forget(old)
	}
	tree.Set(&o.losses.latelyEnd, row)
	if gone {
		o.losses.gone++
	}
}

func (g *guard) forget(row lately) {
	tree.Delete(&g.latelyEnd, row)
	if row.gone {
		g.gone--
	}
}

// CountLately counts the people who lost something after a time, and how many of them were deleted. It forgets the others.
func (o *Organization) CountLately(after directory.Time) (people, gone int) {
	for {
		oldest, ok := o.losses.latelyEnd.Min()
		if !ok || oldest.at > after {
			return o.losses.lately.Len(), o.losses.gone
		}
		tree.Delete(&o.losses.lately, oldest)
		o.losses.forget(oldest)
	}
}

// ForgetLately starts a new count, after owner and operator were told.
func (o *Organization) ForgetLately() { o.losses.guard = newGuard() }

func (c *checker) guard(g *guard) {
	c.equal("people who lost something lately", g.latelyEnd.Len(), g.lately.Len())
	c.equal("of them who are gone", g.gone, countIf(g.lately.All(), func(row lately) bool { return row.gone }))
}
