package guarantees

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"time"
)

// account identifies a user at one connection.
type account struct{ connection, user string }

// groupModel records what identity providers said about groups at sign-ins.
type groupModel struct {
	namedGroups  map[account][]string  // from the last sign-in whose groups were known; deleted when the memberships must end
	confirmedAt  map[account]time.Time // time of that sign-in
	claimArrived map[string]string     // the result of identifiesProvider when each connection last received its claim
	hasSignedIn  map[account]bool
}

// importedGroup is the group from sign-ins that an import lists for its only user.
type importedGroup struct{ connection, name string }

func isFromSignIn(group object) bool { return group.getString("connection") != "" }

// ignoresGroupsOf reports whether a connection gives a user no groups, because SCIM manages the user.
func ignoresGroupsOf(connection, user object) bool {
	return user["source"] == "scim" && !connection.getObject("groups").getBool("scim_users")
}

// losesGroupsInTakeover reports whether a user is in a group from sign-ins that a SCIM user cannot be in.
func (o *observation) losesGroupsInTakeover(user string) bool {
	return slices.ContainsFunc(o.filterResources("group", isFromSignIn, hasMember(user)), func(group object) bool {
		return ignoresGroupsOf(o.findResource("connection", group.getString("connection")), object{"source": "scim"})
	})
}

func hasMember(user string) func(object) bool {
	return func(group object) bool { return slices.Contains(group.getStrings("member_ids"), user) }
}

// signInGroupNames returns the sorted names of an account's groups.
func (o *observation) signInGroupNames(a account) (names []string) {
	for _, group := range o.filterResources("group", fieldIs("connection", a.connection), hasMember(a.user)) {
		names = append(names, group.getString("display_name"))
	}
	slices.Sort(names)
	return names
}

// hasExpired reports whether no sign-in has confirmed an account's memberships for as long as the connection allows.
func (m *groupModel) hasExpired(a account, connection object, now time.Time) bool {
	ttl := time.Duration(connection.getObject("groups").getInt("ttl")) * time.Second
	if ttl == 0 {
		ttl = 30 * 24 * time.Hour
	}
	return !m.confirmedAt[a].Add(ttl).After(now)
}

// checkSignInGroups checks that users have exactly the groups that their last sign-in named, and only for a limited time.
func (t *transition) checkSignInGroups() {
	if t.before == t.after {
		return // The ledger removes expired memberships only when it applies a command.
	}
	t.forgetEndedMemberships()
	if t.signIn != nil && t.organization == t.target {
		t.checkGroupsOfSignIn()
	}
	if t.importedGroup.name != "" && t.response.isSuccess() {
		t.checkImportedGroup()
	}
	for _, group := range t.after.filterResources("group", isFromSignIn) {
		t.checkMembersAreConfirmed(group)
		t.checkGroupGrantsNoOwner(group)
		t.checkGroupIsHiddenFromSCIM(group)
		t.checkGroupIsNotMadeManual(group)
	}
	if !t.deletedWithoutCopy {
		for _, group := range t.before.filterResources("group", isFromSignIn) {
			t.checkMembersAreKept(group)
		}
	}
}

// identifiesProvider returns the settings of a connection that say where its users and groups come from.
func identifiesProvider(connection object) string {
	return mustEncodeJSON([]any{
		connection["issuer"], connection["client_id"], connection.getObject("saml")["entity_id"],
		connection.getObject("groups")["claim"],
	})
}

// forgetEndedMemberships removes the memberships from the model that the action must have ended.
func (t *transition) forgetEndedMemberships() {
	maps.DeleteFunc(t.namedGroups, func(a account, _ []string) bool {
		old, connection := t.before.findResource("connection", a.connection), t.after.findResource("connection", a.connection)
		user := t.after.findResource("user", a.user)
		if t.hasExpired(a, connection, t.clock.Now()) {
			t.succeeded["expiry of memberships"] += len(t.before.signInGroupNames(a))
			return true
		}
		return identifiesProvider(old) != identifiesProvider(connection) || idAttributeOf(old) != idAttributeOf(connection) ||
			ignoresGroupsOf(connection, t.after.findUser(a.user)) || t.hasReturned(user) || user != nil && t.before.isLinked(a) && !t.after.isLinked(a)
	})
	if t.deletedWithoutCopy { // Its connections were disabled, so nothing vouches for a membership.
		clear(t.namedGroups)
	}
}

