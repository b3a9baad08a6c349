package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/tree"
)

// This file stores the access that an owner restored from a loss. Restored memberships are kept apart from regular
// ones. They count toward a user's access (see directory.Derive), but are hidden from SCIM, so the identity provider
// never sees them. A team or role is restored as a grant that refers to the loss. Restored access is removed when the
// identity provider grants the same access again, or when it expires (see restoredterm.go).

// restoredMembership is a group membership that was restored from a loss.
type restoredMembership struct {
	user, group directory.Number
	loss        uint64
	since       uint32 // start of the membership in Unix seconds
}

func lessRestoredMembership(a, b restoredMembership) bool {
	return a.user < b.user || a.user == b.user && a.group < b.group
}

// RestoredMembershipCount returns the number of restored memberships.
func (o *Organization) RestoredMembershipCount() int { return o.losses.restored.Len() }

// yieldRestoredMemberships yields a user's restored memberships.
func (o *Organization) yieldRestoredMemberships(user directory.Number, yield func(directory.Membership) bool) {
	for row := range tree.From(o.losses.restored, restoredMembership{user: user}) {
		if row.user != user {
			return
		}
		if group, ok := o.ResolveGroup(row.group); ok &&
			!yield(directory.Membership{Group: group, Since: row.since, Restored: row.loss, Term: o.restoredTerm(row)}) {
			return
		}
	}
}

// MembershipsRestoredFrom iterates over the memberships that were restored from a loss, ordered by user number. It starts
// after user number n.
func (o *Organization) MembershipsRestoredFrom(loss uint64, n directory.Number) iter.Seq[directory.LossFact] {
	return func(yield func(directory.LossFact) bool) {
		for row := range tree.From(o.losses.restored, restoredMembership{user: n + 1}) {
			if row.loss == loss && !yield(directory.LossFact{User: row.user, Group: row.group}) {
				return
			}
		}
	}
}

// RestoredMembers iterates over the users who have a restored membership in a group, starting at the first number
// greater than n.
func (o *Organization) RestoredMembers(group, n directory.Number) iter.Seq[directory.Number] {
	return tree.MapWhile(tree.From(o.losses.restoredByGroup, groupMember{group, n + 1}),
		func(row groupMember) (directory.Number, bool) { return row.member, row.group == group })
}

// HasRestoredMembers reports whether any user has a restored membership in the group.
func (o *Organization) HasRestoredMembers(group directory.Number) bool {
	for range o.RestoredMembers(group, 0) {
		return true
	}
	return false
}

// IsRestoredMember reports whether a user has a restored membership in the group.
func (o *Organization) IsRestoredMember(group, user directory.Number) bool {
	_, ok := o.losses.restored.Get(restoredMembership{user: user, group: group})
	return ok
}

// FindGroupForRestore returns the group in which a lost membership can be restored. It returns false in these cases:
//
//   - The user has rejoined the group.
//   - The membership has already been restored.
//   - The group is no longer known.
//   - A different group has taken its place in the group mappings.
func (o *Organization) FindGroupForRestore(fact directory.LossFact) (directory.Number, bool) {
	group, known := o.ResolveGroup(fact.Group)
	if !fact.IsMembership() || !known {
		return 0, false
	}
	return group.Number, o.CanRestoreMember(group, fact.User)
}

// CanRestoreMember reports whether a user's membership can be restored in a group that ResolveGroup has returned.
func (o *Organization) CanRestoreMember(group *directory.Group, user directory.Number) bool {
	if o.IsMember(group.Number, user) || o.IsRestoredMember(group.Number, user) {
		return false
	}
	holder, taken := o.GroupByOrigin(group.Origin())
	return !taken || holder.Number == group.Number
}

// RestoreMembership restores a group membership from a loss. The membership's start time is in Unix seconds.
func (o *Organization) RestoreMembership(loss uint64, user, group directory.Number, since uint32) {
	o.addRestoredMembership(restoredMembership{user, group, loss, since})
	o.setHasRestoredMembers(group, true)
}

func (o *Organization) addRestoredMembership(row restoredMembership) {
	o.savePersonForFeed(row.user)
	if _, had := tree.Set(&o.losses.restored, row); had {
		return // already restored; one loss can include both a group and the group that replaced it
	}
	tree.Set(&o.losses.restoredByGroup, groupMember{row.group, row.user})
	o.UpdateLoss(row.loss, func(l *directory.Loss) { l.Restored++ })
}

// RemoveRestoredMembership removes a restored membership and reports whether it existed.
func (o *Organization) RemoveRestoredMembership(user, group directory.Number) bool {
	o.savePersonForFeed(user)
	row, ok := tree.Delete(&o.losses.restored, restoredMembership{user: user, group: group})
	if !ok {
		return false
	}
	tree.Delete(&o.losses.restoredByGroup, groupMember{group, user})
	restoredTerms.Delete(o, &directory.RestoredTerm{User: user, Group: group})
	o.UpdateLoss(row.loss, func(l *directory.Loss) { l.Restored-- })
	if !o.HasRestoredMembers(group) {
		o.setHasRestoredMembers(group, false)
	}
	return true
}

