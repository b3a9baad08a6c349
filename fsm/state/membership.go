package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// groupMember is an entry in the membership index that is sorted by group.
type groupMember struct{ group, member directory.Number }

// memberGroup is an entry in the membership index that is sorted by member.
type memberGroup struct {
	member, group directory.Number
	since         uint32 // start of the membership in Unix seconds; 0 if the member was added before v0.5
}

func lessGroupMember(x, y groupMember) bool {
	return x.group < y.group || x.group == y.group && x.member < y.member
}

func lessMemberGroup(x, y memberGroup) bool {
	return x.member < y.member || x.member == y.member && x.group < y.group
}

// MembersOf iterates over a group's direct members, which can be users or groups. It yields their numbers in creation
// order.
func (o *Organization) MembersOf(group directory.Number) iter.Seq[directory.Number] {
	return o.MembersAfter(group, 0)
}

// CollectMembers is like MembersOf but returns a slice, which is faster for large groups.
func (o *Organization) CollectMembers(group directory.Number) (members []directory.Number) {
	for p := range tree.From(o.members, groupMember{group, 1}) {
		if p.group != group {
			break
		}
		members = append(members, p.member)
	}
	return members
}

// MembersAfter is like MembersOf but starts at the first number greater than n.
func (o *Organization) MembersAfter(group, n directory.Number) iter.Seq[directory.Number] {
	return func(yield func(directory.Number) bool) {
		for p := range tree.From(o.members, groupMember{group, n + 1}) {
			if p.group != group || !yield(p.member) {
				return
			}
		}
	}
}

// GroupsOf iterates over the groups that directly contain a user or group. It yields the group numbers in creation
// order.
func (o *Organization) GroupsOf(member directory.Number) iter.Seq[directory.Number] {
	return func(yield func(directory.Number) bool) {
		for row := range tree.From(o.memberGroups, memberGroup{member: member}) {
			if row.member != member || !yield(row.group) {
				return
			}
		}
	}
}

// MaxIndirectGroups is the maximum number of groups that are visited to find indirect memberships.
const MaxIndirectGroups = 1000

// IndirectGroups returns the other groups that contain the given ones at any depth, nearest first. They grant nothing. Each group is
// visited once, so cycles are safe.
func (o *Organization) IndirectGroups(direct []directory.Number) (found []directory.Number) {
	if !slices.ContainsFunc(direct, o.IsInAnyGroup) {
		return nil
	}
	queue := slices.Clone(direct)
	seen := make(map[directory.Number]bool, len(direct))
	for _, n := range queue {
		seen[n] = true
	}
	for i := 0; i < len(queue) && i < MaxIndirectGroups; i++ {
		if i >= len(direct) {
			found = append(found, queue[i])
		}
		for n := range o.GroupsOf(queue[i]) {
			if !seen[n] {
				seen[n] = true
				queue = append(queue, n)
			}
		}
	}
	return found
}

// MembershipsOf is like GroupsOf but yields full Membership values. Restored memberships come last.
func (o *Organization) MembershipsOf(member directory.Number) iter.Seq[directory.Membership] {
	return func(yield func(directory.Membership) bool) {
		for row := range tree.From(o.memberGroups, memberGroup{member: member}) {
			if row.member != member {
				break
			}
			group, ok := o.GroupByNumber(row.group)
			if ok && !yield(directory.Membership{Group: group, Since: row.since, IsWithheld: o.IsWithheld(group, member)}) {
				return
			}
		}
		if o.losses.restored.Len() > 0 {
			o.yieldRestoredMemberships(member, yield)
		}
	}
}

// IsMember reports whether the given user or group is a direct member of the group.
func (o *Organization) IsMember(group, member directory.Number) bool {
	_, ok := o.members.Get(groupMember{group, member})
	return ok
}

// CountMembers returns the number of a group's direct members, and how many of them are groups. It visits either the members or the
// groups, whichever are fewer.
func (o *Organization) CountMembers(group directory.Number) (all, nested int) {
	first := tree.IndexOfFirst(o.members, func(p groupMember) bool { return p.group >= group })
	all = tree.IndexOfFirst(o.members, func(p groupMember) bool { return p.group > group }) - first
	if all > o.groups.Len() {
		return all, countIf(o.AllGroups(), func(g *directory.Group) bool { return o.IsMember(group, g.Number) })
	}
	return all, countIf(o.MembersOf(group), func(member directory.Number) bool {
		_, isGroup := o.GroupByNumber(member)
		return isGroup
	})
}

// CountMembersUpTo counts a group's direct members, but stops at the given limit.
func (o *Organization) CountMembersUpTo(group directory.Number, limit int) int {
	n := 0
	for range o.MembersOf(group) {
		if n >= limit {
			break
		}
		n++
	}
	return n
}

// AddMember adds a member to a group and reports whether the membership is new. The start time is in Unix seconds. If
// the member also has a restored membership in the group, that membership becomes redundant and is removed.
func (o *Organization) AddMember(group, member directory.Number, since uint32) bool {
	joins := o.canRecordAsJoined(group, member)
	if !joins && !o.IsMember(group, member) {
		o.saveMembershipForFeed(group, member)
	}
	if _, had := tree.Set(&o.members, groupMember{group, member}); had {
		return false
	}
	if joins && o.changes != nil {
		o.changes.Joined.Group, o.changes.Joined.Members = group, append(o.changes.Joined.Members, member)
	}
	tree.Set(&o.memberGroups, memberGroup{member, group, since})
	if o.losses.restored.Len() > 0 {
		o.RemoveRestoredMembership(member, group)
	}
	return true
}

// TryAddFirstMembers is a faster way to call AddMember for each member of the newest group, which must be empty. The members must
// be sorted and unique. It does nothing and returns false if their access must be derived individually.
func (o *Organization) TryAddFirstMembers(group directory.Number, members []directory.Number, since uint32) bool {
	if len(members) == 0 || o.changes == nil || len(o.changes.People)+len(o.changes.Joined.Members) > 0 ||
		!o.grantsOnlyOwnTeam(group) {
		return false
	}
	o.changes.Joined = JoinedMembers{group, slices.Clone(members)}
	last, _ := o.memberGroups.Max()
	for _, member := range members {
		tree.Append(&o.members, groupMember{group, member})
		if member > last.member {
			tree.Append(&o.memberGroups, memberGroup{member, group, since})
		} else {
			tree.Set(&o.memberGroups, memberGroup{member, group, since})
		}
	}
	return true
}

// RemoveMember removes a member from a group and reports whether the membership existed.
func (o *Organization) RemoveMember(group, member directory.Number) bool {
	if !o.IsMember(group, member) {
		return false
	}
	o.saveMembershipForFeed(group, member)
	tree.Delete(&o.members, groupMember{group, member})
	tree.Delete(&o.memberGroups, memberGroup{member: member, group: group})
	return true
}

func (o *Organization) removeFromAllGroups(member directory.Number) {
	for _, group := range slices.Collect(o.GroupsOf(member)) {
		o.RemoveMember(group, member)
	}
}
