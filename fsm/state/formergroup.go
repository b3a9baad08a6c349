package state

import (
	"iter"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// Identity providers delete groups and create them again, so the ledger remembers a deleted group. It is in one of three states:
//
//	waiting    a new group with the same externalId takes over its team and mappings
//	standing   it also has restored members (Stands), so it still gives them access, and does not expire
//	succeeded  a new group has taken over (Successor); it only leads old losses to that group

var (
	formerGroups = declareTable(table[*directory.FormerGroup]{
		frame: frameFormerGroup, fields: record.FormerGroup,
		order:   func(a, b *directory.FormerGroup) bool { return a.Group.Number < b.Group.Number },
		indexes: []*index[*directory.FormerGroup]{formerByExternalID, formerByExpiry, formerByName},
	})
	formerByExternalID = &index[*directory.FormerGroup]{
		filter: func(f *directory.FormerGroup) bool { return f.Group.ExternalID != "" && f.Successor == 0 },
		less: func(a, b *directory.FormerGroup) bool {
			return a.Group.ExternalID < b.Group.ExternalID || a.Group.ExternalID == b.Group.ExternalID && a.Group.Number < b.Group.Number
		}}
	formerByExpiry = &index[*directory.FormerGroup]{
		filter: func(f *directory.FormerGroup) bool { return !f.InUse },
		less: func(a, b *directory.FormerGroup) bool {
			return a.Deleted < b.Deleted || a.Deleted == b.Deleted && a.Group.Number < b.Group.Number
		}}
	formerByName = &index[*directory.FormerGroup]{
		filter: func(f *directory.FormerGroup) bool { return f.InUse },
		less: func(a, b *directory.FormerGroup) bool {
			x, y := &a.Group, &b.Group
			return x.DisplayNameKey < y.DisplayNameKey || x.DisplayNameKey == y.DisplayNameKey && x.Number < y.Number
		}}
)

// FormerGroup finds the group with an externalId that was deleted last, and has no successor.
func (o *Organization) FormerGroup(externalID string, now directory.Time) (found *directory.FormerGroup, ok bool) {
	pivot := &directory.FormerGroup{Group: directory.Group{ExternalID: externalID}}
	for former := range tree.While(tree.From(formerGroups.byIndex(o, formerByExternalID), pivot), func(f *directory.FormerGroup) bool { return f.Group.ExternalID == externalID }) {
		if !former.Expired(now) && (found == nil || former.Deleted >= found.Deleted) {
			found = former
		}
	}
	return found, found != nil
}

// PutFormerGroup remembers a deleted group. It forgets the oldest ones if there are too many, and expired ones unless stays renews them.
func (o *Organization) PutFormerGroup(former *directory.FormerGroup, now directory.Time, shouldRenew func(*directory.FormerGroup) bool) {
	o.putFormerGroup(former)
	for {
		byExpiry := formerGroups.byIndex(o, formerByExpiry)
		oldest, ok := byExpiry.Min()
		overLimit := byExpiry.Len() > directory.MaxFormerGroups
		if !ok || !oldest.Expired(now) && !overLimit {
			return
		}
		o.dropFormerGroup(oldest)
		if !overLimit && shouldRenew(oldest) {
			renewed := *oldest
			renewed.Deleted = now
			o.putFormerGroup(&renewed)
		}
	}
}

// FormerGroups iterates over the deleted groups that are remembered, the oldest group first.
func (o *Organization) FormerGroups() iter.Seq[*directory.FormerGroup] { return formerGroups.all(o) }

func (o *Organization) putFormerGroup(former *directory.FormerGroup) {
	if old, ok := formerGroups.get(o, former); ok {
		o.dropFormerGroup(old)
	}
	formerGroups.Put(o, former)
	if former.InUse {
		tree.Set(&o.access.groups, teamRow{former.Group.Team, former.Group.Number})
	}
}

// SetSuccessor puts another group in the place of a deleted one.
func (o *Organization) SetSuccessor(former *directory.FormerGroup, group directory.Number) {
	next := *former
	next.Successor, next.InUse = group, false
	o.putFormerGroup(&next)
	o.moveRestored(former.Group.Number, group)
}

func (o *Organization) dropFormerGroup(former *directory.FormerGroup) {
	o.touchTeam(former.Group.Team)
	formerGroups.Delete(o, former)
	if former.InUse {
		tree.Delete(&o.access.groups, teamRow{team: former.Group.Team})
	}
}

// TouchTeamsOfFormerGroups must precede a change of the rules. A deleted group with restored members has a team too, and without this
// call the feed has no event when that team appears or disappears.
func (o *Organization) TouchTeamsOfFormerGroups() {
	for former := range formerGroups.byIndex(o, formerByName).All() {
		o.touchTeam(former.Group.Team)
	}
}

// setHasRestoredMembers notes whether a deleted group has restored members.
func (o *Organization) setHasRestoredMembers(group directory.Number, hasMembers bool) {
	former, ok := formerGroups.get(o, &directory.FormerGroup{Group: directory.Group{Number: group}})
	if !ok || former.InUse == hasMembers {
		return
	}
	next := *former
	next.InUse = hasMembers
	o.putFormerGroup(&next)
}

// ResolveGroup follows the successors of a group to the last one, which may be deleted too.
func (o *Organization) ResolveGroup(n directory.Number) (*directory.Group, bool) {
	for {
		if group, ok := o.GroupByNumber(n); ok {
			return group, true
		}
		former, ok := formerGroups.get(o, &directory.FormerGroup{Group: directory.Group{Number: n}})
		switch {
		case !ok || former.Successor != 0 && former.Successor <= n: // successors are younger
			return nil, false
		case former.Successor == 0:
			return &former.Group, true
		}
		n = former.Successor
	}
}

// EffectiveGroupsFromName is GroupsFromName with the deleted groups that have restored members.
func (o *Organization) EffectiveGroupsFromName(key string) iter.Seq[*directory.Group] {
	existing := o.GroupsFromName(key)
	withRestored := formerGroups.byIndex(o, formerByName)
	if withRestored.Len() == 0 {
		return existing
	}
	from := tree.From(withRestored, &directory.FormerGroup{Group: directory.Group{DisplayNameKey: key}})
	former := tree.MapWhile(from, func(f *directory.FormerGroup) (*directory.Group, bool) { return &f.Group, true })
	return tree.Merge(existing, former, func(former, group *directory.Group) bool { return former.DisplayNameKey < group.DisplayNameKey })
}
