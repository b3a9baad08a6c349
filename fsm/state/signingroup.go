package state

import (
	"iter"
	"slices"
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/record"
	"domicile/fsm/tree"
)

// groupConfirmations has a record for each user who has groups from sign-ins through a connection. The record stays while the
// user is deleted, so that restoring the user restores only memberships that are still valid.
var groupConfirmations = declareTable(table[*directory.GroupConfirmation]{
	frame: frameGroupConfirmation, fields: record.GroupConfirmation,
	order: func(a, b *directory.GroupConfirmation) bool {
		return a.Connection < b.Connection || a.Connection == b.Connection && a.User < b.User
	},
	expiry:       func(c *directory.GroupConfirmation) directory.Time { return c.Expires },
	organization: func(c *directory.GroupConfirmation) directory.OrganizationID { return c.Organization },

	nothingToErase: "The table refers to users only by number.",
	lifeCycle:      lifeCycle{moved, notCopied, restored, deleted},
})

// GroupConfirmation returns the record of a user's memberships in the groups of a connection.
func (o *Organization) GroupConfirmation(id directory.ConnectionID, user directory.Number) (*directory.GroupConfirmation, bool) {
	return groupConfirmations.get(o, &directory.GroupConfirmation{Connection: id, User: user})
}

// GroupConfirmations iterates over the records of a connection.
func (o *Organization) GroupConfirmations(id directory.ConnectionID) iter.Seq[*directory.GroupConfirmation] {
	return tree.TakeWhile(groupConfirmations.from(o, &directory.GroupConfirmation{Connection: id}),
		func(c *directory.GroupConfirmation) bool { return c.Connection == id })
}

// ConfirmGroups sets when a user's memberships in the groups of a connection expire.
func (o *Organization) ConfirmGroups(id directory.ConnectionID, user directory.Number, expires directory.Time) {
	groupConfirmations.Put(o, &directory.GroupConfirmation{Organization: o.record.ID, Connection: id, User: user, Expires: expires})
}

// SignInGroupsOf returns the groups of a connection that a user is a member of.
func (o *Organization) SignInGroupsOf(id directory.ConnectionID, user directory.Number) (groups []*directory.Group) {
	for number := range o.GroupsOf(user) {
		if group, ok := o.GroupByNumber(number); ok && group.IsFromSignIn() && group.Connection == id {
			groups = append(groups, group)
		}
	}
	return groups
}

// GetsGroupsFrom reports whether a user can be in the groups of a connection.
func (o *Organization) GetsGroupsFrom(id directory.ConnectionID, user *directory.User) bool {
	if connection, ok := o.Connection(id); ok {
		return connection.Groups.AppliesTo(user)
	}
	return user.AlwaysGetsSignInGroups()
}

// MayHaveSignedIn reports whether a user has or had a link at a connection, other than an imported one that is still unused.
func (o *Organization) MayHaveSignedIn(user directory.ResourceID, id directory.ConnectionID) bool {
	if link, ok := o.LinkOf(user, id); ok && !link.IsUnusedImport() {
		return true
	}
	return slices.ContainsFunc(o.RetiredLinksOf(user), func(retired *directory.RetiredLink) bool { return retired.Connection == id })
}

// CountUsersWithGroups returns how many users have groups from a connection. It stops counting at the limit.
func (o *Organization) CountUsersWithGroups(id directory.ConnectionID, limit int) (n int) {
	for range o.GroupConfirmations(id) {
		if n++; n >= limit {
			break
		}
	}
	return n
}

// HasGroupClaimArrived reports whether a sign-in has had the connection's group claim under the current settings.
func (o *Organization) HasGroupClaimArrived(c *directory.Connection) bool {
	if c.GroupHistory.Arrival == directory.ClaimUnrecorded {
		return o.CountUsersWithGroups(c.ID, 1) > 0
	}
	return c.GroupHistory.Arrival == directory.ClaimArrived
}

// LeaveSignInGroups removes a user from all groups of a connection, because nothing vouches for the memberships any more. An
// override that restricts the user is held, or the next sign-in would give them the group's higher role.
func (s *State) LeaveSignInGroups(o *Organization, id directory.ConnectionID, user directory.Number) {
	s.holdOverrides(o, id, user, func(override *directory.Grant) bool { return override.Role == directory.RoleMember })
	s.removeFromSignInGroups(o, id, user)
}

// SuspendSignInGroups removes a user from all groups of a connection, because its settings have changed. All overrides are held.
func (s *State) SuspendSignInGroups(o *Organization, id directory.ConnectionID, user directory.Number) {
	s.holdOverrides(o, id, user, func(*directory.Grant) bool { return true })
	s.removeFromSignInGroups(o, id, user)
}

// RevokeSignInGroups removes a user from all groups of a connection, and ends the overrides that depended on them.
func (s *State) RevokeSignInGroups(o *Organization, id directory.ConnectionID, user directory.Number) {
	s.removeFromSignInGroups(o, id, user)
	s.ReleaseOverrides(o, id, user)
}

// holdOverrides lets the selected overrides outlast the user's memberships in the groups of a connection.
func (s *State) holdOverrides(o *Organization, id directory.ConnectionID, user directory.Number, selects func(*directory.Grant) bool) {
	if _, hasGroups := o.GroupConfirmation(id, user); !hasGroups || s.Level() < levels.V0_41 {
		return
	}
	for _, override := range o.overridesOf(user) {
		if selects(override) && o.mayDependOnConnection(override, id, s.at) {
			held := *override
			held.HeldFor = directory.ConnectionID(strings.Clone(string(id)))
			grants.Put(o, &held)
		}
	}
}

