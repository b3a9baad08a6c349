package state

import (
	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// MemberRemoval holds an organization's memberships without those of one group, built in advance.
type MemberRemoval struct {
	source       *Organization
	list         MemberList
	members      tree.Of[groupMember]
	memberGroups tree.Of[memberGroup]
}

// PrepareMemberRemoval must be called on a published version of an organization, which it leaves unchanged.
func (o *Organization) PrepareMemberRemoval(group directory.Number) *MemberRemoval {
	r := &MemberRemoval{o, MemberList{group, o.CollectMembers(group)}, o.members, o.memberGroups}
	for _, member := range r.list.Members {
		tree.Delete(&r.members, groupMember{group, member})
		tree.Delete(&r.memberGroups, memberGroup{member: member, group: group})
	}
	return r
}

// RemovePreparedMembers removes the group's members, except those in diff, and returns them. The caller must supply the changes of
// their access with AddPreparedEvents. It modifies r.
func (o *Organization) RemovePreparedMembers(r *MemberRemoval, diff *AccessDiff) []directory.Number {
	tree.RepeatChanges(&r.members, r.source.members, o.members)
	tree.RepeatChanges(&r.memberGroups, r.source.memberGroups, o.memberGroups)
	for _, member := range diff.Users {
		if row, ok := o.memberGroups.Get(memberGroup{member: member, group: r.list.Group}); ok {
			tree.Set(&r.members, groupMember{row.group, member})
			tree.Set(&r.memberGroups, row)
		}
	}
	o.members, o.memberGroups = r.members, r.memberGroups
	o.changes.Left = MemberList{r.list.Group, diff.RemoveUsersFrom(r.list.Members)}
	return o.changes.Left.Members
}

// FilterSCIMUsers returns the sorted numbers that belong to users whom SCIM manages, and those of them who are active.
func (o *Organization) FilterSCIMUsers(numbers []directory.Number) (all, active []directory.Number) {
	return tree.FilterNumbersBySource(&o.users, directory.SourceSCIM, numbers, false),
		tree.FilterNumbersBySource(&o.users, directory.SourceSCIM, numbers, true)
}
