package guarantees

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
)

// A twinPair is an invited or just-in-time user, and a SCIM user with one of their addresses in the organization's domains,
// their externalId, or the ID of their account.
type twinPair struct{ twin, provisioned string }

// twinModel records the pairs whose SCIM user has left, and those that an owner has called different people. A value is false if the
// model cannot be sure, as after a restore without a copy.
type twinModel struct {
	stoppedTwins, separatedTwins map[twinPair]bool
}

func newTwinModel() twinModel {
	return twinModel{stoppedTwins: map[twinPair]bool{}, separatedTwins: map[twinPair]bool{}}
}

// isStoppedTwin reports whether a user must wait for an answer, and whether they may.
func (m *twinModel) isStoppedTwin(id string) (must, may bool) {
	for pair, isSure := range m.stoppedTwins {
		if pair.twin == id {
			must, may = must || isSure, true
		}
	}
	return must, may
}

// ownAddressesOf returns a user's addresses and user name, as far as they are in the organization's domains.
func (o *observation) ownAddressesOf(user object) []string {
	addresses := append(user.getStrings("emails"), strings.ToLower(user.getString("user_name")))
	return slices.DeleteFunc(addresses, func(address string) bool {
		return !strings.Contains(address, "@") || !slices.Contains(o.organizationRecord().getStrings("domains"), domainOf(address))
	})
}

// areTwins reports whether an observation proves that two users are twins, and whether they may be. The API hides an account's second ID.
func (o *organization) areTwins(seen *observation, user, provisioned object) (must, may bool) {
	if user["source"] != "invited" && user["source"] != "jit" || user["invitation"] != nil || !isActiveAtSource(user) || provisioned == nil {
		return false, false
	}
	id := provisioned.getString("external_id")
	isShared := func(address string) bool { return slices.Contains(seen.ownAddressesOf(provisioned), address) }
	links := seen.filterResources("link", fieldIs("user", user.id()))
	hasAccount := slices.ContainsFunc(links, func(link object) bool { return hasSubject(link, id) })
	must = slices.ContainsFunc(seen.ownAddressesOf(user), isShared) || id != "" && (hasAccount || user["external_id"] == id)
	may = must || id != "" && slices.ContainsFunc(o.accounts[user.id()], func(a *knownAccount) bool { return slices.Contains(a.values(), id) })
	isSure, wasSeparated := o.separatedTwins[twinPair{user.id(), provisioned.id()}]
	wasDeclined := slices.ContainsFunc(o.differences, func(d *difference) bool {
		return d.user == provisioned.id() && slices.ContainsFunc(o.accounts[user.id()], func(a *knownAccount) bool { return a.subject() == d.subject() })
	})
	return must && !wasSeparated && !wasDeclined, may && !isSure
}

// isLastOwner reports whether the organization would have no owner without a user.
func (t *transition) isLastOwner(user object) bool {
	others := t.after.filterResources("user", fieldIs("role", "owner"), isActive, fieldIs("invitation", nil), fieldIsNot("id", user.id()),
		fieldIsNot("source", "root"))
	return user["role"] == "owner" && len(others) == 0 && t.after.organizationRecord().getString("root_email") == ""
}

// isBlockedByOwner reports whether an owner has just blocked a SCIM user, directly or with an answer.
func (t *transition) isBlockedByOwner(old object) bool {
	isByOwner := t.action.operation == do.BlockUser.Spec.ID || t.action.operation == do.ResolveHold.Spec.ID
	return isByOwner && old["source"] == "scim" && !old.getBool("blocked") && t.after.findResource("user", old.id()).getBool("blocked")
}

// recordStoppedTwins finds the twins of the users whom the identity provider has just removed, or an owner has blocked.
func (t *transition) recordStoppedTwins() {
	for _, leaver := range t.before.resources["user"] {
		id, now := leaver.id(), t.after.findResource("user", leaver.id())
		hasLeft := (id == t.removed || slices.Contains(t.removedByRun, id)) && (now == nil || isActiveAtSource(leaver))
		if !hasLeft && !t.isBlockedByOwner(leaver) {
			continue
		}
		for _, user := range t.before.filterResources("user", fieldIsNot("id", id)) {
			must, may := t.areTwins(t.before, user, leaver)
			_, isRenamedTwin := t.areTwins(t.before, user, t.after.findUser(id))
			after := t.after.findResource("user", user.id())
			if pair := (twinPair{user.id(), id}); (may || isRenamedTwin) && after != nil {
				// A run has many commands, and may take the twin over first.
				t.stoppedTwins[pair] = t.stoppedTwins[pair] || must && after["source"] != "scim" && !t.isLastOwner(after)
			}
		}
	}
}

