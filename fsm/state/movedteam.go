package state

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var movedTeams = declareTable(table[*directory.MovedTeam]{
	frame: frameMovedTeam, fields: record.MovedTeam,
	order: func(a, b *directory.MovedTeam) bool { return a.Origin < b.Origin },

	nothingToErase: "The table contains only the IDs of groups and teams.",
	lifeCycle:      lifeCycle{moved, copied, restored, deleted},
})

// MovedTeamCount returns the number of groups, including deleted ones, that have given or received a team.
func (o *Organization) MovedTeamCount() int { return movedTeams.Count(o) }

func (o *Organization) movedTeam(origin directory.ResourceID) (*directory.MovedTeam, bool) {
	if movedTeams.Count(o) == 0 {
		return nil, false
	}
	return movedTeams.get(o, &directory.MovedTeam{Origin: origin})
}

// assignTeam sets the fields of a provisioned group that describe its automatic team.
func (o *Organization) assignTeam(group *directory.Group) {
	if !o.applyTeamMove(group) {
		group.Team, group.HasAdoptedTeam, group.HasCededTeam = directory.AutomaticTeamID(o.record.ID, group.Origin()), false, false
	}
}

// applyTeamMove is like assignTeam, but changes only a group that took part in a move. It reports whether the group did.
func (o *Organization) applyTeamMove(group *directory.Group) bool {
	moved, ok := o.movedTeam(group.Origin())
	if ok {
		group.Team, group.HasAdoptedTeam, group.HasCededTeam = moved.Team, !group.IsFromSignIn(), moved.IsGone
	}
	return ok
}

// MoveTeam gives a SCIM group the automatic team of a group from sign-ins, in place of its own. It records nothing for the feed,
// so it must follow PutAccess or PutAccessForAffected in the same command.
func (o *Organization) MoveTeam(from, to *directory.Group) {
	unused := directory.AutomaticTeamID(o.record.ID, "after "+directory.ResourceID(from.Team))
	movedTeams.Put(o, &directory.MovedTeam{Origin: from.Origin(), Team: unused, IsGone: true})
	movedTeams.Put(o, &directory.MovedTeam{Origin: to.Origin(), Team: from.Team})
	for _, old := range []*directory.Group{from, to} {
		next := *old
		o.assignTeam(&next)
		tree.Delete(&o.access.groups, teamRow{team: old.Team})
		tree.Set(&o.access.groups, teamRow{next.Team, next.Number})
		o.setGroup(old, &next)
	}
	if to.Former == "" {
		return
	}
	for _, former := range slices.Collect(o.FormerGroups()) {
		if former.Group.Origin() == to.Former {
			o.putFormerGroup(new(*former))
		}
	}
}
