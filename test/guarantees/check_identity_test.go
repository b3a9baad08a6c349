package guarantees

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

// checkSignIn checks that a sign-in ended as the user of the person who signed in, or was held or refused for a reason.
func (t *transition) checkSignIn() {
	attempt := t.signIn
	if attempt == nil || t.organization != t.target {
		return
	}
	switch user := t.before.findUser(attempt.user); {
	case attempt.overtaken:
		if t.succeeded["sign-in at a replaced provider"]++; attempt.user != "" {
			t.fail(retiredProviders, "a sign-in was completed at a replaced provider", "%v", attempt.sent)
		}
	case attempt.sent == nil:
		if len(t.before.connectionsFor(attempt.person.mailbox.domain)) > 0 {
			t.fail(noLockOut, "an address does not lead to its connection", "%s", attempt.person.email())
		}
	case attempt.clientRejected:
	case attempt.isHeld():
		t.checkHeldSignIn()
	case attempt.user == "":
		t.checkRefusal()
	case t.isRefusedAccount(attempt.sent), t.isRefusedInFormerDomain(attempt.sent):
		t.fail(revocations, "a refused account has signed in", "%v", attempt.sent)
	case t.isDifferentPerson(attempt.sent, attempt.user):
		t.fail(revocations, "an account has signed in as a user who is a different person", "%s", t.describeSignIn())
	case user == nil:
		t.checkNewUser()
	default:
		t.checkExistingUser(user)
	}
}

// describe returns what the model knows about users, for the message of a violation.
func (o *organization) describe(users ...object) (text string) {
	for _, user := range users {
		var accounts, people []string
		for _, a := range o.accounts[user.id()] {
			accounts = append(accounts, []string{"linked", "retired", "unlinked", "unknown"}[a.state]+" "+a.String())
		}
		for _, p := range o.holders[user.id()] {
			people = append(people, p.String())
		}
		text += "\n" + mustEncodeJSON(object{
			"user": user["user_name"], "emails": user["emails"], "source": user["source"], "external_id": user["external_id"],
			"active": isActive(user), "deleted": user["deleted"] != nil, "of": people, "accounts": accounts,
		})
	}
	return text
}

// describeSignIn describes the users who concern the sign-in.
func (t *transition) describeSignIn() string {
	return mustEncodeJSON(t.signIn.refusal) + t.describe(t.before.filterUsers(func(user object) bool {
		return t.isPointedToBy(t.signIn.sent)(user) || t.belongsTo(t.signIn.person)(user) || user.id() == t.signIn.user
	})...)
}

func (t *transition) checkExistingUser(user object) {
	holders, sent := t.holders[user.id()], t.signIn.sent
	isKnown := t.isIdentifiedBy(sent)(user) || t.looksLike(user, sent) || t.before.isLinkedAt(user, sent.connection)
	switch {
	case user["source"] == "root":
		t.fail(rightPerson, "a sign-in ended as the root user", "%v", sent)
	case user.getBool("email_unverified") && !isKnown:
		t.fail(rightPerson, "an unverified address matched", "%s", t.describeSignIn())
	case t.before.belongsToOtherConnection(user, sent.connection) && !t.before.isLinkedAt(user, sent.connection):
		t.fail(rightPerson, "a connection got a user whose address belongs to another", "%s", t.describeSignIn())
	case holders[0] == t.signIn.person:
		t.succeeded["sign-in as the person's own user"]++
	case slices.Contains(holders, t.signIn.person): // It was excused when it first happened.
	case t.explainWrongUser(user) == "":
		t.fail(rightPerson, "a sign-in ended as another person", "%s", t.describeSignIn())
	default:
		t.excuse(t.explainWrongUser(user))
	}
}

func (o *observation) isLinkedAt(user object, connection string) bool {
	return len(o.filterResources("link", fieldIs("user", user.id()), fieldIs("connection", connection))) > 0
}

// belongsToOtherConnection reports whether a user's address is in one of the organization's domains that only other connections serve,
// even disabled ones. The user name counts for a user who has no address.
func (o *observation) belongsToOtherConnection(user object, connection string) bool {
	domain := domainOf(cmp.Or(primaryEmail(user), strings.ToLower(user.getString("user_name"))))
	serves := func(c object) bool { return o.serves(c, domain) }
	isOwnDomain := slices.Contains(o.organizationRecord().getStrings("domains"), domain)
	return isOwnDomain && !serves(o.findResource("connection", connection)) && slices.ContainsFunc(o.resources["connection"], serves)
}

