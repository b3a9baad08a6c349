package googlesync

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// maxGroupName limits a name in a report. Google allows 73 characters.
const maxGroupName = 300

// findGroup returns the provisioned group that has a Google ID, or nil.
func findGroup(o *state.Organization, id string) *directory.Group {
	for g := range o.GroupsByExternalID(id) {
		if g.Source == directory.SourceSCIM {
			return g
		}
	}
	return nil
}

// syncedGroups returns Google's IDs of the groups that runs have provisioned.
func syncedGroups(o *state.Organization) (ids []string) {
	for local := range o.GroupsBySource(directory.SourceSCIM, 0) {
		if o.IsSyncedFromGoogle(local.ExternalID) {
			ids = append(ids, local.ExternalID)
		}
	}
	return ids
}

// missingMembers iterates over the bound members of a local group whom Google's group lacks, with their Google IDs.
func (p *pairing) missingMembers(local *directory.Group, g *group) iter.Seq2[string, *directory.User] {
	return func(yield func(string, *directory.User) bool) {
		for number := range p.o.MembersOf(local.Number) {
			user, ok := p.o.UserByNumber(number)
			if !ok {
				continue
			}
			if id := p.idOf[user.ID]; id != "" && !g.members[id] && !yield(id, user) {
				return
			}
		}
	}
}

// findGroupRemovals leaves absent users in their groups, because Google can still restore them.
func (p *planner) findGroupRemovals() (removals []step) {
	for local := range p.o.GroupsBySource(directory.SourceSCIM, 0) {
		id := local.ExternalID
		if g := cmp.Or(p.groups[id], p.deselected.groups[id]); g != nil {
			var members []string
			for member, user := range p.missingMembers(local, g) {
				if p.isTakenOver(user, member) && p.hasLeft(member, id) {
					members = append(members, member)
				}
			}
			if len(members) > 0 {
				removals = append(removals, step{kind: directory.GoogleRemoveMember, id: id, group: local, members: members})
			}
		}
		switch {
		case p.groups[id] != nil || p.unreadable[id]:
		case p.o.IsSyncedFromGoogle(id):
			removals = append(removals, step{kind: directory.GoogleDeleteGroup, id: id, group: local})
		default:
			p.findings.add(directory.FoundUnmanagedGroup, string(local.ID), noSubject)
		}
	}
	return removals
}

// planGroups adds the steps that take no access away.
func (p *planner) planGroups() {
	for _, id := range p.chosen {
		switch {
		case p.deleted[id]:
			p.addGroupFinding(directory.FoundDeletedGroup, id)
		case p.unreadable[id]:
			p.addGroupFinding(directory.FoundUnreadableGroup, id)
		default:
			p.planGroup(id, p.groups[id], findGroup(p.o, id))
		}
	}
}

// addGroupFinding stores the group's name. For a group that Google and the organization no longer have, only the last report has it.
func (p *planner) addGroupFinding(kind directory.GoogleFinding, id string) {
	name := cmp.Or(findGroup(p.o, id), new(directory.Group)).DisplayName
	if g, ok := p.listed[id]; ok {
		name = groupName(g)
	}
	for _, earlier := range p.sync.Report.Findings[directory.FoundGroupConflict:] {
		if i := slices.Index(earlier.IDs, id); i >= 0 {
			name = cmp.Or(name, earlier.Subject(i).GroupName)
		}
	}
	p.findings.add(kind, id, directory.GoogleSubject{GroupName: directory.Truncate(name, maxGroupName)})
}

func (p *planner) planGroup(id string, g *group, local *directory.Group) {
	switch {
	case local != nil && local.DisplayName == g.name:
	case p.isGroupNameTaken(g.name):
		if p.addGroupFinding(directory.FoundGroupConflict, id); local == nil {
			return
		}
	case local == nil:
		p.steps = append(p.steps, step{kind: directory.GoogleCreateGroup, id: id, name: g.name})
	default:
		p.steps = append(p.steps, step{kind: directory.GoogleRenameGroup, id: id, group: local, name: g.name})
	}
	p.mark(id, false)
	members := slices.DeleteFunc(slices.Sorted(maps.Keys(g.members)), func(member string) bool {
		user := p.users[member]
		return !p.provided[member] || local != nil && user != nil && p.o.IsMember(local.Number, user.Number)
	})
	if len(members) > 0 {
		p.steps = append(p.steps, step{kind: directory.GoogleAddMember, id: id, group: local, members: members})
	}
}

// isGroupNameTaken is false for a group with another external ID, because such groups can share a name.
func (p *planner) isGroupNameTaken(name string) bool {
	for other := range p.o.SCIMGroupsByName(directory.Fold(name)) {
		if other.ExternalID == "" {
			return true
		}
	}
	return false
}
