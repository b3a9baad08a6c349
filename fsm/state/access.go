package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// teams holds the stored teams. See directory.Team for which those are.
var (
	teams = declareTable(table[*directory.Team]{
		frame: frameTeam, fields: record.Team,
		order:   func(a, b *directory.Team) bool { return a.ID < b.ID },
		indexes: []*index[*directory.Team]{teamsByName},
		version: func(t *directory.Team) uint64 { return t.Version },

		nothingToErase: "The table contains only team names.",
		lifeCycle:      lifeCycle{moved, copied, restored, deleted},
	})
	teamsByName = &index[*directory.Team]{less: func(a, b *directory.Team) bool {
		return a.NameKey < b.NameKey || a.NameKey == b.NameKey && a.ID < b.ID
	}}
)

// accessState holds the group mappings of an organization.
type accessState struct {
	rules   *directory.Rules            // built from the current settings; never nil
	history []*directory.AccessSettings // earlier settings that can be restored, oldest first
	groups  tree.Of[teamRow]            // provisioned groups, indexed by the ID of their automatic team
}

type teamRow struct {
	team  directory.TeamID
	group directory.Number
}

func newAccessState(level uint64) accessState {
	rules := directory.NewRules(new(directory.AccessSettings))
	if level < levels.V0_5 {
		rules = rules.WithConvertedUsers()
	}
	return accessState{rules: rules, groups: tree.New(func(a, b teamRow) bool { return a.team < b.team })}
}

// Rules returns the organization's access settings in the form that directory.Derive needs.
func (o *Organization) Rules() *directory.Rules { return o.access.rules }

// AccessHistory returns the earlier access settings that can be restored, oldest first.
func (o *Organization) AccessHistory() []*directory.AccessSettings { return o.access.history }

// DeriveAccess returns the teams and roles that a user has at the given time.
func (o *Organization) DeriveAccess(user *directory.User, now directory.Time) directory.Access {
	return directory.Derive(o.access.rules, o, user, now)
}

// IsLockedOut reports whether a user cannot sign in because the organization is suspended. Owners can still sign in to
// the console, unless their roles are unchecked. The root user always can, because a restore does not bring back that address.
func (o *Organization) IsLockedOut(user *directory.User, now directory.Time) bool {
	if o.record.RolesUnchecked {
		return user.Source != directory.SourceRoot
	}
	return o.record.Suspended && o.DeriveAccess(user, now).Role != directory.RoleOwner
}

// StoredTeam returns the stored team with the given ID. See directory.Team for which teams are stored.
func (o *Organization) StoredTeam(id directory.TeamID) (*directory.Team, bool) {
	if teams.Count(o) == 0 { // fast path, because this runs for each of a user's groups from sign-ins
		return nil, false
	}
	return teams.get(o, &directory.Team{ID: id})
}

// StoredTeamsByName iterates over the stored teams with the given case-folded name.
func (o *Organization) StoredTeamsByName(key string) iter.Seq[*directory.Team] {
	return tree.TakeWhile(tree.From(teams.indexTree(o, teamsByName), &directory.Team{NameKey: key}),
		func(t *directory.Team) bool { return t.NameKey == key })
}

// StoredTeamsStartingAt iterates over the stored teams in name order, starting at the given case-folded name.
func (o *Organization) StoredTeamsStartingAt(key string) iter.Seq[*directory.Team] {
	return tree.From(teams.indexTree(o, teamsByName), &directory.Team{NameKey: key})
}

// StoredTeamCount returns the number of stored teams.
func (o *Organization) StoredTeamCount() int { return teams.Count(o) }

// GroupByAutoTeamID returns the group whose automatic team has the given ID, even if automatic teams are turned off. It
// may return a deleted group if an owner has restored that group's memberships.
func (o *Organization) GroupByAutoTeamID(id directory.TeamID) (*directory.Group, bool) {
	row, ok := o.access.groups.Get(teamRow{team: id})
	if !ok {
		return nil, false
	}
	return o.ResolveGroup(row.group)
}

// GroupByOrigin returns the group with the given origin ID. Group mappings refer to groups by this ID (see
// directory.Group.Origin).
func (o *Organization) GroupByOrigin(origin directory.ResourceID) (*directory.Group, bool) {
	if moved, ok := o.movedTeam(origin); ok {
		return o.GroupByAutoTeamID(moved.Team)
	}
	return o.GroupByAutoTeamID(directory.AutomaticTeamID(o.record.ID, origin))
}

// PutAccess activates new access settings and adds the previous settings to the history.
func (o *Organization) PutAccess(settings *directory.AccessSettings) {
	o.saveAllUsersAndTeamsForFeed()
	o.activateAccess(directory.NewRules(settings))
}

