package guarantees

import (
	"slices"
	"strings"
)

// membership identifies a user in a team.
type membership struct{ user, team string }

// findOverrides returns the team roles that are overridden.
func (o *observation) findOverrides() map[membership]string {
	overrides := map[membership]string{}
	for user, access := range o.access {
		if !strings.Contains(string(access), `"override"`) {
			continue
		}
		for _, team := range (response{body: access}).decodeJSON().getObjects("teams") {
			if slices.ContainsFunc(team.getObjects("why"), fieldIs("kind", "override")) {
				overrides[membership{user, team.id()}] = team.getString("role")
			}
		}
	}
	return overrides
}

// overrideOperations lists the operations that may change or remove an override while its user stays in the team.
var overrideOperations = []string{
	do.PutTeamMember.Spec.ID, do.RemoveTeamMember.Spec.ID, do.RecoverOrganization.Spec.ID, do.ConvertUsers.Spec.ID,
}

// findRestrictions returns the overrides to member, whether or not their users are in the teams.
func (o *observation) findRestrictions() map[membership]bool {
	found := map[membership]bool{}
	for m, role := range o.findOverrides() {
		if role == "member" {
			found[m] = true
		}
	}
	for user, access := range o.access {
		if !strings.Contains(string(access), `"dormant_overrides"`) {
			continue
		}
		for _, dormant := range (response{body: access}).decodeJSON().getObjects("dormant_overrides") {
			if dormant.getObject("why").getString("role") == "member" {
				found[membership{user, dormant.getString("team_id")}] = true
			}
		}
	}
	return found
}

// restrictionOperations lists the operations with which somebody removes or contradicts an override to member, or replaces
// its team.
var restrictionOperations = []string{
	do.PutTeamMember.Spec.ID, do.RemoveTeamMember.Spec.ID, do.DeleteTeam.Spec.ID, do.RecoverOrganization.Spec.ID,
	do.MoveGroups.Spec.ID,
}

// checkRestrictingOverrides checks that an override to member stays, and is shown, wherever its user goes.
func (t *transition) checkRestrictingOverrides() {
	if t.before == t.after || t.wasDeleted || slices.Contains(restrictionOperations, t.action.operation) {
		return
	}
	current := t.after.findRestrictions()
	for m := range t.before.findRestrictions() {
		switch isVisible := t.after.findResource("user", m.user).getBool("active"); {
		case isVisible && !current[m]:
			t.fail(signInGroups, "an override to member has ended although nobody removed it", "%s in %s", m.user, m.team)
		case isVisible && t.before.isInTeam(m) && !t.after.isInTeam(m):
			t.succeeded["override without a membership"]++
		}
	}
}

// checkOverrides checks that an override lasts for as long as its user is in the team, and that one to administrator lasts no
// longer. A change of the connection ends memberships until the next sign-in, which must not count as leaving the team.
func (t *transition) checkOverrides() {
	current := t.after.findOverrides()
	changesConnection := strings.Contains(t.action.operation, "Connection")
	if slices.Contains(overrideOperations, t.action.operation) {
		clear(t.overrides)
		clear(t.endedOverrides)
	}
	for m, role := range t.overrides {
		wasInTeam, isInTeam := t.before.isInTeam(m), t.after.isInTeam(m)
		switch {
		case isInTeam && current[m] != role:
			t.fail(signInGroups, "an override has ended although its user is in the team", "%s in %s", m.user, m.team)
		case isInTeam && !wasInTeam:
			t.succeeded["override after a change of the connection"]++
		case isInTeam:
		case role != "member" && t.stopsGivingGroupsTo(m.user):
			t.endedOverrides[m] = wasInTeam // Only an override that restricts its user waits for the setting to return.
			delete(t.overrides, m)
		case t.signIn != nil && t.signIn.user == m.user && t.knowsGroupsOfSignIn():
			t.endedOverrides[m] = wasInTeam && t.signIn.sent.groups != nil && role != "member"
			delete(t.overrides, m)
		case t.signIn == nil && (!changesConnection || t.action.operation == do.DeleteConnection.Spec.ID):
			delete(t.overrides, m) // The model does not follow the override through other changes.
		}
	}
	for m, role := range current {
		if t.overrides[m] = role; t.endedOverrides[m] {
			t.fail(signInGroups, "an override applies again after its user left the team", "%s in %s", m.user, m.team)
		}
	}
}

func (o *observation) isInTeam(m membership) bool {
	return o.findResource("user", m.user).getObject("teams")[m.team] != nil
}

// knowsGroupsOfSignIn reports whether the claim has arrived under the current settings. Until then, its absence may mean that
// the identity provider is not set up yet.
func (t *transition) knowsGroupsOfSignIn() bool {
	connection := t.after.findResource("connection", t.signIn.sent.connection)
	return t.claimArrived[connection.id()] == identifiesProvider(connection)
}

// stopsGivingGroupsTo reports whether the action has turned off the setting through which a SCIM user had groups from a connection.
func (t *transition) stopsGivingGroupsTo(id string) bool {
	user := t.after.findUser(id)
	return slices.ContainsFunc(t.after.resources["connection"], func(connection object) bool {
		old := t.before.findResource("connection", connection.id())
		return ignoresGroupsOf(connection, user) && !ignoresGroupsOf(old, user) && t.hasSignedInOrGroups(account{connection.id(), id})
	})
}

func (t *transition) hasSignedInOrGroups(a account) bool {
	return t.hasSignedIn[a] || len(t.before.signInGroupNames(a)) > 0
}