// RemoveMembershipsRestoredFrom removes the user's memberships that were restored from the given loss, or from any loss
// if loss is 0. It reports whether any membership was removed.
func (o *Organization) RemoveMembershipsRestoredFrom(loss uint64, user directory.Number) (removed bool) {
	rows := tree.TakeWhile(tree.From(o.losses.restored, restoredMembership{user: user}), func(row restoredMembership) bool {
		return row.user == user
	})
	for _, row := range slices.Collect(rows) {
		if loss == 0 || row.loss == loss {
			removed = o.RemoveRestoredMembership(user, row.group) || removed
		}
	}
	return removed
}

// moveRestoredMemberships moves the restored memberships of a deleted group to its successor.
func (o *Organization) moveRestoredMemberships(from, to directory.Number) {
	for _, user := range slices.Collect(o.RestoredMembers(from, 0)) {
		row, _ := tree.Delete(&o.losses.restored, restoredMembership{user: user, group: from})
		tree.Delete(&o.losses.restoredByGroup, groupMember{row.group, user})
		if term, ok := restoredTerms.Delete(o, &directory.RestoredTerm{User: user, Group: from}); ok {
			moved := *term
			moved.Group = to
			restoredTerms.Put(o, &moved)
		}
		row.group = to
		tree.Set(&o.losses.restored, row)
		tree.Set(&o.losses.restoredByGroup, groupMember{to, user})
	}
}

// updateRestoredGrantCounts adds delta to the counters of the grants that were restored from a loss. It ignores a loss of 0, which
// all other grants have.
func (o *Organization) updateRestoredGrantCounts(loss uint64, delta int) {
	if loss == 0 {
		return
	}
	o.losses.restoredGrants += delta
	o.UpdateLoss(loss, func(l *directory.Loss) { l.Regranted += delta })
}

// HasRestoredGrants reports whether any grant was restored from a loss.
func (o *Organization) HasRestoredGrants() bool { return o.losses.restoredGrants > 0 }

// DropRestoredGrants removes the user's grants that were restored from the given loss, or from any loss if loss is 0.
// Only grants that satisfy the match function are removed. It reports whether any grant was removed.
func (s *State) DropRestoredGrants(
	o *Organization, loss uint64, user directory.Number, match func(*directory.Grant) bool,
) (removed bool) {
	if !o.HasRestoredGrants() {
		return false
	}
	var matching []*directory.Grant
	for grant := range o.GrantsOf(user) {
		if grant.Loss != 0 && (loss == 0 || grant.Loss == loss) && match(grant) {
			matching = append(matching, grant)
		}
	}
	for _, grant := range matching {
		s.DropGrant(o, grant)
		s.deleteRestoredTeamIfUnused(o, grant)
	}
	return len(matching) > 0
}

// deleteRestoredTeamIfUnused deletes the stored record of a group's team if the team has no grants left and nothing else needs
// the record. From v0.41 on, a team that would disappear with its record is deleted only if it was restored with the grant.
// Any other may have been kept in a switch to manual mode.
func (s *State) deleteRestoredTeamIfUnused(o *Organization, dropped *directory.Grant) {
	id := dropped.Team
	team, group, ok := o.findDispensableTeam(id)
	if !ok {
		return
	}
	if s.level >= levels.V0_41 && !o.access.rules.HasAutoTeam(group) && team.Created != dropped.Created {
		return
	}
	for grant := range o.TeamGrants(id) {
		if !s.OutlastsMembership(grant) {
			return
		}
	}
	o.removeTeam(team)
}

func (c *checker) checkRestoredAccess(o *Organization) {
	l := &o.losses
	memberships := make(map[uint64]int)
	grantsByLoss := make(map[uint64]int)
	totalGrants := 0
	for row := range l.restored.All() {
		_, hasReverse := l.restoredByGroup.Get(groupMember{row.group, row.user})
		c.assert(hasReverse && !o.IsMember(row.group, row.user),
			"restored membership (user %d, group %d) is missing from the reverse index or duplicates a regular membership", row.user, row.group)
		memberships[row.loss]++
	}
	c.assertCount("restored memberships by group", l.restoredByGroup.Len(), l.restored.Len())
	for term := range restoredTerms.all(o) {
		c.assert(o.IsRestoredMember(term.Group, term.User), "the term of user %d in group %d has no restored membership", term.User, term.Group)
	}
	for grant := range o.AllGrants() {
		if grant.Loss != 0 {
			grantsByLoss[grant.Loss]++
			totalGrants++
		}
	}
	c.assertCount("restored grants", l.restoredGrants, totalGrants)
	for loss := range o.Losses() {
		c.assertCount("restored memberships of a loss", loss.Restored, memberships[loss.Seq])
		c.assertCount("restored grants of a loss", loss.Regranted, grantsByLoss[loss.Seq])
	}
	for former := range o.FormerGroups() {
		hasMembers := o.HasRestoredMembers(former.Group.Number)
		c.assert(hasMembers == former.InUse, "deleted group %s has InUse = %t, but HasRestoredMembers returned %t",
			former.Group.ID,
			former.InUse, hasMembers)
		_, exists := o.GroupByNumber(former.Group.Number)
		c.assert(!exists, "number %d is used by both an existing group and a deleted group", former.Group.Number)
	}
}