// checkGroupsOfSignIn checks the effect of a sign-in on groups, and records what the identity provider said.
func (t *transition) checkGroupsOfSignIn() {
	for _, c := range diffFacts(t.before.facts, t.after.facts) {
		if c.kind == "group" && !isFromSignIn(t.after.findResource("group", c.id)) {
			t.fail(signInGroups, "a sign-in changed a group from SCIM", "%v", c)
		}
	}
	for _, session := range t.after.resources["session"] {
		a := account{session.getString("connection"), session.getString("user")}
		if t.before.findResource("session", session.id()) != nil {
			continue
		}
		connection := t.after.findResource("connection", a.connection)
		if usesSAML(connection) {
			t.succeeded["SAML sign-in"]++
		}
		t.hasSignedIn[a] = true
		sent := t.signIn.sent.groups
		if sent != nil {
			t.claimArrived[connection.id()] = identifiesProvider(connection)
		}
		switch {
		case connection["groups"] == nil:
			continue
		case ignoresGroupsOf(connection, t.after.findResource("user", a.user)):
			t.succeeded["sign-in with groups that SCIM manages"]++
			continue
		case sent == nil && connection.getObject("groups").getBool("keep_if_absent"):
			t.succeeded["sign-in that keeps groups"] += len(t.namedGroups[a])
			continue
		case sent == nil:
			t.succeeded["sign-in with missing groups"] += len(t.namedGroups[a])
		case slices.Equal(sent, t.before.signInGroupNames(a)):
			t.succeeded["sign-in with unchanged groups"] += len(sent)
		default:
			t.succeeded["sign-in with changed groups"]++
		}
		if t.after.findResource("user", a.user)["source"] == "scim" {
			t.succeeded["sign-in that gives a SCIM user groups"] += len(sent)
		}
		t.namedGroups[a], t.confirmedAt[a] = sent, t.clock.Now()
		if got := t.after.signInGroupNames(a); !slices.Equal(got, sent) {
			t.fail(signInGroups, "a user's groups differ from those of the sign-in", "%q, sent: %q", got, sent)
		}
	}
}

// checkImportedGroup checks that an import overrules no sign-in. It records the membership, which prolongs no earlier one.
func (t *transition) checkImportedGroup() {
	for _, row := range t.response.decodeJSON().getObjects("people") {
		a, name := account{t.importedGroup.connection, row.id()}, t.importedGroup.name
		earlier := t.before.signInGroupNames(a)
		isAdded := !slices.Contains(earlier, name) && slices.Contains(t.after.signInGroupNames(a), name)
		switch isDecided := t.hasSignedIn[a] && t.before.isLinked(a); {
		case isDecided && isAdded:
			t.fail(signInGroups, "an import added a group after a sign-in", "%s in %s", a.user, name)
		case isDecided:
			t.succeeded["import of a group after a sign-in"]++
		case isAdded:
			t.succeeded["imported membership"]++
			if len(t.namedGroups[a]) == 0 {
				t.confirmedAt[a] = t.clock.Now()
			}
			t.namedGroups[a] = append(earlier, name)
		}
	}
}

func (o *observation) isLinked(a account) bool {
	return len(o.filterResources("link", fieldIs("connection", a.connection), fieldIs("user", a.user))) > 0
}

func (t *transition) checkMembersAreConfirmed(group object) {
	if t.after.findResource("connection", group.getString("connection")) == nil {
		t.fail(signInGroups, "a group outlasts its connection", "%s", mustEncodeJSON(group))
	}
	for _, user := range group.getStrings("member_ids") {
		if ignoresGroupsOf(t.after.findResource("connection", group.getString("connection")), t.after.findResource("user", user)) {
			t.fail(signInGroups, "a user whom SCIM manages has a group from a sign-in without the setting", "%s in %s", user, group.id())
		}
		a := account{group.getString("connection"), user}
		if !slices.Contains(t.namedGroups[a], group.getString("display_name")) ||
			t.hasExpired(a, t.after.findResource("connection", a.connection), t.clock.Now()) {
			t.fail(signInGroups, "no sign-in confirms a membership", "%s in %s", user, mustEncodeJSON(group))
		}
	}
}

func (t *transition) checkGroupGrantsNoOwner(group object) {
	for _, user := range group.getStrings("member_ids") {
		for _, reason := range (response{body: t.after.access[user]}).decodeJSON().getObjects("why") {
			if reason.getObject("group").id() != group.id() {
				continue
			}
			t.succeeded["role from a sign-in"]++
			if reason["role"] == "owner" {
				t.fail(owners, "a group from sign-ins grants the owner role", "%s in %s", user, group.id())
			}
		}
	}
}

