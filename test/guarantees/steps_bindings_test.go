package guarantees

import (
	"cmp"
	"maps"
	"slices"
)

// answerGoogleQuestion answers the question of a run as an owner would who knows everybody. Unlike a held sign-in, it can be about
// an account that is suspended or deleted.
func (sc *stepContext) answerGoogleQuestion(hold object, h *heldSignIn) {
	users := sc.now.filterResources("user", sc.belongsTo(h.person))
	if active := slices.DeleteFunc(slices.Clone(users), isRemoved); len(active) > 0 {
		users = active
	}
	switch isCurrent := h.subject() == h.person.accountID(); {
	case !isCurrent:
		sc.refuse(hold, h)
	case len(users) > 0:
		sc.bindAccount(hold, h, pick(sc, users...))
	case slices.ContainsFunc(sc.now.resources["deleted user"], sc.belongsTo(h.person)):
		sc.refuse(hold, h)
	default:
		sc.separateAccount(hold, h)
	}
}

// boundByAnswer returns the account of a run's question. The answer binds it, and only a sign-in links it.
func (h *heldSignIn) boundByAnswer() *knownAccount {
	return &knownAccount{assertion: h.assertion, person: h.person, state: unknown}
}

// bindAccount answers "same person". For an owner, only the person can tell the reference, and their sign-in may settle the question.
func (sc *stepContext) bindAccount(hold object, h *heldSignIn, user object) {
	answer := object{"answer": "same_person", "user": user.id()}
	intent := ownersWord{linked: map[string]*knownAccount{user.id(): h.boundByAnswer()}}
	if user["role"] == "owner" && sc.resolve(hold, intent, maps.Clone(answer)).isSuccess() {
		sc.fail(owners, "an account was bound to an owner without its reference", "%s", mustEncodeJSON(hold))
	}
	answer["reference"] = cmp.Or(hold.getString("reference"), sc.references[hold.id()])
	answered := sc.resolve(hold, intent, answer)
	if !answered.isSuccess() && hold["reference"] == nil {
		sc.newSubstep().signIn(h.person)
		return
	}
	if !answered.isSuccess() && sc.isLinkedToBlockedUser(h.subject()) {
		return
	}
	sc.requireResolved(hold, answered)
	if sc.now.accountOf[user.id()] != h.subject() {
		sc.fail(noLockOut, "an answer did not bind the account", "%s", mustEncodeJSON(hold))
	}
	if answered.decodeJSON().getBool("signs_in") {
		sc.expectSignInAs(answered.decodeJSON(), h.person, h.assertion)
	}
}

func (o *organization) isLinkedToBlockedUser(account string) bool {
	return slices.ContainsFunc(o.findUsersOf(o.now, account), fieldIs("blocked", true))
}

// separateAccount answers "different person", and frees the address. The next run must not ask again, nor keep the account out.
func (sc *stepContext) separateAccount(hold object, h *heldSignIn) {
	holders := slices.DeleteFunc(hold.getObjects("candidates"), func(c object) bool { return !c.getBool("has_address") })
	intent := ownersWord{separates: h.subject(), declines: declining(hold, h)}
	var answered response
	if len(holders) == 1 {
		if p := sc.personOf(sc.now.findUser(holders[0].getString("user"))); p.employed {
			answered = sc.resolve(hold, intent, object{"answer": "different_person", "holder_email": p.email()})
		}
	}
	if !answered.isSuccess() {
		answered = sc.resolve(hold, intent, object{"answer": "different_person", "delete_holder": len(holders) > 0})
	}
	if !answered.isSuccess() && slices.ContainsFunc(holders, fieldIs("state", "blocked")) {
		return
	}
	sc.requireResolved(hold, answered)
	if sc.workspace.stoppedRun != nil {
		return
	}
	run := sc.runGoogleSync(sc.pickHarmlessFault(), nil)
	isAnswered := func(user string) bool { return slices.Contains(h.candidates, user) }
	if again := candidateIDs(sc.now.findHoldOf(h.subject())); run.isFaultFree() && len(again) > 0 && isAnswered(again[0]) && len(again) == 1 {
		sc.fail(noLockOut, "a run repeats a question that was answered", "%s", mustEncodeJSON(hold))
	}
	if isAnswered(sc.now.findBoundUser(h.subject()).id()) {
		sc.fail(rightPerson, "a run bound an account against an owner's answer", "%s", mustEncodeJSON(hold))
	}
}

// answerGoogleQuestions answers what runs have asked, sometimes in bulk first.
func (sc *stepContext) answerGoogleQuestions() {
	if sc.randomBool(50) {
		sc.newSubstep().answerCauseInBulk("google_account")
	}
	for _, hold := range sc.now.holds {
		if isGoogleQuestion(hold) {
			sc.newSubstep().answerTruthfully(hold.id())
		}
	}
}

// hireAtGoogle adds a person who is in one group. Somebody else leaves if the organization would grow too large.
func (sc *stepContext) hireAtGoogle(domain string) *person {
	if len(sc.employees()) >= 7 {
		leaver := sc.pickPerson()
		leaver.employed = false
		sc.note("%v has left", leaver)
	}
	p := sc.newPerson(sc.pickFreeMailbox(domain))
	sc.assignLogin(p, p.login)
	sc.note("%v was hired as %s", p, p.email())
	sc.toggleGoogleMember(p.accountID())
	return p
}

