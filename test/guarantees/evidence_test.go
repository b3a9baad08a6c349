package guarantees

import (
	"cmp"
	"slices"
	"strings"
)

// A rank is the strength of the evidence that an account belongs to a user.
type rank int

const (
	noEvidence rank = iota
	byAlias
	byName
	byAddress
	byID
)

// evidence is what connects a sign-in with one user. It never depends on who really signed in.
//
// The product must honor certain evidence. It may also honor possible evidence, which is at least as strong.
type evidence struct {
	user              object
	certain, possible rank
	linked            bool      // the account's last sign-in ended as this user, and nothing has changed since
	isUnchanged       bool      // the linked account sends the user's name, and the same address as last time
	hasMoved          bool      // the user has exchanged the address of a link by name for one at another connection, and no name was sent
	hasNextHolder     bool      // the user has given up the address that was sent, another user may have had it since, and no name was sent
	keepsLink         bool      // a just-in-time user has lost only the link's NameID as user name, which does not end the link
	hasExternalID     bool      // the user's externalId is the account's ID
	hasAddress        bool      // the user has the account's address, perhaps as an alias
	hasUserName       bool      // the user has the name that the account sends
	obstacle          exception // why weak evidence may not be enough
	excluded          bool      // something shows that the account is not this user's
}

func (e *evidence) add(r rank, isCertain bool) {
	e.possible = max(e.possible, r)
	if isCertain {
		e.certain = max(e.certain, r)
	}
}

// collectEvidence compares a sign-in with each user that existed before it, including deleted ones.
func (t *transition) collectEvidence(sent *assertion) (all []evidence) {
	for _, user := range t.before.allUsers() {
		e := evidence{user: user}
		for _, account := range t.accounts[user.id()] {
			t.weighAccount(&e, account, sent)
		}
		if t.before.hasImportedLink(user.id()) {
			e.obstacle = anotherConnection
		} else if t.lostImportedLink[user.id()] {
			e.obstacle = cmp.Or(e.obstacle, recreatedAccount)
		}
		if id := sent.externalID(); id != "" && user["external_id"] == id {
			e.add(byID, user["source"] == "scim")
			e.hasExternalID = true
		}
		t.weighNames(&e, sent)
		if last := t.lastAddress[user.id()]; user["source"] != "scim" && last != "" && last != sent.address {
			e.obstacle = cmp.Or(e.obstacle, recreatedAccount) // The user's account has given up the address.
		}
		if e.certain == byID {
			e.excluded = false
		}
		domain := domainOf(t.namesOf(user).address)
		if !e.linked && !t.before.serves(t.before.findResource("connection", sent.connection), domain) {
			e.obstacle, e.excluded = anotherConnection, e.excluded || len(t.before.connectionsFor(domain)) > 0
		}
		all = append(all, e)
	}
	return all
}

// weighAccount adds the evidence from an account that has signed in as the user.
func (t *transition) weighAccount(e *evidence, account *knownAccount, sent *assertion) {
	id, hasSameSource := sent.ids[account.idSource]
	sameID := account.issuer == sent.issuer && hasSameSource && id == account.subject()
	sameName := account.provider == sent.provider && account.nameID != "" && account.nameID == sent.nameID
	isDeleted := e.user["deleted"] != nil
	if account.isAhead && account.state != unlinked && e.user["source"] != "scim" && account.address != sent.address {
		e.obstacle = cmp.Or(e.obstacle, recreatedAccount) // One of the user's accounts has given up the address.
	}
	// A link also keeps a persistent NameID that is not its subject.
	if second := account.ids["NameID"]; account.state != unlinked && account.issuer == sent.issuer && second != "" &&
		sent.ids["NameID"] != "" {
		if second == sent.ids["NameID"] {
			e.add(byID, false)
		} else if account.state != linked && !sameID {
			e.obstacle = cmp.Or(e.obstacle, recreatedAccount)
		}
	}
	switch {
	case account.state == unlinked:
	case account.state == unknown:
		if e.obstacle = cmp.Or(e.obstacle, recreatedAccount); sameID {
			e.add(byID, false)
		}
	case account.state != linked && sameID:
		e.add(byID, account.state == retired || isDeleted)
	case account.state == left && sameName && !account.withdrawn && (isDeleted || !hasSameSource):
		e.add(byName, isDeleted && account.idSource == "" && account.connection == sent.connection)
	case account.state != linked:
		hasOtherName := e.user["source"] != "scim" && account.displayName != sent.displayName
		if account.issuer == sent.issuer && hasSameSource && (!sent.pairwise || account.provider == sent.provider || hasOtherName) {
			e.obstacle = cmp.Or(e.obstacle, recreatedAccount)
			e.excluded = e.excluded || account.provider == sent.provider && account.since == sent.since && !t.hasSignedInWithID(e.user, sent)
		}
	case account.connection != sent.connection:
		e.obstacle = anotherConnection
		if sameID {
			e.add(byID, false)
		}
	case sameID:
		e.add(byID, true)
		e.linked = true
	case hasSameSource:
		e.obstacle, e.excluded = recreatedAccount, true
	case account.idSource == "" && sameName:
		t.weighNameLink(e, account, sent)
	case account.idSource != "" || sent.nameID == "" || strings.Contains(account.nameID, "@") != strings.Contains(sent.nameID, "@"):
		e.obstacle = changedFormat
		if account.userName == sent.userName && sent.userName != "" {
			e.add(byName, false)
		}
	case !account.withdrawn || t.namesOf(e.user).isPrimary(account.nameID):
		e.obstacle = recreatedAccount // A new NameID may be a new name, or another person.
	}
}

