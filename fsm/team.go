package fsm

import (
	"cmp"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

var teamRule = putRule{
	most: directory.MaxTeams, missing: "there is no team %q", exists: "team %s exists",
	tooMany: "an organization has at most %d teams; delete one first",
}

func putTeam(tx *applying, o *state.Organization, p *command.PutTeam) (command.Result, *directory.Error) {
	next := &directory.Team{ID: p.ID, TeamFields: p.TeamFields, NameKey: p.NameKey, Created: tx.now, Modified: tx.now, Version: tx.seq}
	if refusal := asRefusal(next.Validate()); refusal != nil {
		return command.Result{}, refusal
	}
	if group, made := madeByGroup(o, p.ID); made {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "name",
			"the team has its name from group %q of the identity provider: rename that", group.DisplayName)
	}
	old, had := o.KeptTeam(p.ID)
	if !had && p.ID == "" {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no team %q", p.ID)
	}
	was := cmp.Or(old, next)
	if refusal := teamRule.check(string(p.ID), p.ExpectVersion, had, was.Version, o.KeptTeamCount()); refusal != nil {
		return command.Result{}, refusal
	}
	next.Created = was.Created
	if refusal := teamNameFree(o, next); refusal != nil && !p.ShareName {
		return command.Result{}, refusal
	}
	named := o.TeamName(p.ID)
	o.PutTeam(next)
	tx.tell("team.changed", string(p.ID), "", between(tx, &named, &next.Name, func(name *string) []value { return []value{text("name", *name)} })...)
	return tx.changed(next.Created), nil
}

// teamNameFree refuses a name that another team has. Teams that groups make come as the identity provider names them: theirs may be the
// name of another one, which lists show.
func teamNameFree(o *state.Organization, team *directory.Team) *directory.Error {
	for other := range o.KeptTeamsNamed(team.NameKey) {
		if _, made := madeByGroup(o, other.ID); !made && other.ID != team.ID {
			return directory.Errorf(directory.KindConflict, "name", "team %s has the name %q already", other.ID, team.Name)
		}
	}
	for group := range o.GroupsByName(team.NameKey) {
		if id, makes := o.Rules().TeamOf(group); makes && id != team.ID {
			return directory.Errorf(directory.KindConflict, "name", "the team of a group has the name %q already", team.Name)
		}
	}
	return nil
}

func deleteTeam(tx *applying, o *state.Organization, p *command.DeleteTeam) (command.Result, *directory.Error) {
	if group, made := madeByGroup(o, p.ID); made {
		return command.Result{}, directory.Errorf(directory.KindForbidden, "",
			"group %q of the identity provider makes this team: delete that, or let the filter leave it out", group.DisplayName)
	}
	team, ok := o.KeptTeam(p.ID)
	if !ok {
		return command.Result{}, directory.Errorf(directory.KindNotFound, "", "there is no team %q", p.ID)
	}
	if o.Rules().Settings().LeadTo(p.ID) {
		return command.Result{}, directory.Errorf(directory.KindConflict, "", "groups lead to this team in manual mode: change that first")
	}
	tx.tell("team.deleted", string(p.ID), team.Name)
	tx.state.DeleteTeam(o, team)
	return tx.changed(team.Created), nil
}

// madeByGroup finds the group that makes a team now.
func madeByGroup(o *state.Organization, id directory.TeamID) (*directory.Group, bool) {
	group, ok := o.GroupOfTeam(id)
	if !ok {
		return nil, false
	}
	return group, o.Rules().Makes(group)
}

// keepTeam keeps a team that only its group makes, because somebody is given a place in it by hand.
func (tx *applying) keepTeam(o *state.Organization, id directory.TeamID) {
	if _, kept := o.KeptTeam(id); kept {
		return
	}
	if group, made := madeByGroup(o, id); made {
		o.PutTeam(&directory.Team{
			ID: id, TeamFields: directory.TeamFields{Name: group.DisplayName}, NameKey: group.DisplayNameKey, Created: tx.now, Modified: tx.now, Version: tx.seq,
		})
	}
}

// followGroup gives what is kept of the team that a group makes the group's present name, so that it has it when the group is gone.
func (tx *applying) followGroup(o *state.Organization, group *directory.Group) {
	if o.KeptTeamCount() == 0 || !o.Rules().Makes(group) {
		return
	}
	team, ok := o.KeptTeam(group.Team)
	if !ok || team.Name == group.DisplayName {
		return
	}
	next := *team
	next.Name, next.NameKey, next.Modified, next.Version = group.DisplayName, group.DisplayNameKey, tx.now, tx.seq
	o.PutTeam(&next)
}
