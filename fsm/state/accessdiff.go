package state

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// AccessDiff lists the users and teams on which new group mappings may have a different effect than in an earlier version of the
// organization. Both lists are sorted, and may include users and teams that no longer exist.
type AccessDiff struct {
	Users []directory.Number
	Teams []directory.TeamID
}

// framesWithoutAccess lists frequently written tables that do not affect the events and losses of a change of the mappings.
var framesWithoutAccess = []byte{
	frameSession, frameSignIn, frameLink, frameToken, frameDailyActivity, frameGroupConfirmation,
	frameStaged, frameDeleted, frameFormerName, framePhone, frameInvitation, frameImported, frameRetiredLink,
	frameLastSignIn, frameSignInCoverage,
}

// DiffAccess compares the organization with an earlier, published version. It returns false if there is a change that it cannot
// attribute to individual users and teams, which includes any write to a table that it does not know.
func (o *Organization) DiffAccess(old *Organization) (diff AccessDiff, ok bool) {
	// Restored memberships follow a group to its successors, so a change to one group can affect the members of another.
	hasRestored := o.usesRestoredMemberships() || old.usesRestoredMemberships()
	a, b := o.sets, old.sets
	for _, frame := range slices.Concat(framesWithoutAccess, []byte{frameGrant, frameReference}) {
		a[frame], b[frame] = nil, nil
	}
	if !hasRestored {
		a[frameFormerGroup], b[frameFormerGroup] = nil, nil
	}
	// The first write after a view is published replaces these pointers.
	if a != b || o.record != old.record || o.access.rules != old.access.rules || o.losses.restored != old.losses.restored {
		return diff, false
	}
	ok = true
	diffTable(references, old, o, func(r *directory.Reference) { ok = ok && r.Kind == directory.ReferenceUser })
	diffTable(grants, old, o, func(g *directory.Grant) { diff.Users = append(diff.Users, g.User) })
	tree.Diff(old.memberGroups, o.memberGroups, func(a, b *memberGroup) { diff.Users = append(diff.Users, cmp.Or(a, b).member) })
	tree.DiffRecords(&old.users, &o.users, func(a, b *directory.User) {
		if a == nil || b == nil || a.Active != b.Active { // Access depends only on a user's source and status.
			diff.Users = append(diff.Users, cmp.Or(a, b).Number)
		}
	})
	tree.DiffRecords(&old.groups, &o.groups, func(a, b *directory.Group) {
		if a != nil && b != nil && withoutVersion(*a) == withoutVersion(*b) {
			return
		}
		group := cmp.Or(a, b)
		_, stored := o.StoredTeam(group.Team) // A stored team can have members who are not in the group.
		ok = ok && !stored && !hasRestored
		diff.Users = append(diff.Users, o.CollectMembers(group.Number)...)
		if group.Team != "" {
			diff.Teams = append(diff.Teams, group.Team)
		}
	})
	slices.Sort(diff.Users)
	slices.Sort(diff.Teams)
	return AccessDiff{slices.Compact(diff.Users), slices.Compact(diff.Teams)}, ok
}

func (o *Organization) usesRestoredMemberships() bool {
	return o.losses.restored.Len() > 0 || formerGroups.indexTree(o, formerByName).Len() > 0
}

func withoutVersion(group directory.Group) directory.Group {
	group.Modified, group.Version = 0, 0
	return group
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

// PutPreparedAccess is like PutAccess, but records changes only for the given users and teams. The caller must supply the events
// for all others.
func (o *Organization) PutPreparedAccess(settings *directory.AccessSettings, diff *AccessDiff) {
	for _, team := range diff.Teams {
		o.saveTeamForFeed(team)
	}
	for _, user := range diff.Users {
		o.savePersonForFeed(user)
		for _, team := range o.changes.People[user].Teams { // The user's events need the name of a team that disappears.
			o.saveTeamForFeed(team.Team)
		}
	}
	o.activateAccess(settings)
}