func (t *transition) hasSignedInWithID(user object, sent *assertion) bool {
	return slices.ContainsFunc(t.accounts[user.id()], func(account *knownAccount) bool {
		return account.issuer == sent.issuer && sent.ids[account.idSource] == account.subject()
	})
}

// weighNameLink adds the evidence from a NameID with which the user has signed in before.
func (t *transition) weighNameLink(e *evidence, account *knownAccount, sent *assertion) {
	names := t.namesOf(e.user)
	switch {
	case !account.withdrawn && sent.nameID == sent.address:
		e.add(byAddress, true)
		e.linked = true
	case !account.withdrawn:
		e.add(byName, true)
		e.linked = true
		e.isUnchanged = names.has(sent.nameID) && account.address == sent.address && !t.everNamed[e.user.id()][sent.address]
		gaveUpAddress := !names.has(sent.nameID) && !names.has(sent.address) && t.everNamed[e.user.id()][sent.address] &&
			sent.displayName == ""
		e.hasNextHolder = gaveUpAddress && t.hasNextHolder(e.user, sent)
		e.hasMoved = gaveUpAddress && len(t.before.connectionsFor(domainOf(names.address))) > 0 &&
			!t.before.serves(t.before.findResource("connection", sent.connection), domainOf(names.address))
	case sent.address == "" || names.has(sent.address):
		e.add(byName, false) // The identity provider may still use the old name for the same person.
	case e.user["source"] == "jit" && names.address == account.address:
		e.keepsLink = true
	}
}

// hasNextHolder reports whether another user may have got the account's address since a user was linked; see
// docs/reference/linking.md. The model does not know when a user gave up an address, so any update since the link counts. It therefore
// accepts more refusals than the manual allows.
func (t *transition) hasNextHolder(user object, sent *assertion) bool {
	links := t.before.filterResources("link", fieldIs("user", user.id()), fieldIs("connection", sent.connection))
	return len(links) > 0 && slices.ContainsFunc(t.before.allUsers(), func(other object) bool {
		isSinceLink := func(field string) bool { return !other.getTime(field).Before(links[0].getTime("created_at")) }
		hasLetGo := !isActive(other) || !t.namesOf(other).has(sent.address)
		return other.id() != user.id() && t.everNamed[other.id()][sent.address] &&
			(isSinceLink("created_at") || hasLetGo && isSinceLink("updated_at"))
	})
}

// weighNames adds the evidence from the user's current names. A former name is no evidence.
func (t *transition) weighNames(e *evidence, sent *assertion) {
	if e.user.getBool("email_unverified") {
		return
	}
	names := t.namesOf(e.user)
	e.hasAddress = names.has(sent.address)
	if names.isPrimary(sent.address) {
		e.add(byAddress, true)
	}
	if slices.Contains(names.aliases, sent.address) {
		t.weighAlias(e, sent.address)
	}
	// A name with a different address can be a rename that SCIM has not sent yet. That does not explain a permanent ID that
	// happens to equal a name, or a user who signs in under another name.
	isExplained := sent.address == "" || names.has(sent.address) || sent.ids["NameID"] == "" && e.obstacle != recreatedAccount
	if e.hasUserName = names.isPrimary(sent.userName); e.hasUserName && e.user["source"] == "scim" && isExplained {
		e.add(byName, sent.address == "" && (sent.unverifiedAddress == "" || names.has(sent.unverifiedAddress)))
	}
}

// weighAlias adds the evidence from an alias, unless another user has or had that address.
func (t *transition) weighAlias(e *evidence, alias string) {
	isCertain := true
	for id, names := range t.everNamed {
		if id == e.user.id() || !names[alias] {
			continue
		}
		if t.before.findUser(id) != nil && !t.forgottenNames[id][alias] {
			return
		}
		isCertain = false
	}
	e.add(byAlias, isCertain)
}

