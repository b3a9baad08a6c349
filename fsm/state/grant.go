package state

import (
	"iter"
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

var (
	grants = declareTable(table[*directory.Grant]{
		frame: frameGrant, fields: record.Grant,
		order:        lessGrant,
		indexes:      []*index[*directory.Grant]{grantsByTeam, overrides},
		expiry:       func(g *directory.Grant) directory.Time { return g.Expires },
		organization: func(g *directory.Grant) directory.OrganizationID { return g.Organization },
		lifeCycle:    lifeCycle{moved, copied, restored, deleted},
	})
	grantsByTeam = &index[*directory.Grant]{
		filter: func(g *directory.Grant) bool { return g.Team != "" },
		less:   func(a, b *directory.Grant) bool { return a.Team < b.Team || a.Team == b.Team && lessGrant(a, b) },
	}
	overrides = &index[*directory.Grant]{filter: func(g *directory.Grant) bool { return g.Override }, less: lessGrant}
)

func lessGrant(a, b *directory.Grant) bool { return directory.CompareGrants(a, b) < 0 }

// GrantsOf iterates over a user's manual grants.
func (o *Organization) GrantsOf(user directory.Number) iter.Seq[*directory.Grant] {
	if grants.Count(o) == 0 { // fast path, because this runs on every user write and most organizations have no grants
		return func(func(*directory.Grant) bool) {}
	}
	return tree.TakeWhile(grants.from(o, &directory.Grant{User: user}), func(g *directory.Grant) bool { return g.User == user })
}

// TeamGrants iterates over the manual grants in a team, ordered by user number.
func (o *Organization) TeamGrants(team directory.TeamID) iter.Seq[*directory.Grant] {
	return o.TeamGrantsAfter(team, 0)
}

// TeamGrantsAfter is like TeamGrants but starts at the first user whose number is greater than n.
func (o *Organization) TeamGrantsAfter(team directory.TeamID, n directory.Number) iter.Seq[*directory.Grant] {
	return tree.TakeWhile(tree.From(grants.indexTree(o, grantsByTeam), &directory.Grant{Team: team, User: n + 1}),
		func(g *directory.Grant) bool { return g.Team == team })
}

// AllGrants iterates over all manual grants, ordered by user number.
func (o *Organization) AllGrants() iter.Seq[*directory.Grant] { return grants.all(o) }

// GrantsAfter is like AllGrants but starts at the first user whose number is greater than n.
func (o *Organization) GrantsAfter(n directory.Number) iter.Seq[*directory.Grant] {
	return grants.from(o, &directory.Grant{User: n + 1})
}

// GrantCount returns the number of manual grants.
func (o *Organization) GrantCount() int { return grants.Count(o) }

// HasOverrides reports whether any user's role in a team is overridden.
func (o *Organization) HasOverrides() bool { return grants.indexTree(o, overrides).Len() > 0 }

// Grant returns the stored grant that directory.CompareGrants considers equal to key.
func (o *Organization) Grant(key *directory.Grant) (*directory.Grant, bool) {
	return grants.get(o, key)
}

// IsInTeam reports whether a user is in a team. A role override alone does not count as membership. Deactivated users
// are treated as active.
func (o *Organization) IsInTeam(user *directory.User, team directory.TeamID, now directory.Time) bool {
	active := *user
	active.Active = true
	return slices.ContainsFunc(o.DeriveAccess(&active, now).Teams, func(t directory.TeamAccess) bool { return t.ID == team })
}

// PutGrant adds a grant, replacing any existing grant with the same key.
func (s *State) PutGrant(o *Organization, grant *directory.Grant) {
	o.savePersonForFeed(grant.User)
	if old, ok := grants.get(o, grant); ok {
		s.dropGrant(o, old)
	}
	grant.Organization = o.record.ID
	grants.Put(o, grant)
	o.updateRestoredGrantCounts(grant.Loss, 1)
}

func (s *State) dropGrant(o *Organization, grant *directory.Grant) {
	o.savePersonForFeed(grant.User)
	if old, had := grants.Delete(o, grant); had {
		o.updateRestoredGrantCounts(old.Loss, -1)
		if o.changes != nil && (old.Override || old.Expires != 0) {
			o.changes.DroppedGrants = append(o.changes.DroppedGrants, old)
		}
	}
}

// DropGrant removes a grant. It also removes the team's stored record if that record is no longer needed. If the user
// is no longer in the team, the caller must call DropStaleOverrides.
func (s *State) DropGrant(o *Organization, grant *directory.Grant) {
	s.dropGrant(o, grant)
	if !grant.Override {
		o.DeleteTeamIfUnused(grant.Team)
	}
}

// EraseGrants removes all grants and restored memberships of a user who can no longer be restored.
func (s *State) EraseGrants(o *Organization, user directory.Number) {
	for _, grant := range slices.Collect(o.GrantsOf(user)) {
		s.DropGrant(o, grant)
	}
	o.RemoveMembershipsRestoredFrom(0, user)
}

// overridesOf returns a user's role overrides.
func (o *Organization) overridesOf(user directory.Number) []*directory.Grant {
	if !o.HasOverrides() {
		return nil
	}
	return slices.Collect(tree.TakeWhile(tree.From(grants.indexTree(o, overrides), &directory.Grant{User: user}),
		func(g *directory.Grant) bool { return g.User == user }))
}

// OutlastsMembership reports whether a grant is an override that stays while its user is out of the team. If a
// restriction ended with the membership, a group that is emptied and filled again would give the higher role back.
func (s *State) OutlastsMembership(grant *directory.Grant) bool {
	return grant.IsRestriction() && s.level >= levels.V0_44
}

// DropStaleOverrides removes a user's role overrides for teams that the user has left, unless they are held or outlast
// the membership.
func (s *State) DropStaleOverrides(o *Organization, number directory.Number) {
	for _, override := range o.overridesOf(number) {
		if s.OutlastsMembership(override) {
			continue
		}
		if user, ok := o.UserByNumber(number); ok && override.HeldFor == "" && !o.IsInTeam(user, override.Team, s.at) {
			s.dropGrant(o, override)
		}
	}
}

func (s *State) expireGrant(o *Organization, grant *directory.Grant) {
	s.DropGrant(o, grant)
	s.DropStaleOverrides(o, grant.User)
	if grant.Loss != 0 {
		s.deleteRestoredTeamIfUnused(o, grant)
	}
}

func (c *checker) checkGrants(v *View, o *Organization) {
	for grant := range o.AllGrants() {
		_, stored := o.StoredTeam(grant.Team)
		c.assert(stored || grant.Override || grant.Team == "", "a grant refers to team %s, which is not in the teams table",
			grant.Team)
		c.assert(grant.Validate() == nil, "user number %d has an invalid grant", grant.User)
		_, exists := o.UserByNumber(grant.User)
		_, isDeleted := o.DeletedUserByNumber(grant.User)
		c.assert(exists || isDeleted, "user number %d has a grant but does not exist", grant.User)
		c.assert(grant.Team != "" || v.HasRole(grant.Role), "user number %d is assigned role %q, which does not exist",
			grant.User, grant.Role)
	}
}