// isRecognizedBy returns a condition that holds for the users who have the account's permanent ID, or its address as their own.
func (m *identityModel) isRecognizedBy(sent *assertion) func(object) bool {
	return func(user object) bool {
		return m.isIdentifiedBy(sent)(user) || (namesOf(user).isPrimary(sent.address) && !user.getBool("email_unverified"))
	}
}

// checkNewUser checks that a person gets a new user only if nothing connects them with a user that they have or had.
func (t *transition) checkNewUser() {
	t.succeeded["sign-in as a new user"]++
	t.checkNotErased(t.signIn.sent)
	t.checkFormerDomain()
	own := t.before.filterUsers(t.belongsTo(t.signIn.person))
	for _, user := range own {
		switch {
		case !t.isRecognizedBy(t.signIn.sent)(user) && !t.surelyLooksLike(user, t.signIn.sent):
		case isActive(user) && t.before.belongsToOtherConnection(user, t.signIn.sent.connection): // The limits keep them apart.
		case !isActive(user):
			t.fail(leavers, "a removed or blocked user's person got a new user", "%s", t.describeSignIn())
		default:
			t.fail(rightPerson, "a known person got a second user", "%s", t.describeSignIn())
		}
	}
	if len(own) > 0 {
		t.excuse(newNames)
	}
}

// checkHeldSignIn checks that a sign-in is held only if there is a doubt. recordHold checks that the owners are asked.
func (t *transition) checkHeldSignIn() {
	t.succeeded["held sign-in"]++
	sent := t.signIn.sent
	users := t.usersConcernedBy(sent)
	if (t.mayBeErasedOrBlocked(sent) || t.mayBeErasedOrBlocked(t.formerly(sent))) && t.isHeldFor("erased_account", "blocked_person") {
		t.succeeded["held sign-in of an erased or blocked person"]++
		return
	}
	if len(users) == 0 && len(t.before.filterUsers(t.isPointedToBy(t.formerly(sent)))) == 0 {
		t.fail(noLockOut, "a sign-in that points to nobody was held", "%s", t.describeSignIn())
	}
	if len(users) != 1 {
		return
	}
	user := users[0]
	hasOtherAccount := t.importedUsers[user.id()] || slices.ContainsFunc(t.accounts[user.id()], func(a *knownAccount) bool {
		return a.connection != sent.connection || a.provider != sent.provider || a.subject() != sent.subject() || a.idSource != sent.idSource
	})
	hasOtherAccount = hasOtherAccount || t.before.isBoundToOtherAccount(sent)(user)
	if isActive(user) && sent.address != "" && sent.address == primaryEmail(user) && !hasOtherAccount {
		t.fail(noLockOut, "an ordinary sign-in was held", "%s", t.describeSignIn())
	}
}

// checkRefusal checks that a sign-in is refused only for a reason that is true.
func (t *transition) checkRefusal() {
	if !t.isRefusalTrue() {
		t.fail(noLockOut, "a sign-in was refused with "+t.signIn.reason(), "%s", t.describeSignIn())
	}
}

func (t *transition) isRefusalTrue() bool {
	sent := t.signIn.sent
	users := t.usersConcernedBy(sent)
	has := func(condition func(object) bool) bool { return slices.ContainsFunc(users, condition) }
	isForeign := func(user object) bool { return t.before.belongsToOtherConnection(user, sent.connection) }
	// A leaver's name alone must not lock out the person whom an active user is known to be.
	hasOwnUser := has(func(user object) bool {
		isReachable := isActiveAtSource(user) && (!isForeign(user) || t.before.isLinkedAt(user, sent.connection))
		return isReachable && !user.getBool("blocked") && t.belongsTo(t.signIn.person)(user) && t.isRecognizedBy(sent)(user)
	})
	hasOwnUser = hasOwnUser && !t.hasOnlySharedID(sent)
	hasLeaver := has(func(user object) bool { return isRemoved(user) && (!hasOwnUser || t.mayBeLinkedTo(user, sent)) })
	isJustInTime := t.before.findResource("connection", sent.connection).getBool("just_in_time")
	switch t.signIn.reason() {
	case "suspended":
		return t.before.organizationRecord().getBool("suspended") && t.before.findUser(t.signIn.refusal.getString("user"))["role"] != "owner"
	case "account_refused":
		return t.mayBeRefusedAccount(sent) || t.mayBeRefusedAccount(t.formerly(sent))
	case "blocked":
		return has(func(user object) bool { return user.getBool("blocked") }) || t.isExternalIDBlocked(sent.externalID())
	case "foreign_user":
		return has(isForeign)
	case "inactive":
		return hasLeaver || t.isKeptOutByGoogleSync() || has(hasStoppedInvitation)
	case "not_provisioned":
		wasDeclined := t.wasDeclined(sent) || t.wasDeclined(t.formerly(sent))
		return (!isJustInTime && (!hasOwnUser || hasLeaver)) || wasDeclined || has(t.before.isBoundToOtherAccount(sent))
	case "link_conflict":
		return sent.issuer == directory.GoogleIssuer && t.wasDeclined(sent)
	case "newcomer_reserved":
		return slices.Contains(t.before.organizationRecord().getStrings("break_glass"), cmp.Or(sent.address, sent.unverifiedAddress))
	case "newcomer_no_email", "newcomer_email":
		return sent.address == "" && !hasOwnUser
	}
	return false
}

