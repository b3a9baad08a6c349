package googlesync

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func isManagedUser(o *state.Organization, user *directory.User) bool {
	return user.Source == directory.SourceSCIM && o.IsSyncedFromGoogle(user.ExternalID)
}

// findGroup returns the provisioned group that has a Google ID, or nil.
func findGroup(o *state.Organization, id string) *directory.Group {
	for g := range o.GroupsByExternalID(id) {
		if g.Source == directory.SourceSCIM {
			return g
		}
	}
	return nil
}

// missingMembers iterates over the members of a local group whom Google's group lacks, with their Google IDs.
func missingMembers(o *state.Organization, local *directory.Group, g *group) iter.Seq2[string, *directory.User] {
	return func(yield func(string, *directory.User) bool) {
		for number := range o.MembersOf(local.Number) {
			user, ok := o.UserByNumber(number)
			if !ok || user.Source == directory.SourceSCIM && g.members[user.ExternalID] { // The common case needs no lookup.
				continue
			}
			if id := cmp.Or(o.GoogleIDOf(user), user.ExternalID); !g.members[id] && !yield(id, user) {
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
			for member, user := range missingMembers(p.o, local, g) {
				if p.isManaged(user) && p.users[member] != nil && p.users[member].ID == user.ID && p.hasLeft(member, id) {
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
			p.findings.add(directory.FoundUnmanagedGroup, string(local.ID))
		}
	}
	return removals
}

// planGroups adds the steps that take no access away.
func (p *planner) planGroups() {
	for _, id := range p.sync.Groups {
		switch {
		case p.deleted[id]:
			p.findings.add(directory.FoundDeletedGroup, id)
		case p.unreadable[id]:
			p.findings.add(directory.FoundUnreadableGroup, id)
		default:
			p.planGroup(id, p.groups[id], findGroup(p.o, id))
		}
	}
}

func (p *planner) planGroup(id string, g *group, local *directory.Group) {
	switch {
	case local != nil && local.DisplayName == g.name:
	case p.isGroupNameTaken(g.name):
		if p.findings.add(directory.FoundGroupConflict, id); local == nil {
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