// isPlausible reports whether nothing that was sent speaks against ending the sign-in as this user.
func (e *evidence) isPlausible(all []evidence, sent *assertion) bool {
	return e.possible != noEvidence && !e.excluded && !slices.ContainsFunc(all, func(other evidence) bool {
		isReplaced := other.user["deleted"] != nil && e.mayReplace(other, sent) ||
			!other.linked && !other.hasExternalID && e.joinedAfter(other)
		return e.yieldsToLeaver(other) && e.possible != byID || other.certain > e.possible && !other.excluded &&
			(other.certain == byID && !isReplaced || isActive(other.user) && (other.certain == byID || !e.isUnchanged))
	})
}

// joinedAfter reports whether SCIM or an owner created this user after another was deactivated.
func (e *evidence) joinedAfter(other evidence) bool {
	return !other.user.getBool("active") && e.user["source"] != "jit" && !e.user.getTime("created_at").Before(other.user.getTime("updated_at"))
}

// yieldsToLeaver reports whether a deactivated user fits the account better than this user, who has only its address. Either the
// leaver has the account's user name too, or the account is linked to the leaver and this user is no new hire.
func (e *evidence) yieldsToLeaver(other evidence) bool {
	return !other.user.getBool("active") && other.user["deleted"] == nil && !e.linked && !e.hasUserName && !other.excluded &&
		(other.hasUserName && other.user["source"] == "scim" && other.certain >= byAddress || other.linked && !e.joinedAfter(other))
}

// mayReplace reports whether this user may be a new record of a deleted one, or the duplicate that was kept.
func (e *evidence) mayReplace(deleted evidence, sent *assertion) bool {
	isProvisionedLater := e.user["source"] == "scim" && deleted.user["source"] != "scim" &&
		e.user.getTime("created_at").After(deleted.user.getTime("created_at"))
	return isProvisionedLater || e.wasCreatedAfter(deleted) || primaryEmail(deleted.user) == sent.address ||
		e.user["external_id"] != nil && e.user["external_id"] == deleted.user["external_id"]
}

// findReasonToRefuse returns the exception that allows refusing the sign-in although this user is active, or "" if there is
// none.
func (e *evidence) findReasonToRefuse(all []evidence) exception {
	if e.certain == noEvidence {
		return unrecognized
	}
	if e.hasMoved && e.certain != byID {
		return anotherConnection
	}
	if e.hasNextHolder && e.certain != byID {
		return ambiguous
	}
	for _, other := range all {
		switch {
		case other.keepsLink && isActive(other.user) && other.user.id() != e.user.id() && e.certain == byAddress && !e.hasUserName:
			return ambiguous // An account that changes to another user's primary address is refused; see docs/reference/linking.md.
		case other.user.id() == e.user.id() || other.possible == noEvidence:
		case isActive(other.user):
			if other.hasExternalID && other.obstacle == anotherConnection && (e.user["source"] != "scim" ||
				e.user["external_id"] != nil && !e.hasExternalID) {
				return anotherConnection // SCIM has given the account's ID to a user of that connection.
			}
			if other.possible >= e.certain && !(e.linked && e.certain == byID) || !e.linked && e.certain != byID {
				return ambiguous
			}
		case other.possible == byID && !e.succeeds(other), other.possible > e.certain,
			// A leaver's account may have been created again, so another ID makes room only for a newer user.
			other.hasUserName && other.hasAddress && (!other.excluded || e.isOlderThan(other)) && !e.hasUserName && e.certain != byID,
			other.possible == byName && e.certain == byName,
			e.certain != byID && e.yieldsToLeaver(other):
			return stoppedElsewhere
		}
	}
	// Only SCIM can move a user from one account to another.
	if e.linked || e.certain == byID && !e.excluded && e.obstacle != anotherConnection && e.user["source"] == "scim" &&
		(e.hasExternalID || e.obstacle != recreatedAccount) {
		return ""
	}
	return e.obstacle
}

// succeeds reports whether this user has taken the place of a removed user whom the account also identifies.
func (e *evidence) succeeds(removed evidence) bool {
	if removed.user["deleted"] != nil {
		isDeprovisioned := removed.hasExternalID && removed.user["source"] == "scim" && e.user["source"] != "scim"
		return e.linked && !isDeprovisioned || e.wasCreatedAfter(removed)
	}
	return e.certain == byID && e.user["source"] == "scim" && e.user["external_id"] == removed.user["external_id"]
}

func (e *evidence) isOlderThan(other evidence) bool {
	return e.user.getTime("created_at").Before(other.user.getTime("created_at"))
}

// wasCreatedAfter reports whether this user was created after another was deleted. A leaver's account never blocks such a user,
// who may be the same person.
func (e *evidence) wasCreatedAfter(deleted evidence) bool {
	return e.user.getTime("created_at").After(deleted.user.getObject("deleted").getTime("at"))
}