// mayDependOnConnection reports whether a group of the connection puts an override's user in its team. It returns true for a
// deleted user, whose teams are known only after a restore.
func (o *Organization) mayDependOnConnection(override *directory.Grant, id directory.ConnectionID, now directory.Time) bool {
	user, ok := o.UserByNumber(override.User)
	if !ok {
		return true
	}
	active := *user
	active.Active = true
	return slices.ContainsFunc(o.DeriveAccess(&active, now).Teams, func(team directory.TeamAccess) bool {
		return team.ID == override.Team && slices.ContainsFunc(team.Reasons, func(r directory.Reason) bool {
			return r.Kind == directory.ReasonGroup && r.Membership.Group.Connection == id
		})
	})
}

// HasHeldOverrides reports whether any override of a user waits for a sign-in through the connection.
func (o *Organization) HasHeldOverrides(id directory.ConnectionID, user directory.Number) bool {
	return slices.ContainsFunc(o.overridesOf(user), func(override *directory.Grant) bool { return override.HeldFor == id })
}

// ReleaseOverrides stops holding a user's overrides for a connection. It drops those that are then stale.
func (s *State) ReleaseOverrides(o *Organization, id directory.ConnectionID, user directory.Number) {
	if !o.HasHeldOverrides(id, user) {
		return
	}
	for _, override := range o.overridesOf(user) {
		if override.HeldFor == id {
			releaseOverride(o, override)
		}
	}
	s.DropStaleOverrides(o, user)
}

func releaseOverride(o *Organization, override *directory.Grant) {
	released := *override
	released.HeldFor = ""
	grants.Put(o, &released)
}

func (s *State) removeFromSignInGroups(o *Organization, id directory.ConnectionID, user directory.Number) {
	groupConfirmations.Delete(o, &directory.GroupConfirmation{Connection: id, User: user})
	groups := o.SignInGroupsOf(id, user)
	for _, group := range groups {
		o.RemoveMember(group.Number, user)
	}
	if len(groups) > 0 {
		s.DropStaleOverrides(o, user)
	}
}

// EmptySignInGroups calls SuspendSignInGroups for all members of the groups of a connection.
func (s *State) EmptySignInGroups(o *Organization, id directory.ConnectionID) {
	for _, confirmation := range slices.Collect(o.GroupConfirmations(id)) {
		s.SuspendSignInGroups(o, id, confirmation.User)
	}
}

// RemoveSCIMUsersFromSignInGroups calls LeaveSignInGroups for the users whom SCIM manages, also for deleted ones. No sign-in will
// release their held overrides, so only those that restrict a user stay held.
func (s *State) RemoveSCIMUsersFromSignInGroups(o *Organization, id directory.ConnectionID) {
	for _, confirmation := range slices.Collect(o.GroupConfirmations(id)) {
		if o.isOrWasSCIMUser(confirmation.User) {
			s.LeaveSignInGroups(o, id, confirmation.User)
		}
	}
	for _, override := range slices.Collect(grants.indexTree(o, overrides).All()) {
		if override.HeldFor == id && override.Role != directory.RoleMember && o.isOrWasSCIMUser(override.User) {
			releaseOverride(o, override)
			s.DropStaleOverrides(o, override.User)
		}
	}
}

// isOrWasSCIMUser reports whether SCIM manages a user, or did when the user was deleted.
func (o *Organization) isOrWasSCIMUser(number directory.Number) bool {
	if user, ok := o.UserByNumber(number); ok {
		return user.Source == directory.SourceSCIM
	}
	deleted, ok := o.DeletedUserByNumber(number)
	return ok && deleted.User.Source == directory.SourceSCIM
}

// deleteSignInGroups deletes the groups of a connection.
func (s *State) deleteSignInGroups(o *Organization, id directory.ConnectionID) {
	s.EmptySignInGroups(o, id)
	for _, override := range slices.Collect(grants.indexTree(o, overrides).All()) {
		s.ReleaseOverrides(o, id, override.User)
	}
	for _, group := range slices.Collect(o.GroupsBySource(directory.SourceJIT, 0)) {
		if group.Connection == id {
			o.DeleteTeamIfUnused(group.Team)
			o.DeleteGroup(group)
		}
	}
}

func (s *State) expireGroups(o *Organization, c *directory.GroupConfirmation) {
	s.LeaveSignInGroups(o, c.Connection, c.User)
}

// CanRejoin reports whether a restored user becomes a member of one of their former groups again.
func (o *Organization) CanRejoin(group *directory.Group, user directory.Number) bool {
	_, confirmed := o.GroupConfirmation(group.Connection, user)
	return confirmed || !group.IsFromSignIn()
}

func (c *checker) checkSignInGroups(o *Organization) {
	for grant := range o.AllGrants() {
		_, exists := o.Connection(grant.HeldFor)
		c.assert(grant.HeldFor == "" || grant.Override && exists, "user number %d has a grant that is held in vain", grant.User)
	}
	for group := range o.GroupsBySource(directory.SourceJIT, 0) {
		claim := directory.GroupClaim{SCIMUsers: true} // A test copy has the memberships without their connection.
		if connection, ok := o.Connection(group.Connection); ok {
			claim = connection.Groups
		}
		for member := range o.MembersOf(group.Number) {
			user, ok := o.UserByNumber(member)
			c.assert(ok && claim.AppliesTo(user), "member %d of group %s cannot get groups from a sign-in", member, group.ID)
		}
	}
}