// hasOnlySharedID reports whether several active SCIM users have the account's ID, so that it identifies none of them, and no link or
// address connects the account with an active user.
func (t *transition) hasOnlySharedID(sent *assertion) bool {
	holders := t.before.filterResources("user", fieldIs("source", "scim"), fieldIs("external_id", sent.externalID()), isActiveAtSource)
	return len(holders) > 1 && !slices.ContainsFunc(t.before.resources["user"], func(user object) bool {
		isLinked := slices.ContainsFunc(t.accounts[user.id()], func(a *knownAccount) bool { return a.isRemembered() && a.hasSameID(sent) })
		return isLinked || namesOf(user).isPrimary(sent.address) && isActiveAtSource(user)
	})
}

// mayBeLinkedTo reports whether a user has or had the account's ID, or a link by its NameID.
func (m *identityModel) mayBeLinkedTo(user object, sent *assertion) bool {
	return (sent.externalID() != "" && m.everNamed[user.id()][sent.externalID()]) ||
		slices.ContainsFunc(m.accounts[user.id()], func(a *knownAccount) bool {
			return a.issuer == sent.issuer && slices.Contains(sent.values(), a.subject())
		})
}

// isKeptOutByGoogleSync reports whether the Google sync may keep the account out.
func (t *transition) isKeptOutByGoogleSync() bool {
	sent := t.signIn.sent
	return sent.issuer == directory.GoogleIssuer && t.workspace.wasConnected &&
		(t.workspace.mayStayOut[sent.subject()] || (t.after.sync != nil && t.workspace.mayStayOut[sent.address]))
}

// followedFields lists the fields of a user that a sign-in can change.
var followedFields = []string{"user_name", "display_name", "emails", "attributes", "invitation"}

// isOwnChangeAtSignIn reports whether a change is one that the identity provider may make to an owner during a sign-in. It
// may update the names of the user who signs in, and replace links of that user or of that account.
func (t *transition) isOwnChangeAtSignIn(c factChange, user string) bool {
	if t.action.operation == "local sign-in" { // Proving an imported address ends the links that nobody had verified.
		return c.kind == "link" && c.after == "" && user == t.actor.user && t.before.findResource("user", user).getBool("email_unverified")
	}
	if t.signIn == nil || t.signIn.sent == nil {
		return false
	}
	if c.kind != "link" {
		before := t.before.findResource("user", user)
		takesName := before["source"] == "invited" && c.field == "display_name" && !hasTypedName(before)
		return user == t.signIn.user && (takesName || before["source"] == "jit" && slices.Contains(followedFields, c.field))
	}
	return user == t.signIn.user || (t.before.findResource("link", c.id)["connection"] == t.signIn.sent.connection &&
		t.mayBeLinkedTo(t.before.findUser(user), t.signIn.sent))
}

func TestBelongsToOtherConnection_usesTheUserNameOnlyWithoutAnAddress(t *testing.T) {
	seen := &observation{resources: map[string][]object{
		"organization": {{"domains": []any{"acme.example", "acme-labs.example"}}},
		"connection":   {{"id": "listing", "enabled": true, "domains": []any{"acme.example"}}, {"id": "default", "enabled": true}},
	}}
	for owner, user := range map[string]object{
		"listing": {"user_name": "Ann@ACME.example"},
		"default": {"user_name": "ann@acme.example", "emails": []any{"ann@acme-labs.example"}},
		"":        {"user_name": "ann@acme.example", "emails": []any{"ann@home.example"}},
	} {
		for _, connection := range []string{"listing", "default"} {
			if got := seen.belongsToOtherConnection(user, connection); got != (owner != "" && connection != owner) {
				t.Errorf("at the connection %q, %v belongs to another: %t", connection, user, got)
			}
		}
	}
}
