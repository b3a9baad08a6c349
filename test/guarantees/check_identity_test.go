package guarantees

import (
	"cmp"
	"slices"

	"domicile/fsm/directory"
)

// checkSignIn checks that a sign-in ended as the user of the person who signed in, and that it was refused only for a reason.
func (t *transition) checkSignIn() {
	attempt := t.signIn
	if attempt == nil || t.organization != t.target {
		return
	}
	if attempt.overtaken {
		if t.succeeded["sign-in at a replaced provider"]++; attempt.user != "" {
			t.fail(retiredProviders, "a sign-in was completed at a replaced provider", "%v", attempt.sent)
		}
		return
	}
	if attempt.sent == nil || attempt.clientRejected {
		if attempt.sent == nil && len(t.before.connectionsFor(attempt.person.mailbox.domain)) > 0 {
			t.fail(noLockOut, "an address does not lead to its connection", "%s", attempt.person.email())
		}
		t.allow(stopped)
		return
	}
	all := t.collectEvidence(attempt.sent)
	own := slices.DeleteFunc(slices.Clone(all), func(e evidence) bool { return !t.belongsTo(attempt.person)(e.user) })
	switch i := slices.IndexFunc(all, func(e evidence) bool { return e.user.id() == attempt.user }); {
	case attempt.user == "":
		t.checkRefusal(own, all)
	case i < 0:
		t.checkNewUser(own)
	default:
		t.checkExistingUser(all[i], all)
	}
}

func (t *transition) describe(e evidence) string {
	names := t.namesOf(e.user)
	return mustEncodeJSON(object{
		"user": names.userName, "address": names.address, "aliases": names.aliases, "source": e.user["source"],
		"external_id": e.user["external_id"], "of": t.holders[e.user.id()][0].String(), "active": isActive(e.user),
		"certain": e.certain, "possible": e.possible, "linked": e.linked, "obstacle": e.obstacle,
	})
}

func (t *transition) checkExistingUser(e evidence, all []evidence) {
	holders := t.holders[e.user.id()]
	switch {
	case e.user["source"] == "root":
		t.fail(rightPerson, "a sign-in ended as the root user", "%v", t.signIn.sent)
	case e.user.getBool("email_unverified") && e.possible == noEvidence:
		t.fail(rightPerson, "an unverified address matched", "%s", t.describe(e))
	case e.excluded && e.obstacle == anotherConnection:
		t.fail(rightPerson, "a connection got a user whose address belongs to another", "%s", t.describe(e))
	case holders[0] == t.signIn.person:
		t.succeeded["sign-in as the person's own user"]++
	case slices.Contains(holders, t.signIn.person), slices.ContainsFunc(all, func(other evidence) bool {
		// The account was taken for that of the user's person, and SCIM has replaced that user.
		return other.linked && t.holders[other.user.id()][0] == holders[0] && e.user["external_id"] != nil &&
			other.user["external_id"] == e.user["external_id"]
	}):
		t.allow(mergedUser)
	case e.isPlausible(all, t.signIn.sent):
		t.allow(reusedName)
	default:
		t.fail(rightPerson, "a sign-in ended as another person, "+t.classifyMistake(e), "%s", t.describe(e))
	}
}

// classifyMistake names what the sign-in and the wrong user have in common, so that different faults are reported separately.
func (t *transition) classifyMistake(e evidence) string {
	names, sent := t.namesOf(e.user), t.signIn.sent
	switch {
	case slices.ContainsFunc(t.accounts[e.user.id()], func(a *knownAccount) bool {
		return a.state == linked && a.connection == sent.connection && a.subject() == sent.subject()
	}):
		return "by an outdated link"
	case names.isPrimary(sent.address):
		return "by address"
	case names.isPrimary(sent.userName):
		return "by user name"
	case names.has(sent.address):
		return "by an alias"
	}
	return "by a former name"
}

// checkNewUser checks that a person gets a new user only if nothing connects them with a user that they have or had.
func (t *transition) checkNewUser(own []evidence) {
	t.succeeded["sign-in as a new user"]++
	for _, e := range own {
		switch {
		case e.certain == noEvidence:
		case e.user["deleted"] != nil:
			t.fail(leavers, "a deleted user's person got a new user", "%s", t.describe(e))
		case !isActive(e.user):
			t.fail(leavers, "a deactivated user's person got a new user", "%s", t.describe(e))
		case !e.excluded:
			t.fail(rightPerson, "a known person got a second user", "%s", t.describe(e))
		}
	}
	if slices.ContainsFunc(own, func(e evidence) bool { return isActive(e.user) }) {
		t.allow(unknownAccount)
	} else if len(own) > 0 {
		t.allow(unknownLeaver)
	}
}

