package importer

import (
	"strings"

	"domicile/admin/access"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// team is the team and group that a row of the request maps to. Both are empty if the row was refused.
type team struct {
	id    directory.TeamID
	group directory.ResourceID // empty: not a group of the identity provider
}

func (p *Part) team(in *api.ImportTeam, row *api.ImportOutcome) (team, error) {
	var fields command.GroupFields
	if len(in.Resource) > 0 {
		var leftOut []string
		var err error
		if fields, leftOut, err = p.Resources.ReadGroup(p.now(), in.Resource); err != nil {
			return team{}, err
		}
		noteLeftOut(row, leftOut)
	}
	find := p.teamByHand
	if in.SCIMID != "" {
		find = p.group
	}
	found, err := find(in, &fields, row)
	switch {
	case err != nil:
	case p.now().Has(directory.OfTeam, string(found.id)):
		row.ID = string(found.id)
		if twins := p.noteTwins(found.id, row); !twins || found.group == "" { // the other one may have the reference id
			err = p.refer(directory.OfTeam, row.ID, in.ReferenceID)
		}
	case in.ReferenceID != "":
		note(row, "without its reference id: by the organization's rules the group makes no team")
	}
	if err != nil {
		return team{}, err
	}
	return found, nil
}

// noteTwins reports a group's team that has the same name as a manually created team. The provider cannot remove members from that one.
func (p *Part) noteTwins(id directory.TeamID, row *api.ImportOutcome) bool {
	own, _ := access.Find(p.now(), id)
	if !own.Twin {
		return false
	}
	var byHand directory.TeamID
	byGroup := false
	for other := range access.Teams(p.now(), own.Key) {
		if other.Key != own.Key {
			break
		}
		if byGroup = byGroup || other.Group != nil; other.Group == nil {
			byHand = other.ID
		}
	}
	twins := byGroup && byHand != ""
	if twins {
		note(row, "two teams have this name, and whom the identity provider removes from its group stays in the other one: "+
			"run domicile team delete %s %s, then import your table and the SCIM lists in one run", p.now().Record().Slug, byHand)
	}
	return twins
}

// present returns an existing team. If it comes from a group, provisioned people join through that group: a manual assignment would
// outlast their removal.
func present(t access.Team) team {
	if t.Group != nil && t.Group.Source == directory.SourceSCIM {
		return team{id: t.ID, group: t.Group.ID}
	}
	return team{id: t.ID}
}

// teamByHand finds a team by its reference id or name, or makes it.
func (p *Part) teamByHand(in *api.ImportTeam, fields *command.GroupFields, row *api.ImportOutcome) (team, error) {
	o := p.now()
	if id, known := o.ByReferenceID(directory.OfTeam, in.ReferenceID); known {
		own, there := access.Find(o, directory.TeamID(id))
		if !there {
			return team{}, refuse("the team was deleted here")
		}
		for other := range access.Teams(o, fields.DisplayNameKey) {
			if other.Key == fields.DisplayNameKey && other.Key != own.Key {
				return team{}, refuse("the id is that of team %q, and the name is another team's", own.Name)
			}
			break
		}
		return present(own), nil
	}
	if fields.DisplayName == "" {
		return team{}, refuse("the team has no name, and none with its id is here")
	}
	for other := range access.Teams(o, fields.DisplayNameKey) {
		if other.Key != fields.DisplayNameKey {
			break
		}
		if other.Twin {
			return team{}, refuse("several teams here have this name")
		}
		return present(other), nil
	}
	if err := directory.ValidateText("name", fields.DisplayName); err != nil {
		return team{}, err
	}
	made := team{id: directory.TeamID(strings.ReplaceAll(p.NewID(), "-", ""))}
	row.Outcome = api.ImportCreated
	return made, p.must(&command.PutTeam{ID: made.id, TeamFields: directory.TeamFields{Name: fields.DisplayName}, NameKey: fields.DisplayNameKey})
}

// group finds a group of the identity provider's by its SCIM id or name, or makes it.
func (p *Part) group(in *api.ImportTeam, fields *command.GroupFields, row *api.ImportOutcome) (team, error) {
	o := p.now()
	id, known := o.BySCIMID(true, in.SCIMID)
	for other := range o.GroupsByName(fields.DisplayNameKey) {
		if !known && !other.ToldApart(fields.ExternalID) {
			id, known = other.ID, true
		}
	}
	if !known {
		if fields.DisplayName == "" {
			return team{}, refuse("the group has no name, and none with its SCIM id is here")
		}
		id, row.Outcome = directory.ResourceID(p.NewID()), api.ImportCreated
		if err := p.must(&command.CreateGroup{ID: id, Source: directory.SourceSCIM, GroupFields: *fields}); err != nil {
			return team{}, err
		}
	}
	group, _ := p.now().Group(id)
	return team{id: group.Team, group: id}, p.identify(id, in.SCIMID)
}

// placed finds the team of a membership.
func (p *Part) placed(place api.ImportPlace, row *api.ImportOutcome) (team, bool) {
	if place.Team < 0 || place.Team >= len(p.teams) || p.teams[place.Team] == (team{}) {
		note(row, "without a membership: its team did not come")
		return team{}, false
	}
	return p.teams[place.Team], true
}

// nest makes a group a member of others.
func (p *Part) nest(member team, places []api.ImportPlace, row *api.ImportOutcome) {
	for _, place := range places {
		if in, ok := p.placed(place, row); ok && in.group != "" && member.group != "" {
			p.addMember(in.group, member.group, row)
		}
	}
}

func (p *Part) addMember(group, member directory.ResourceID, row *api.ImportOutcome) {
	o := p.now()
	in, _ := o.Number(group)
	number, _ := o.Number(member)
	switch {
	case o.IsMember(in, number):
	case p.begun:
		note(row, "without a membership: the identity provider calls here already, and decides who is in its groups")
	default:
		p.may(&command.UpdateGroup{ID: group, Mode: command.MembersDelta, Add: []directory.ResourceID{member}}, row, "a membership")
	}
}
