package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// This file keeps what an owner restored from a loss. A membership is restored into trees of its own, which directory.Derive reads and SCIM does
// not, so the identity provider never sees it. A team or a role is given back as a grant that names its loss. Both end when the identity provider
// gives the same again.

// restored is a restored membership.
type restored struct {
	user, group directory.Number
	loss        uint64
	since       uint32 // Unix seconds
}

func lessRestored(a, b restored) bool {
	return a.user < b.user || a.user == b.user && a.group < b.group
}

// RestoredCount counts the restored memberships.
func (o *Organization) RestoredCount() int { return o.losses.restored.Len() }

// restoredOf yields the memberships of a person that were restored.
func (o *Organization) restoredOf(user directory.Number, yield func(directory.Membership) bool) {
	for row := range tree.From(o.losses.restored, restored{user: user}) {
		if row.user != user {
			return
		}
		if group, ok := o.GroupInPlace(row.group); ok && !yield(directory.Membership{Group: group, Since: row.since, Restored: row.loss}) {
			return
		}
	}
}

// RestoredFrom iterates over what was restored from a loss by user, from the first above n.
func (o *Organization) RestoredFrom(loss uint64, n directory.Number) iter.Seq[directory.Lost] {
	return func(yield func(directory.Lost) bool) {
		for row := range tree.From(o.losses.restored, restored{user: n + 1}) {
			if row.loss == loss && !yield(directory.Lost{User: row.user, Group: row.group}) {
				return
			}
		}
	}
}

// RestoredIn iterates over the people whose membership of a group was restored, from the first number above n.
func (o *Organization) RestoredIn(group, n directory.Number) iter.Seq[directory.Number] {
	return tree.Pick(tree.From(o.losses.restoredIn, pair{group, n + 1}), func(row pair) (directory.Number, bool) { return row.member, row.group == group })
}

// HasRestored reports whether somebody's membership of a group was restored.
func (o *Organization) HasRestored(group directory.Number) bool {
	for range o.RestoredIn(group, 0) {
		return true
	}
	return false
}

// Restorable finds the group in which a lost membership can be restored. There is none if the person is a member again, if the membership was
// restored already, if the group is forgotten, or if another group has its place in the mappings.
func (o *Organization) Restorable(fact directory.Lost) (directory.Number, bool) {
	group, known := o.GroupInPlace(fact.Group)
	if !fact.OfGroup() || !known || o.IsMember(group.Number, fact.User) {
		return 0, false
	}
	_, has := o.losses.restored.Get(restored{user: fact.User, group: group.Number})
	holder, taken := o.GroupByOrigin(group.Origin())
	return group.Number, !has && (!taken || holder.Number == group.Number)
}

// Restore restores a membership from a loss.
func (o *Organization) Restore(loss uint64, user, group directory.Number, since uint32) {
	o.restore(restored{user, group, loss, since})
	o.stand(group, true)
}

func (o *Organization) restore(row restored) {
	o.touchPerson(row.user)
	if _, had := tree.Set(&o.losses.restored, row); had {
		return // lost twice at once: in a group, and in the one that took its place
	}
	tree.Set(&o.losses.restoredIn, pair{row.group, row.user})
	o.ChangeLoss(row.loss, func(l *directory.Loss) { l.Restored++ })
}

// EndRestored ends a restored membership and reports whether there was one.
func (o *Organization) EndRestored(user, group directory.Number) bool {
	o.touchPerson(user)
	row, ok := tree.Delete(&o.losses.restored, restored{user: user, group: group})
	if !ok {
		return false
	}
	tree.Delete(&o.losses.restoredIn, pair{group, user})
	o.ChangeLoss(row.loss, func(l *directory.Loss) { l.Restored-- })
	if !o.HasRestored(group) {
		o.stand(group, false)
	}
	return true
}

// EndRestoredFrom ends a person's memberships that were restored from a loss (0: from any), and reports whether there were any.
func (o *Organization) EndRestoredFrom(loss uint64, user directory.Number) (ended bool) {
	rows := tree.While(tree.From(o.losses.restored, restored{user: user}), func(row restored) bool { return row.user == user })
	for _, row := range slices.Collect(rows) {
		if loss == 0 || row.loss == loss {
			ended = o.EndRestored(user, row.group) || ended
		}
	}
	return ended
}

// moveRestored moves the restored memberships of a deleted group to its successor.
func (o *Organization) moveRestored(from, to directory.Number) {
	for _, user := range slices.Collect(o.RestoredIn(from, 0)) {
		row, _ := tree.Delete(&o.losses.restored, restored{user: user, group: from})
		tree.Delete(&o.losses.restoredIn, pair{row.group, user})
		row.group = to
		tree.Set(&o.losses.restored, row)
		tree.Set(&o.losses.restoredIn, pair{to, user})
	}
}

// countGiven counts a grant that comes (1) or goes (-1), if it gives back something that was lost.
func (o *Organization) countGiven(grant *directory.Grant, more int) {
	if grant.Loss == 0 {
		return
	}
	o.losses.given += more
	o.ChangeLoss(grant.Loss, func(l *directory.Loss) { l.Given += more })
}

// HasGiven reports whether any grant gives back something that was lost.
func (o *Organization) HasGiven() bool { return o.losses.given > 0 }

// EndGiven drops a person's grants that come from a loss (0: from any) and that ends selects. It reports whether there were any.
func (s *State) EndGiven(o *Organization, loss uint64, user directory.Number, ends func(*directory.Grant) bool) (ended bool) {
	if !o.HasGiven() {
		return false
	}
	var given []*directory.Grant
	for grant := range o.GrantsOf(user) {
		if grant.Loss != 0 && (loss == 0 || grant.Loss == loss) && ends(grant) {
			given = append(given, grant)
		}
	}
	for _, grant := range given {
		s.DropGrant(o, grant)
		o.releaseGiven(grant.Team)
	}
	return len(given) > 0
}

// releaseGiven forgets the team of a group if it was kept only for grants, and the last one is gone.
func (o *Organization) releaseGiven(id directory.TeamID) {
	team, kept := o.KeptTeam(id)
	if _, ofGroup := o.GroupOfTeam(id); !kept || !ofGroup || o.access.rules.Settings().LeadTo(id) {
		return
	}
	for range o.GrantsIn(id) {
		return
	}
	o.forgetTeam(team)
}

func (c *checker) restored(o *Organization) {
	l := &o.losses
	memberships, given, allGiven := make(map[uint64]int), make(map[uint64]int), 0
	for row := range l.restored.All() {
		_, back := l.restoredIn.Get(pair{row.group, row.user})
		c.holds(back && !o.IsMember(row.group, row.user), "the restored membership of %d in %d has no way back, or is the provider's too", row.user, row.group)
		memberships[row.loss]++
	}
	c.equal("restored memberships by group", l.restoredIn.Len(), l.restored.Len())
	for grant := range o.AllGrants() {
		if grant.Loss != 0 {
			given[grant.Loss]++
			allGiven++
		}
	}
	c.equal("what was given back", l.given, allGiven)
	for loss := range o.Losses() {
		c.equal("restored memberships of a loss", loss.Restored, memberships[loss.Seq])
		c.equal("what was given back of a loss", loss.Given, given[loss.Seq])
	}
	for former := range o.FormerGroups() {
		leads := o.HasRestored(former.Group.Number)
		c.holds(leads == former.Stands, "deleted group %s stands: %t, and leads somebody: %t", former.Group.ID, former.Stands, leads)
		_, there := o.GroupByNumber(former.Group.Number)
		c.holds(!there, "number %d is of a group and of a deleted one", former.Group.Number)
	}
}