// checkRefusal checks that a person with an active user is refused only under an exception.
func (t *transition) checkRefusal(own, all []evidence) {
	if t.before.organizationRecord().getBool("suspended") {
		own = slices.DeleteFunc(own, func(e evidence) bool { return e.user["role"] != "owner" })
		if len(own) == 0 || slices.ContainsFunc(all, func(e evidence) bool { return e.possible > 0 && e.user["role"] != "owner" }) {
			t.allow(stopped)
			return
		}
	}
	if len(own) == 0 {
		t.checkRefusedNewcomer(all)
	}
	own = slices.DeleteFunc(own, func(e evidence) bool { return !isActive(e.user) })
	if len(own) == 0 {
		return
	}
	reason := t.signIn.reason()
	if reason == "not_provisioned" && t.mustAwaitGoogleRun(own) {
		t.allow(awaitsGoogleRun)
		return
	}
	for _, e := range own {
		if e.findReasonToRefuse(all) == "" {
			t.fail(noLockOut, "a known person was refused with "+reason, "%s %s", t.describe(e), mustEncodeJSON(t.signIn.refusal))
		}
	}
	best := slices.MaxFunc(own, func(a, b evidence) int { return cmp.Compare(a.certain, b.certain) })
	allowed := best.findReasonToRefuse(all)
	t.allow(allowed)
	// The refusal must lead to the repair. Unlinking helps one user, but a new format affects all of them.
	if allowed == recreatedAccount && best.certain != byAlias && !t.signIn.asksToUnlink(best.user.id()) ||
		allowed == changedFormat && best.certain == byAddress && reason != "identifier_changed" {
		t.fail(noLockOut, "the refusal "+reason+" does not name the repair", "%s: %s", allowed, t.describe(best))
	}
}

// mustAwaitGoogleRun reports whether a sign-in at Google points to users of the person, but only to those that runs manage for another
// account; see docs/reference/google-sync.md.
func (t *transition) mustAwaitGoogleRun(own []evidence) bool {
	matching := slices.DeleteFunc(slices.Clone(own), func(e evidence) bool { return e.possible == noEvidence })
	return t.after.sync != nil && t.signIn.sent.issuer == directory.GoogleIssuer && len(matching) > 0 &&
		!slices.ContainsFunc(matching, func(e evidence) bool {
			return e.linked || e.hasExternalID || !t.workspace.seen[e.user.getString("external_id")]
		})
}

// isRefusedAsKeptOut reports whether a sign-in was refused as a leaver's, and the Google sync may keep its account out.
func (t *transition) isRefusedAsKeptOut() bool {
	sent := t.signIn.sent
	return sent.issuer == directory.GoogleIssuer && t.signIn.reason() == "inactive" && t.workspace.wasConnected &&
		(t.workspace.mayStayOut[sent.subject()] || t.after.sync != nil && t.workspace.mayStayOut[sent.address])
}

// checkRefusedNewcomer checks that a connection with just-in-time users refuses a new person only because of another user.
func (t *transition) checkRefusedNewcomer(all []evidence) {
	sent := t.signIn.sent
	isInTheWay := func(e evidence) bool {
		mayBeSameAccount := slices.ContainsFunc(t.accounts[e.user.id()], func(a *knownAccount) bool {
			hasSameName := a.nameID != "" && a.nameID == sent.nameID
			counts := a.state != unlinked && (a.state != linked || a.connection != sent.connection || !isActive(e.user) || hasSameName)
			return counts && (cmp.Or(a.address, a.unverifiedAddress) == sent.address || !isActive(e.user) && hasSameName) ||
				a.mayHaveNewNameID(e.user, sent)
		})
		return e.possible != noEvidence || mayBeSameAccount || slices.ContainsFunc([]string{sent.address, sent.userName}, func(name string) bool {
			return t.namesOf(e.user).has(name) || name != "" && !isActive(e.user) && t.everNamed[e.user.id()][name]
		})
	}
	if t.before.findResource("connection", sent.connection).getBool("just_in_time") && sent.address != "" &&
		!slices.ContainsFunc(all, isInTheWay) && !t.isRefusedAsKeptOut() {
		t.fail(noLockOut, "a new person was refused with "+t.signIn.reason(), "%v %s", sent, mustEncodeJSON(t.signIn.refusal))
	}
}

// mayHaveNewNameID reports whether a sign-in may be the second half of a rename. The account is linked by name, and last had the
// address that was sent, which its user did not get. Only SCIM could have shown that the account has given up that address since.
func (a *knownAccount) mayHaveNewNameID(user object, sent *assertion) bool {
	return a.state == linked && a.idSource == "" && a.isAhead && a.address == sent.address &&
		(user["source"] != "scim" || primaryEmail(user) == a.userAddress)
}

// checkInvitations checks that a user from SCIM replaces only an invitation to their user name or primary address.
func (t *transition) checkInvitations() {
	names := t.namesOf(t.after.findResource("user", t.provisionedUser()))
	for _, invited := range t.before.filterResources("user", fieldIsNot("invitation", nil)) {
		if t.after.findUser(invited.id()) == nil && slices.Contains(names.aliases, primaryEmail(invited)) &&
			!t.belongsTo(t.about)(invited) && !t.before.newExpiryPredicate(t.clock.Now())(invited.getObject("invitation")) {
			t.fail(rightPerson, "an alias took another person's invitation", "%s", primaryEmail(invited))
		}
	}
}

// followedFields lists the fields of a user that a sign-in can change.
var followedFields = []string{"user_name", "display_name", "emails", "attributes", "invitation"}

// isOwnChangeAtSignIn reports whether a change is one that the identity provider may make to an owner during a sign-in. It
// may update the names of the user who signs in, and replace links of that user or of that account.
func (t *transition) isOwnChangeAtSignIn(c factChange, user string) bool {
	if t.signIn == nil || t.signIn.sent == nil {
		return false
	}
	if c.kind != "link" {
		return user == t.signIn.user && t.before.findResource("user", user)["source"] == "jit" &&
			slices.Contains(followedFields, c.field)
	}
	sent := t.signIn.sent
	return t.before.findResource("link", c.id)["connection"] == sent.connection &&
		(user == t.signIn.user || slices.ContainsFunc(t.accounts[user], func(a *knownAccount) bool {
			return a.subject() == sent.subject() || a.nameID != "" && (a.nameID == sent.nameID || a.withdrawn)
		}))
}