// checkTwins checks that a leaver's twin has no access until an owner answers or the leaver returns, and that nobody else waits for that.
func (t *transition) checkTwins() {
	if t.organization == t.target {
		t.recordStoppedTwins()
		for _, pair := range t.answersTwins {
			if delete(t.stoppedTwins, pair); t.separatesTwins {
				t.separatedTwins[pair] = true
			}
		}
	}
	if t.deletedWithoutCopy {
		t.forgetTwinsSinceBackup()
	}
	maps.DeleteFunc(t.stoppedTwins, func(pair twinPair, _ bool) bool { return t.isBackAtProvider(pair.provisioned) })
	for _, user := range t.after.resources["user"] {
		must, may := t.isStoppedTwin(user.id())
		switch isUnconfirmed := user.getBool("unconfirmed"); {
		case must && !isUnconfirmed:
			t.fail(leavers, "the twin of a removed or blocked user has access", "%s", t.describe(user))
		case must:
			t.succeeded["twin of a leaver"]++
		case !may && isUnconfirmed && t.describeQuestion(t.organization, user.id())["cause"] == "twin_of_leaver":
			t.fail(noLockOut, "a user waits as a leaver's twin, and is none", "%s", t.describe(user))
		}
	}
}

// isBackAtProvider reports whether a user has just become active, and not through an owner's restore.
func (t *transition) isBackAtProvider(id string) bool {
	old := t.before.findResource("user", id)
	isByProvider := strings.HasPrefix(t.action.operation, "SCIM ") || t.run != nil || old != nil && isActiveAtSource(old)
	return isByProvider && !t.deletedWithoutCopy && !isActive(old) && isActive(t.after.findResource("user", id))
}

// forgetTwinsSinceBackup covers a restore without a copy, which brings back the backup's questions and answers.
func (t *transition) forgetTwinsSinceBackup() {
	for _, pairs := range []map[twinPair]bool{t.stoppedTwins, t.separatedTwins} {
		for pair := range pairs {
			pairs[pair] = false
		}
	}
	for _, user := range t.after.allUsers() {
		if t.backup.findUser(user.id()).getBool("unconfirmed") {
			t.stoppedTwins[twinPair{twin: user.id()}] = false
		}
	}
}

// answerAboutTwin says truthfully whether a user is the person who has left.
func (sc *stepContext) answerAboutTwin(hold object) {
	id, intent := hold.id(), ownersWord{}
	others := candidateIDs(hold) // They lack an erased leaver, whom the owner still knows.
	for pair := range sc.stoppedTwins {
		if pair.twin == id {
			intent.answersTwins = append(intent.answersTwins, pair)
			if sc.now.findUser(pair.provisioned) == nil {
				others = append(others, pair.provisioned)
			}
		}
	}
	usesTwin := func(p *person) bool { return slices.Contains(sc.holders[id], p) }
	answer := "same_person"
	if !slices.ContainsFunc(others, func(leaver string) bool { return slices.ContainsFunc(sc.holders[leaver], usesTwin) }) {
		answer, intent.separatesTwins = "different_person", true
		intent.answersTwins = slices.DeleteFunc(intent.answersTwins, func(pair twinPair) bool {
			isAsked := slices.Contains(candidateIDs(hold), pair.provisioned) || sc.now.findUser(pair.provisioned) == nil
			if !isAsked && !sc.stoppedTwins[pair] {
				delete(sc.stoppedTwins, pair)
			}
			return !isAsked
		})
	}
	sc.requireResolved(hold, sc.resolve(hold, intent, object{"answer": answer}))
	if user := sc.now.findUser(id); isActive(user) != intent.separatesTwins {
		sc.fail(noLockOut, "the answer about a twin had the wrong effect", "%s: %s", answer, sc.describe(user))
	}
	sc.succeeded["answer about a twin"]++
}

