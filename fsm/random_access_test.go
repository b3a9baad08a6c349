package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// accessCommand returns a random command that changes roles, teams, grants or group mappings.
func (w *generator) accessCommand(org directory.OrganizationID) command.Payload {
	switch n := w.IntN(40); {
	case n < 4:
		p := &command.PutRole{ID: w.role(), RoleFields: directory.RoleFields{Name: w.name("Role ", 3)}}
		if role, ok := w.view.Role(p.ID); ok {
			p.ExpectVersion = w.expectedVersion(role.Version)
		}
		return p
	case n < 5:
		return &command.DeleteRole{ID: w.role()}
	case n < 11:
		return w.putTeam(org)
	case n < 13:
		return &command.DeleteTeam{ID: w.team(org)}
	case n < 18:
		return w.invite(org)
	case n < 32:
		p := new(command.ChangeGrants)
		for range max(0, w.IntN(4)-1) {
			p.Drop = append(p.Drop, w.grant(org))
		}
		for range 1 + w.IntN(2) {
			p.Put = append(p.Put, w.grant(org))
		}
		return p
	case n < 37:
		return w.putAccess(org)
	default:
		return w.restoreLoss(org)
	}
}

// restoreLoss returns a command that restores part of a recent loss, or that ends such a restoration.
func (w *generator) restoreLoss(org directory.OrganizationID) command.Payload {
	p := new(command.RestoreLoss)
	o, ok := w.view.Organization(org)
	if !ok {
		return p
	}
	for loss := range o.Losses() {
		if p.Loss = loss.Seq; w.IntN(2) == 0 {
			break
		}
	}
	for user := range o.AllUsers() {
		if len(p.Users) < directory.MaxLossBatch && w.IntN(4) > 0 {
			p.Users = append(p.Users, user.ID)
		}
	}
	switch w.IntN(4) {
	case 0:
		return &command.EndRestored{Loss: p.Loss, Users: p.Users}
	case 1:
		p.Part.Until = w.now - directory.Time(w.IntN(60_000_000))
	case 2:
		for group := range o.AllGroups() {
			p.Part.Groups = append(p.Part.Groups, group.Number)
			break
		}
	}
	return p
}

// invite returns a command that creates or resends an invitation, which may expire before it is accepted.
func (w *generator) invite(org directory.OrganizationID) command.Payload {
	if o, ok := w.view.Organization(org); ok && w.IntN(3) == 0 {
		for user := range o.Users(directory.SourceInvited, 0) {
			if _, open := o.Invitation(user.ID); open {
				return &command.SendInvitation{ID: user.ID, Expires: w.now + directory.Time(w.IntN(60_000_000))}
			}
		}
	}
	p := &command.CreateUser{ID: w.resource(), Source: directory.SourceInvited, UserFields: w.userFields()}
	p.Confirmed = w.IntN(2) == 0
	if grant := w.grant(org); w.IntN(2) == 0 {
		grant.Override = false
		p.Grants = append(p.Grants, grant)
	}
	if w.IntN(3) > 0 {
		p.Expires = w.now + directory.Time(w.IntN(60_000_000))
	}
	return p
}

// role returns the ID of a custom role, or sometimes the built-in administrator role.
func (w *generator) role() directory.RoleID {
	if w.IntN(4) == 0 {
		return directory.RoleAdministrator
	}
	return directory.RoleID(w.name("role", 3))
}

// team returns the ID of a stored team or of a group's automatic team, or sometimes an unknown ID.
func (w *generator) team(org directory.OrganizationID) directory.TeamID {
	ids := []directory.TeamID{directory.TeamID(w.name("team", 4))}
	if o, ok := w.view.Organization(org); ok {
		for team := range o.StoredTeamsFromName("") {
			ids = append(ids, team.ID)
		}
		for group := range o.AllGroups() {
			ids = append(ids, directory.AutomaticTeam(org, group.Origin()))
		}
	}
	return ids[w.IntN(len(ids))]
}

func (w *generator) putTeam(org directory.OrganizationID) *command.PutTeam {
	p := &command.PutTeam{ID: directory.TeamID(w.name("team", 4)), TeamFields: directory.TeamFields{Name: w.name("Group", 8)}}
	if o, ok := w.view.Organization(org); ok && w.IntN(2) == 0 {
		p.ID = w.team(org)
		if team, ok := o.StoredTeam(p.ID); ok {
			p.ExpectVersion = w.expectedVersion(team.Version)
		}
	}
	p.NameKey = directory.Fold(p.Name)
	return p
}

// grant returns a grant that is usually valid. It favors a few users, so that their grants get replaced and overridden.
func (w *generator) grant(org directory.OrganizationID) command.Grant {
	g := command.Grant{User: w.resource(), Role: w.role()}
	if o, ok := w.view.Organization(org); ok && w.IntN(20) > 0 {
		for user := range o.AllUsers() {
			if g.User = user.ID; w.IntN(4) == 0 {
				break
			}
		}
	}
	if w.IntN(4) > 0 {
		g.Team, g.Role, g.Override = w.team(org), directory.RoleMember, w.IntN(2) == 0
		if w.IntN(2) == 0 {
			g.Role = directory.RoleAdministrator
		}
	}
	if w.IntN(3) == 0 {
		g.Expires = w.now + directory.Time(w.IntN(60_000_000)) - 1_000_000
	}
	return g
}

func (w *generator) putAccess(org directory.OrganizationID) *command.PutAccess {
	p := new(command.PutAccess)
	o, ok := w.view.Organization(org)
	if !ok {
		return p
	}
	current := o.Rules().Settings()
	groups := slices.Collect(o.AllGroups())
	p.ExpectVersion, p.Settings = current.Version, *current
	s := &p.Settings
	s.Waiting, s.OwnerByGroup = w.IntN(8) == 0, true
	if w.IntN(3) == 0 {
		s.Mode = directory.AccessMode(w.IntN(2))
	}
	if w.IntN(3) == 0 {
		s.Auto.Filter = [][]string{nil, {"group1", "group2"}, {"group*"}, {"*3", "group4"}}[w.IntN(4)]
	}
	if w.IntN(3) == 0 {
		s.Auto.Roles, s.Manual.Teams = nil, nil
	}
	if len(groups) > 0 {
		origin := groups[w.IntN(len(groups))].Origin()
		s.Auto.Roles = append(slices.Clip(s.Auto.Roles), directory.GroupRole{Group: origin, Role: w.role()})
		s.Manual.Teams = append(slices.Clip(s.Manual.Teams), directory.GroupTeam{
			Group: origin, Team: w.team(org), Role: directory.RoleMember,
		})
	}
	if w.IntN(10) == 0 {
		p.Convert = w.resources(org)
	}
	return p
}