// addUserByAddress gives a person a user whom only the address connects with their account.
func (sc *stepContext) addUserByAddress(p *person) {
	s := sc.newSubstep().withActor(operator)
	s.next.about = p
	invited := s.runOperation(do.InviteUser.Spec, object{"email": p.email()}).decodeJSON().id()
	// A run replaces a pending invitation. The conversion ends it without a sign-in.
	if s.runOperation(do.ConvertUsers.Spec, object{"ids": []string{invited}, "to": "scim"}).isSuccess() {
		sc.converted[invited] = true
	}
}

// addUserWithoutID gives a new hire such a user before a run sees their account. Sometimes the address then passes to a successor,
// or the account is suspended.
func (sc *stepContext) addUserWithoutID() {
	p := sc.hireAtGoogle(sc.domains()[1])
	sc.addUserByAddress(p)
	switch roll := sc.rng.IntN(100); {
	case roll < 35:
		p.employed = false
		successor := sc.newPerson(p.mailbox)
		sc.assignLogin(successor, p.login)
		sc.note("%v has left, and %v was hired with the same names", p, successor)
		sc.toggleGoogleMember(successor.accountID())
	case roll < 55:
		sc.suspend(p)
	}
}

// raiseAndAnswerQuestions lets a run ask about a new hire. Sometimes Google changes, or the candidate is removed, before the answer.
func (sc *stepContext) raiseAndAnswerQuestions() {
	sc.addUserWithoutID()
	sc.runGoogleSync(sc.pickHarmlessFault(), nil)
	switch roll := sc.rng.IntN(100); {
	case roll < 15:
		sc.changeAtGoogle()
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
	case roll < 30:
		sc.newSubstep().removeAsOwner(sc.now.findResource("user", pick(sc, candidateIDs(pick(sc, sc.now.holds...))...)))
	}
	sc.answerGoogleQuestions()
	sc.syncWithGoogle()
}

// startAgain connects anew, so that a first plan has users to match. Sometimes Google changes between the plan and its approval.
func (sc *stepContext) startAgain() {
	sc.newSubstep().withActor(operator).disconnectGoogle()
	sc.addUserWithoutID()
	if sc.connectGoogle(); sc.now.sync == nil {
		return
	}
	sc.newSubstep().withActor(operator).selectAtGoogle()
	sc.runGoogleSync(sc.pickHarmlessFault(), nil)
	matches, isUnchanged := sc.workspace.shown.matches, sc.randomBool(50)
	if !isUnchanged {
		pick(sc, sc.changeAtGoogle, sc.addUserWithoutID)()
	}
	sc.newSubstep().withActor(operator).approveGooglePlan()
	if run := sc.runGoogleSync(sc.pickHarmlessFault(), nil); run.isFaultFree() && isUnchanged {
		for _, user := range matches {
			if sc.now.accountOf[user.user] == "" {
				sc.fail(previews, "an approval did not bind a match of its plan", "%v", user)
			}
		}
	}
}

// leaveWhileRemovalsWait deletes the accounts of two users at once, and then those of two others, one after the other. The first
// two must wait, the third must not wait for them, and the fourth counts together with the third.
func (sc *stepContext) leaveWhileRemovalsWait() {
	sc.lowerGuard()
	sc.newSubstep().withActor(operator).runOperation(do.UpdateGoogleSync.Spec, object{"everybody": true, "patterns": []string{}})
	for range 2 { // Whatever has happened earlier must neither wait nor count.
		sc.runGoogleSync(sc.pickHarmlessFault(), nil)
		if sc.now.sync.getString("plan") == "" {
			break
		}
		sc.newSubstep().withActor(operator).approveGooglePlan()
	}
	sc.newSubstep().passDays(2)
	people := slices.DeleteFunc(sc.employees(), func(p *person) bool { return !isActive(sc.now.findBoundUser(p.accountID())) })
	if len(people) < 4 || sc.now.sync.getString("plan") != "" || !sc.now.exceedsGuard(2) {
		return
	}
	sc.rng.Shuffle(len(people), func(i, j int) { people[i], people[j] = people[j], people[i] })
	for _, leaving := range [][]*person{people[:2], people[2:3], people[3:4]} {
		for _, p := range leaving {
			p.employed, p.absence = false, accountDeleted
			sc.note("the account of %v is deleted", p)
		}
		if !sc.runGoogleSync(sc.pickHarmlessFault(), nil).isFaultFree() {
			break
		}
		if leaving[0] == people[2] && isActive(sc.now.findBoundUser(people[2].accountID())) {
			sc.fail(leavers, "a removal waits for unrelated ones", "%s", mustEncodeJSON(sc.now.sync))
		}
		sc.succeeded["removal beside one that waits"]++
	}
	for _, p := range people[sc.rng.IntN(2):4] { // Other steps need several employees.
		sc.restoreGoogleAccount(p)
	}
}
