package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// AccessDiff lists the users and teams on which a prepared command may have a different effect than in an earlier version of the
// organization. Both lists are sorted, and may include users and teams that no longer exist.
type AccessDiff struct {
	Users []directory.Number
	Teams []directory.TeamID
}

// DiffAccess compares the organization with an earlier, published version. It covers every fact that directory.Derive reads, under
// the active mappings and under next. A new name alone changes nobody's access, so it lists only the team.
func (o *Organization) DiffAccess(old *Organization, next *directory.Rules) *AccessDiff {
	diff := new(AccessDiff)
	addUser := func(user directory.Number) { diff.Users = append(diff.Users, user) }
	addGroup := func(group *directory.Group) {
		diff.Teams = append(diff.Teams, group.Team)
		diff.Users = o.appendMembers(diff.Users, group)
	}
	tree.DiffRecords(&old.users, &o.users, func(a, b *directory.User) {
		if a == nil || b == nil || a.Active != b.Active { // Access depends only on a user's source and status.
			addUser(cmp.Or(a, b).Number)
		}
	})
	tree.Diff(old.memberGroups, o.memberGroups, func(a, b *memberGroup) { addUser(cmp.Or(a, b).member) })
	tree.Diff(old.losses.restored, o.losses.restored, func(a, b *restoredMembership) { addUser(cmp.Or(a, b).user) })
	diffTable(grants, old, o, func(g *directory.Grant) { addUser(g.User) })
	diffTable(teams, old, o, func(t *directory.Team) { diff.Teams = append(diff.Teams, t.ID) })
	diffTable(formerGroups, old, o, func(f *directory.FormerGroup) { addGroup(&f.Group) })
	diffTable(groupIDChanges, old, o, func(c *directory.GroupIDChange) {
		if group, ok := o.GroupByOrigin(c.Origin); ok {
			addGroup(group)
		}
	})
	tree.DiffRecords(&old.groups, &o.groups, func(a, b *directory.Group) {
		if a == nil || b == nil || !o.access.rules.TreatsAlike(a, b) || !next.TreatsAlike(a, b) {
			addGroup(cmp.Or(a, b))
		} else {
			diff.Teams = append(diff.Teams, a.Team)
		}
	})
	diff.Add(nil, nil)
	return diff
}

// Add adds users and teams, in any order.
func (d *AccessDiff) Add(users []directory.Number, teams []directory.TeamID) {
	d.Users, d.Teams = append(d.Users, users...), append(d.Teams, teams...)
	slices.Sort(d.Users)
	slices.Sort(d.Teams)
	d.Users, d.Teams = slices.Compact(d.Users), slices.Compact(d.Teams)
}

// diffTable calls visit with one version of each record that was added, replaced or deleted.
func diffTable[P comparable](t *table[P], old, next *Organization, visit func(P)) {
	tree.Diff(t.readOnlySet(&old.sets).rows, t.readOnlySet(&next.sets).rows, func(a, b *P) { visit(*cmp.Or(a, b)) })
}

// RemoveUsersFrom removes the users in d from a sorted list, in place.
func (d *AccessDiff) RemoveUsersFrom(users []directory.Number) []directory.Number {
	kept, changed := users[:0], d.Users
	for _, user := range users {
		if len(changed) > 0 && changed[0] < user {
			i, _ := slices.BinarySearch(changed, user)
			changed = changed[i:]
		}
		if len(changed) == 0 || changed[0] != user {
			kept = append(kept, user)
		}
	}
	return kept
}

// MergeNumbers merges two sorted lists into one.
func MergeNumbers(a, b []directory.Number) []directory.Number {
	merged := make([]directory.Number, 0, len(a)+len(b))
	for _, n := range b {
		i, _ := slices.BinarySearch(a, n)
		merged, a = append(append(merged, a[:i]...), n), a[i:]
	}
	return append(merged, a...)
}

// PutPreparedAccess is like PutAccess, but records changes only for the users and teams in diff. The caller must supply those of
// all other users with AddPreparedEvents.
func (o *Organization) PutPreparedAccess(settings *directory.AccessSettings, diff *AccessDiff) {
	for _, team := range diff.Teams {
		o.saveTeamForFeed(team)
	}
	for _, user := range diff.Users {
		o.savePersonForFeed(user)
	}
	o.changes.MappingsChanged = true
	o.activateAccess(directory.NewRules(settings))
}

// AddPreparedEvents records the changes of roles and teams for the users who are not in diff. It modifies the rows.
func (o *Organization) AddPreparedEvents(rows []*directory.EventRow, diff *AccessDiff) {
	for _, row := range rows {
		if row.People = diff.RemoveUsersFrom(row.People); len(row.People) > 0 {
			o.changes.Prepared = append(o.changes.Prepared, row)
		}
	}
}