// createTwins lets SCIM create a person under another address, and then send the address of their invited or just-in-time user.
func (sc *stepContext) createTwins(p *person) (twin, provisioned object) {
	if sc.pickUserOf(p) == nil {
		s := sc.newSubstep().withActor(operator)
		s.next.about = p
		s.runOperation(do.InviteUser.Spec, object{"email": p.email()})
	}
	twin = sc.now.findResource("user", sc.newSubstep().signIn(p))
	if twin == nil || twin["source"] == "scim" {
		return nil, nil
	}
	name := sc.pickFreeMailbox(p.mailbox.domain).String()
	resource := object{"schemas": []string{"urn:ietf:params:scim:schemas:core:2.0:User"}, "userName": name, "active": true}
	s := sc.newSubstep()
	s.next.about = p
	s.callSCIM(http.MethodPost, "Users", "", resource)
	created := sc.now.filterResources("user", fieldIs("user_name", name), fieldIs("source", "scim"))
	if len(created) == 0 {
		return nil, nil
	}
	id := created[0].id()
	resource["emails"] = []object{{"value": primaryEmail(twin), "primary": true}}
	if sc.randomBool(30) {
		resource["emails"] = []object{{"value": name, "primary": true}, {"value": primaryEmail(twin)}}
	}
	sc.newSubstep().withExplicitChoices(id).callSCIM(http.MethodPut, "Users", id, resource)
	return sc.now.findResource("user", twin.id()), sc.now.findResource("user", id)
}

// separateTwins checks that a pair is listed, and says ahead of a departure that they are different people.
func (sc *stepContext) separateTwins(twin, provisioned object) {
	if must, _ := sc.areTwins(sc.now, twin, provisioned); !must || twin.getBool("unconfirmed") {
		return
	}
	s := sc.newSubstep().withActor(operator)
	hold := s.describeQuestion(sc.organization, twin.id())
	if hold["cause"] != "twin" || !slices.Contains(candidateIDs(hold), provisioned.id()) {
		sc.fail(leavers, "nobody is asked about twins", "%s", sc.describe(twin, provisioned))
	}
	intent := ownersWord{separatesTwins: true}
	for _, id := range candidateIDs(hold) {
		intent.answersTwins = append(intent.answersTwins, twinPair{twin.id(), id})
	}
	s.requireResolved(hold, s.resolve(hold, intent, object{"answer": "different_person"}))
}

// removeTwin removes or blocks one of a person's two users, and then tries one of the things that can follow.
func (sc *stepContext) removeTwin() {
	p := sc.pickPerson()
	twin, provisioned := sc.createTwins(p)
	if twin == nil || provisioned == nil {
		return
	}
	if sc.randomBool(20) {
		sc.separateTwins(twin, provisioned)
	}
	if sc.randomBool(30) {
		sc.next.blocks = provisioned.id()
		sc.runOperation(do.BlockUser.Spec, nil, provisioned.id())
	} else {
		sc.removeUser(provisioned)
	}
	s := sc.newSubstep()
	pick(sc,
		func() { s.bringBack(provisioned.id()) },
		func() { s.answerTruthfully(twin.id()) }, func() { s.updateUser(provisioned) }, func() { s.provision(p) },
		s.deleteAndRestore, s.moveOrganization, func() {},
	)()
	sc.maybeSignIn(p)
}

func TestTwin_waitsUnlessAnOwnerHasAnswered(t *testing.T) {
	t.Parallel()
	for _, isSeparated := range []bool{false, true} {
		runScript(t, 1, func(sc *stepContext) {
			p := sc.newPerson(mailbox{sc.handles[6], sc.people[3].mailbox.domain})
			sc.linkByName(p, (*person).staffNumber)
			twin, provisioned := sc.createTwins(p)
			if isSeparated {
				sc.separateTwins(twin, provisioned)
			}
			sc.deactivate(provisioned)
			if got := sc.newSubstep().signIn(p); (got == twin.id()) != isSeparated {
				t.Errorf("answered: %t; the sign-in gave the user %q", isSeparated, got)
			}
			sc.newSubstep().answerTruthfully(twin.id())
		})
	}
}