// PutAccessForAffected is like PutAccess, but derives access only for the users whom the settings can affect. The caller may then
// make the given moves, which must be valid.
func (o *Organization) PutAccessForAffected(settings *directory.AccessSettings, moves []directory.TeamMove) {
	next := directory.NewRules(settings)
	o.saveAffectedForFeed(next, moves)
	o.changes.MappingsChanged = true
	o.activateAccess(next)
}

func (o *Organization) activateAccess(rules *directory.Rules) {
	history := o.access.history[max(0, len(o.access.history)+1-directory.MaxAccessVersions):]
	o.access.history = append(slices.Clone(history), o.access.rules.Settings())
	o.access.rules = rules
}

// ResetAccess is like PutAccess but also clears the history.
func (o *Organization) ResetAccess(settings *directory.AccessSettings) {
	o.PutAccess(settings)
	o.access.history = nil
}

// UpgradeAccess switches the organization to the access rules of v0.5, under which groups grant access
// only to users who are still managed by the identity provider. See directory.Rules.WithConvertedUsers.
func (o *Organization) UpgradeAccess() {
	o.access.rules = directory.NewRules(o.access.rules.Settings())
}

// PutTeam adds or replaces a stored team.
func (o *Organization) PutTeam(team *directory.Team) {
	o.saveTeamForFeed(team.ID)
	teams.Put(o, team)
}

// DeleteTeam removes a stored team and all of the team's grants.
func (s *State) DeleteTeam(o *Organization, team *directory.Team) {
	for _, grant := range slices.Collect(o.TeamGrants(team.ID)) {
		s.dropGrant(o, grant)
	}
	o.removeTeam(team)
}

func (o *Organization) removeTeam(team *directory.Team) {
	o.saveTeamForFeed(team.ID)
	teams.Delete(o, team)
}

// findDispensableTeam returns the stored record of a group's team, and the group, if only grants can still need the record: the
// team has no name of its own, and no mapping of Manual mode refers to it.
func (o *Organization) findDispensableTeam(id directory.TeamID) (*directory.Team, *directory.Group, bool) {
	team, isStored := o.StoredTeam(id)
	group, hasGroup := o.GroupByAutoTeamID(id)
	if !isStored || !hasGroup {
		return nil, nil, false
	}
	return team, group, !team.IsNamed && !o.access.rules.Settings().MapsToTeam(id)
}

// DeleteTeamIfUnused deletes the dispensable record of a group's automatic team, unless the team has manually added members.
// Role overrides are kept, because they still apply to the group's members.
func (o *Organization) DeleteTeamIfUnused(id directory.TeamID) {
	team, group, ok := o.findDispensableTeam(id)
	if !ok || !o.access.rules.HasAutoTeam(group) {
		return
	}
	for grant := range o.TeamGrants(id) {
		if !grant.Override {
			return
		}
	}
	o.removeTeam(team)
}

// HasRole reports whether id is a built-in role or a role that the operator added.
func (t *tables) HasRole(id directory.RoleID) bool {
	_, ok := t.Role(id)
	return ok || id.Rank() > 0
}

func (c *checker) checkAccess(v *View, o *Organization) {
	c.checkGrants(v, o)
	c.checkSignInGroups(o)
	settings := o.access.rules.Settings()
	for _, mapping := range slices.Concat(settings.Auto.Roles, settings.Manual.Roles) {
		c.assert(v.HasRole(mapping.Role), "group %s is mapped to role %q, which does not exist", mapping.Group, mapping.Role)
	}
	for _, mapping := range settings.Manual.Teams {
		_, stored := o.StoredTeam(mapping.Team)
		c.assert(stored, "group %s is mapped to team %s, which is not in the teams table", mapping.Group, mapping.Team)
	}
	for _, old := range o.access.history {
		c.assert(old.Version < settings.Version,
			"the access settings history contains version %d, which is not older than the current version %d", old.Version,
			settings.Version)
	}
	c.assert(settings.Version <= v.seq && len(o.access.history) <= directory.MaxAccessVersions,
		"the access settings' version is ahead of the ledger's seq, or their history is too long")
	groups := 0
	for group := range o.AllGroups() {
		if group.IsFromProvider() {
			groups++
			found, ok := o.GroupByOrigin(group.Origin())
			c.assert(ok && found == group, "group %s cannot be looked up by its team ID", group.ID)
		}
	}
	c.assertCount("groups by team", o.access.groups.Len(), groups+formerGroups.indexTree(o, formerByName).Len())
}