func (t *transition) checkGroupIsHiddenFromSCIM(group object) {
	// An error may repeat the ID that the request has named.
	if strings.HasPrefix(t.action.operation, "SCIM ") && t.response.isSuccess() && bytes.Contains(t.response.body, []byte(group.id())) {
		t.fail(signInGroups, "SCIM sees a group from sign-ins", "%s", t.response.body)
	}
}

// checkGroupIsNotMadeManual checks that a member whom an owner converts from SCIM gets no lasting place in a team that only this
// group gave them.
func (t *transition) checkGroupIsNotMadeManual(group object) {
	if t.action.operation != do.ConvertUsers.Spec.ID {
		return
	}
	isOtherReason := func(reason object) bool { return reason.getObject("group").id() != group.id() }
	for _, user := range group.getStrings("member_ids") {
		for _, team := range (response{body: t.after.access[user]}).decodeJSON().getObjects("teams") {
			hadOnlyGroup := slices.ContainsFunc((response{body: t.before.access[user]}).decodeJSON().getObjects("teams"), func(old object) bool {
				return old.id() == team.id() && !slices.ContainsFunc(old.getObjects("why"), isOtherReason)
			})
			if hadOnlyGroup && slices.ContainsFunc(team.getObjects("why"), fieldIs("kind", "grant")) {
				t.fail(signInGroups, "a conversion made a membership from sign-ins manual", "%s in %s", user, team.id())
			}
		}
	}
}

// checkMembersAreKept checks that a group and its confirmed members remain, whatever SCIM and other users' sign-ins do.
func (t *transition) checkMembersAreKept(old object) {
	connection, group := old.getString("connection"), t.after.findResource("group", old.id())
	if group == nil {
		if t.action.operation != do.DeleteGroup.Spec.ID && t.after.findResource("connection", connection) != nil {
			t.fail(signInGroups, "a group was deleted as a side effect", "%s", mustEncodeJSON(old))
		}
		return
	}
	for _, user := range old.getStrings("member_ids") {
		if !hasMember(user)(group) && t.after.findResource("user", user) != nil &&
			slices.Contains(t.namedGroups[account{connection, user}], old.getString("display_name")) {
			t.fail(signInGroups, "a confirmed membership has ended", "%s in %s", user, old.id())
		}
	}
}

// findAffectedByEndedMemberships returns the IDs of everything that may differ because groups from sign-ins were deleted or
// lost members. Only sign-ins bring those back. checkSignInGroups has already checked that each of them had to end.
func findAffectedByEndedMemberships(before, after *observation) map[string]bool {
	ids := map[string]bool{}
	for _, old := range before.filterResources("group", isFromSignIn) {
		group := after.findResource("group", old.id())
		if group != nil && group["members"] == old["members"] {
			continue
		}
		ids[old.id()] = true
		for _, user := range old.getStrings("member_ids") {
			ids[user] = true
		}
		for _, mapping := range old.getObjects("teams") {
			ids[mapping.getString("team")] = true
		}
		if group == nil {
			ids["rules"] = true // Mappings contain the names of their groups.
			for _, team := range before.filterResources("team", fieldIs("name", old["display_name"])) {
				ids[team.id()] = true // Another team may no longer have a duplicate name.
			}
		}
	}
	return ids
}

// followsFromEndedMemberships reports whether a change is among the effects that findAffectedByEndedMemberships found.
func followsFromEndedMemberships(c factChange, affected map[string]bool) bool {
	return affected[c.id] && isDerivedChange(c) && c.kind != "deleted user"
}

// lostOnlySignInGroups reports whether a change only removed groups from sign-ins from those that a deleted user would rejoin.
func lostOnlySignInGroups(c factChange, before, after *observation) bool {
	old, current := before.findResource(c.kind, c.id), after.findResource(c.kind, c.id)
	if c.kind != "deleted user" || c.field != "groups" || old == nil || current == nil {
		return false
	}
	remaining := current.getObjects("groups")
	for _, group := range old.getObjects("groups") {
		if len(remaining) > 0 && remaining[0].id() == group.id() {
			remaining = remaining[1:]
		} else if !isFromSignIn(before.findResource("group", group.id())) {
			return false
		}
	}
	return len(remaining) == 0 && len(current.getObjects("groups")) < len(old.getObjects("groups"))
}
