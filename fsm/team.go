package fsm

import (
	"cmp"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

var teamRule = putRule{
	limit: directory.MaxTeams, missing: "team %q not found", exists: "team %s already exists",
	tooMany: "an organization can have at most %d teams; delete one first",
}

func putTeam(tx *txn, o *state.Organization, p *command.PutTeam) (command.Result, *directory.Error) {
	next := &directory.Team{
		ID: p.ID, TeamFields: p.TeamFields, NameKey: p.NameKey, Created: tx.now, Modified: tx.now, Version: tx.seq,
	}
	if refusal := asRefusal(next.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	if group, fromGroup := teamSourceGroup(o, p.ID); fromGroup && !tx.canNameTeamOf(group) {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "name",
			"the team is named after the identity provider's group %q; rename the group instead", group.DisplayName)
	}
	old, exists := o.StoredTeam(p.ID)
	if !exists && p.ID == "" {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "team %q not found", p.ID)
	}
	base := cmp.Or(old, next)
	if refusal := teamRule.check(string(p.ID), p.ExpectVersion, exists, base.Version, o.StoredTeamCount()); refusal != nil {
		return command.Result{}, refusal
	}
	next.Created = base.Created
	next.IsNamed = p.IsNamed || base.IsNamed
	takesGroupName := false
	if group, ok := o.GroupByAutoTeamID(p.ID); ok && tx.canNameTeamOf(group) {
		takesGroupName = next.Name == group.DisplayName
		next.IsNamed = !takesGroupName
	}
	if refusal := checkTeamNameAvailable(o, next); refusal != nil && !p.ShareName && !takesGroupName {
		return command.Result{}, refusal
	}
	oldName := o.TeamName(p.ID)
	o.PutTeam(next)
	if takesGroupName {
		o.DeleteTeamIfUnused(p.ID)
	}
	tx.audit("team.changed", string(p.ID), "", auditDiff(tx, &oldName, &next.Name, func(name *string) []auditValue {
		return []auditValue{stringValue("name", *name)}
	})...)
	return tx.resultForChange(next.Created), nil
}

// canNameTeamOf reports whether a group's team may have a name of its own.
func (tx *txn) canNameTeamOf(group *directory.Group) bool {
	return group.HasNameableTeam() && tx.state.Level() >= levels.V0_43
}

// checkTeamNameAvailable rejects a name that another team already uses. Duplicates are still possible, because teams
// derived from groups get their names from the identity provider, and those names are not checked.
func checkTeamNameAvailable(o *state.Organization, team *directory.Team) *directory.Error {
	for other := range o.StoredTeamsByName(team.NameKey) {
		if _, fromGroup := teamSourceGroup(o, other.ID); (!fromGroup || other.IsNamed) && other.ID != team.ID {
			return directory.Errorf(directory.KindConflict, "name", "another team (%s) already has the name %q",
				other.ID, team.Name)
		}
	}
	for group := range o.GroupsByName(team.NameKey) {
		_, isNamed := directory.NamedTeamOf(o, group)
		if id, ok := o.Rules().AutoTeamOf(group); ok && !isNamed && id != team.ID {
			return directory.Errorf(directory.KindConflict, "name", "a team named %q has already been created from a group",
				team.Name)
		}
	}
	return nil
}

func deleteTeam(tx *txn, o *state.Organization, d *command.DeleteTeam) (command.Result, *directory.Error) {
	if group, fromGroup := teamSourceGroup(o, d.ID); fromGroup {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "",
			"this team was created from the identity provider's group %q. To remove the team, delete the group or exclude the group in the group filter", group.DisplayName)
	}
	team, ok := o.StoredTeam(d.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "team %q not found", d.ID)
	}
	if o.Rules().Settings().MapsToTeam(d.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "",
			"this team is still used by the group mappings for manual mode; remove the team from those mappings first")
	}
	tx.audit("team.deleted", string(d.ID), team.Name)
	tx.settleGrants(o, slices.Collect(o.TeamGrants(d.ID))) // The loss that the deletion itself causes stays open.
	tx.state.DeleteTeam(o, team)
	return tx.resultForChange(team.Created), nil
}

// teamSourceGroup returns the group that a team is currently derived from, if any.
func teamSourceGroup(o *state.Organization, id directory.TeamID) (*directory.Group, bool) {
	group, ok := o.GroupByAutoTeamID(id)
	if !ok {
		return nil, false
	}
	return group, o.Rules().HasAutoTeam(group)
}

// ensureTeamStored stores a record for a team that is derived from a group. Such a team needs no record until a member
// is added manually or a manual mapping refers to it.
func (tx *txn) ensureTeamStored(o *state.Organization, id directory.TeamID) {
	if _, stored := o.StoredTeam(id); stored {
		return
	}
	if group, ok := teamSourceGroup(o, id); ok {
		o.PutTeam(&directory.Team{
			ID:         id,
			TeamFields: directory.TeamFields{Name: group.DisplayName},
			NameKey:    group.DisplayNameKey,
			Created:    tx.now,
			Modified:   tx.now,
			Version:    tx.seq,
		})
	}
}

// syncTeamName copies a group's current name to the team's stored record, so that the team keeps the name if the group
// is deleted.
func (tx *txn) syncTeamName(o *state.Organization, group *directory.Group) {
	if o.StoredTeamCount() == 0 || !o.Rules().HasAutoTeam(group) {
		return
	}
	team, ok := o.StoredTeam(group.Team)
	if !ok || team.IsNamed || team.Name == group.DisplayName {
		return
	}
	next := *team
	next.Name = group.DisplayName
	next.NameKey = group.DisplayNameKey
	next.Modified = tx.now
	next.Version = tx.seq
	o.PutTeam(&next)
}
