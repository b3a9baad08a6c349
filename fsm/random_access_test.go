package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// randomAccessCommand returns a random command that changes roles, teams, grants or group mappings.
func (gen *generator) randomAccessCommand(org directory.OrganizationID) command.Payload {
	switch n := gen.IntN(40); {
	case n < 4:
		p := &command.PutRole{ID: gen.randomRoleID(), RoleFields: directory.RoleFields{Name: gen.randomName("Role ", 3)}}
		if role, ok := gen.view.Role(p.ID); ok {
			p.ExpectVersion = gen.randomExpectedVersion(role.Version)
		}
		return p
	case n < 5:
		return &command.DeleteRole{ID: gen.randomRoleID()}
	case n < 11:
		return gen.randomPutTeamCommand(org)
	case n < 13:
		return &command.DeleteTeam{ID: gen.randomTeamID(org)}
	case n < 18:
		return gen.randomInvitationCommand(org)
	case n < 32:
		g := new(command.ChangeGrants)
		for range max(0, gen.IntN(4)-1) {
			g.Drop = append(g.Drop, gen.randomGrant(org))
		}
		for range 1 + gen.IntN(2) {
			g.Put = append(g.Put, gen.randomGrant(org))
		}
		return g
	case n < 37:
		return gen.randomPutAccessCommand(org)
	default:
		return gen.randomRestoreLossCommand(org)
	}
}

// randomRestoreLossCommand returns a command that either restores recently lost access or undoes an earlier restoration.
func (gen *generator) randomRestoreLossCommand(org directory.OrganizationID) command.Payload {
	r := new(command.RestoreLoss)
	o, ok := gen.view.Organization(org)
	if !ok {
		return r
	}
	for loss := range o.Losses() {
		if r.Loss = loss.Seq; gen.IntN(2) == 0 {
			break
		}
	}
	for user := range o.AllUsers() {
		if len(r.Users) < directory.MaxLossBatch && gen.IntN(4) > 0 {
			r.Users = append(r.Users, user.ID)
		}
	}
	switch gen.IntN(4) {
	case 0:
		return &command.EndRestored{Loss: r.Loss, Users: r.Users}
	case 1:
		r.Selector.Until = gen.now - directory.Time(gen.IntN(60_000_000))
	case 2:
		for group := range o.AllGroups() {
			r.Selector.Groups = append(r.Selector.Groups, group.Number)
			break
		}
	}
	return r
}

// randomInvitationCommand returns a command that creates or resends an invitation, which may expire before it is accepted.
func (gen *generator) randomInvitationCommand(org directory.OrganizationID) command.Payload {
	if o, ok := gen.view.Organization(org); ok && gen.IntN(3) == 0 {
		for user := range o.UsersBySource(directory.SourceInvited, 0) {
			if _, open := o.Invitation(user.ID); open {
				return &command.SendInvitation{ID: user.ID, Expires: gen.now + directory.Time(gen.IntN(60_000_000))}
			}
		}
	}
	c := &command.CreateUser{ID: gen.randomResourceID(), Source: directory.SourceInvited, UserFields: gen.randomUserFields()}
	c.Confirmed = gen.IntN(2) == 0
	if grant := gen.randomGrant(org); gen.IntN(2) == 0 {
		grant.Override = false
		c.Grants = append(c.Grants, grant)
	}
	if gen.IntN(3) > 0 {
		c.Expires = gen.now + directory.Time(gen.IntN(60_000_000))
	}
	return c
}

// randomRoleID returns the ID of a custom role, or sometimes the built-in administrator role.
func (gen *generator) randomRoleID() directory.RoleID {
	if gen.IntN(4) == 0 {
		return directory.RoleAdministrator
	}
	return directory.RoleID(gen.randomName("role", 3))
}

// randomTeamID usually returns the ID of an existing team, whether manual or automatic. Sometimes it returns an unknown
// ID.
func (gen *generator) randomTeamID(org directory.OrganizationID) directory.TeamID {
	ids := []directory.TeamID{directory.TeamID(gen.randomName("team", 4))}
	if o, ok := gen.view.Organization(org); ok {
		for team := range o.StoredTeamsStartingAt("") {
			ids = append(ids, team.ID)
		}
		for group := range o.AllGroups() {
			ids = append(ids, directory.AutomaticTeamID(org, group.Origin()))
		}
	}
	return ids[gen.IntN(len(ids))]
}

func (gen *generator) randomPutTeamCommand(org directory.OrganizationID) *command.PutTeam {
	p := &command.PutTeam{
		ID: directory.TeamID(gen.randomName("team", 4)), TeamFields: directory.TeamFields{Name: gen.randomName("Group", 8)},
	}
	if o, ok := gen.view.Organization(org); ok && gen.IntN(2) == 0 {
		p.ID = gen.randomTeamID(org)
		if team, ok := o.StoredTeam(p.ID); ok {
			p.ExpectVersion = gen.randomExpectedVersion(team.Version)
		}
	}
	p.NameKey = directory.Fold(p.Name)
	return p
}

// randomGrant returns a grant that is usually valid. It picks the same few users most of the time, so that their grants get
// replaced and overridden.
func (gen *generator) randomGrant(org directory.OrganizationID) command.Grant {
	g := command.Grant{User: gen.randomResourceID(), Role: gen.randomRoleID()}
	if o, ok := gen.view.Organization(org); ok && gen.IntN(20) > 0 {
		for user := range o.AllUsers() {
			if g.User = user.ID; gen.IntN(4) == 0 {
				break
			}
		}
	}
	if gen.IntN(4) > 0 {
		g.Team, g.Role, g.Override = gen.randomTeamID(org), directory.RoleMember, gen.IntN(2) == 0
		if gen.IntN(2) == 0 {
			g.Role = directory.RoleAdministrator
		}
	}
	if gen.IntN(3) == 0 {
		g.Expires = gen.now + directory.Time(gen.IntN(60_000_000)) - 1_000_000
	}
	return g
}

func (gen *generator) randomPutAccessCommand(org directory.OrganizationID) *command.PutAccess {
	p := new(command.PutAccess)
	o, ok := gen.view.Organization(org)
	if !ok {
		return p
	}
	current := o.Rules().Settings()
	groups := slices.Collect(o.AllGroups())
	p.ExpectVersion, p.Settings = current.Version, *current
	s := &p.Settings
	s.Waiting, s.OwnerByGroup = gen.IntN(8) == 0, true
	if gen.IntN(3) == 0 {
		s.Mode = directory.AccessMode(gen.IntN(2))
	}
	if gen.IntN(3) == 0 {
		s.Auto.Filter = [][]string{nil, {"group1", "group2"}, {"group*"}, {"*3", "group4"}}[gen.IntN(4)]
	}
	if gen.IntN(3) == 0 {
		s.Auto.Roles, s.Manual.Teams = nil, nil
	}
	if len(groups) > 0 {
		origin := groups[gen.IntN(len(groups))].Origin()
		s.Auto.Roles = append(slices.Clip(s.Auto.Roles), directory.GroupRole{Group: origin, Role: gen.randomRoleID()})
		s.Manual.Teams = append(slices.Clip(s.Manual.Teams), directory.GroupTeam{
			Group: origin, Team: gen.randomTeamID(org), Role: directory.RoleMember,
		})
	}
	if gen.IntN(10) == 0 {
		p.Convert = gen.randomResourceIDs(org)
	}
	if gen.view.Level() >= levels.V0_41 && s.Mode != current.Mode {
		p.KeepTeams = s.Mode == directory.AccessManual && gen.IntN(2) == 0
	}
	return p
}
