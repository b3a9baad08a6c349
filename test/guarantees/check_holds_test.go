package guarantees

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"
)

// holdModel records the questions to the owners, and what owners have decided.
type holdModel struct {
	held     map[string]*heldSignIn // by the ID of the hold
	declined []*assertion           // the accounts that are none of their candidates'
	refused  map[string]*assertion  // by the ID of the refused account
	// everRefused also holds the accounts that were allowed again. A restore without a copy may refuse them again.
	everRefused map[string]*assertion

	blocked map[string]string // the externalId of each blocked user, by user ID; it outlasts the user
	// absentAs holds the externalId that a user had at their deactivation, until their next sign-in.
	absentAs map[string]string
	// successors holds the person whom an unconfirmed user's record describes, if SCIM has given it to another.
	successors        map[string]*person
	references        map[string]string // what the page of a held sign-in has shown, by the ID of the hold
	isTakeoverAllowed bool
}

func newHoldModel() holdModel {
	return holdModel{
		held: map[string]*heldSignIn{}, refused: map[string]*assertion{}, everRefused: map[string]*assertion{},
		blocked: map[string]string{}, absentAs: map[string]string{}, successors: map[string]*person{}, references: map[string]string{},
	}
}

// A heldSignIn is the truth behind a hold.
type heldSignIn struct {
	*assertion
	person     *person
	candidates []string
}

func (w *world) listHolds(o *organization) []object {
	holds := w.runAsOperator(o.region, do.ListHolds.Spec, nil, o.id).decodeJSON().getObjects("held_sign_ins")
	slices.SortStableFunc(holds, func(a, b object) int { // A run asks all of its questions at once.
		subjects := strings.Compare(a.getObject("account").getString("subject"), b.getObject("account").getString("subject"))
		return cmp.Or(a.getTime("first_at").Compare(b.getTime("first_at")), subjects)
	})
	return holds
}

func candidateIDs(hold object) (ids []string) {
	for _, candidate := range hold.getObjects("candidates") {
		ids = append(ids, candidate.getString("user"))
	}
	return ids
}

func isAboutUser(hold object) bool {
	return hold["cause"] == "changed_external_id" || hold["cause"] == "blocked_person" || hold["cause"] == "twin_of_leaver"
}

// recordHold checks that the API lists a held sign-in, and records whose it is.
func (t *transition) recordHold() {
	attempt := t.signIn
	if attempt == nil || t.organization != t.target || !attempt.isHeld() || attempt.overtaken {
		return
	}
	holds := t.listHolds(t.organization)
	isOfAccount := func(hold object) bool {
		account := hold.getObject("account")
		stopsSignIn := hold["cause"] != "duplicate"
		return stopsSignIn && account["connection"] == attempt.sent.connection && hasSubject(account, attempt.sent.subject())
	}
	i := slices.IndexFunc(holds, isOfAccount)
	// If the account now gets an unconfirmed user, an earlier hold of the account is about its earlier values, or is the Google sync's.
	aboutUser := slices.IndexFunc(holds, fieldIs("id", attempt.refusal.getString("user")))
	isOfGoogleSync := i >= 0 && aboutUser >= 0 && holds[i]["cause"] == "google_account"
	if i < 0 || isOfGoogleSync || holds[i].getObject("account").getString("email") != attempt.sent.address+attempt.sent.unverifiedAddress {
		i = aboutUser
	}
	if i < 0 {
		t.fail(noLockOut, "a held sign-in is not listed", "%s %s", mustEncodeJSON(holds), t.describeSignIn())
		return
	}
	hold := holds[i]
	hasOwner := slices.ContainsFunc(hold.getObjects("candidates"), fieldIs("role", "owner"))
	switch shown := hold.getString("reference"); {
	case attempt.reference == "", !hasOwner && shown != attempt.reference:
		t.fail(noLockOut, "the person and the owner see different references", "%q and %q", attempt.reference, shown)
	case hasOwner && shown != "":
		t.fail(owners, "the API reveals the reference of an owner's hold", "%s", mustEncodeJSON(hold))
	}
	attempt.hold, t.references[hold.id()] = hold.id(), attempt.reference
	if !isAboutUser(hold) {
		t.held[hold.id()] = &heldSignIn{attempt.sent, attempt.person, candidateIDs(hold)}
	}
}

// hasSubject reports whether a link or a held account has a subject. With SAML, the API shows it after a prefix.
func hasSubject(account object, subject string) bool {
	return account["subject"] == subject || strings.HasSuffix(account.getString("subject"), ":"+subject)
}

// isSameAccount reports whether a refusal of one account applies to another. A NameID counts only together with its address.
func isSameAccount(a, b *assertion) bool {
	return a.issuer == b.issuer && a.idSource == b.idSource && a.subject() == b.subject() && (a.idSource != "" || a.address == b.address)
}

func (m *holdModel) isRefusedAccount(sent *assertion) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.refused)), func(a *assertion) bool { return isSameAccount(a, sent) })
}

// mayBeRefusedAccount also covers an account that was refused by its NameID, and has started to send an ID.
func (m *holdModel) mayBeRefusedAccount(sent *assertion) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(m.refused)), func(a *assertion) bool {
		return a.issuer == sent.issuer && slices.Contains(sent.values(), a.subject())
	})
}

func (m *holdModel) wasDeclined(sent *assertion) bool {
	return slices.ContainsFunc(m.declined, func(a *assertion) bool { return isSameAccount(a, sent) })
}

func (m *holdModel) isExternalIDBlocked(id string) bool {
	return id != "" && slices.Contains(slices.Collect(maps.Values(m.blocked)), id)
}

// checkRestrictions checks blocks, unconfirmed users and refused accounts.
func (t *transition) checkRestrictions() {
	t.recordBlocks()
	t.recordDifferences()
	t.recordRefusals()
	t.checkDifferences()
	t.recordAbsencesOfDeletedUsers()
	if t.deletedWithoutCopy {
		t.startAbsencesFromBackup()
	}
	var answered []string
	for _, user := range t.after.resources["user"] {
		t.checkBlock(user)
		if _, waited := t.suspects[user.id()]; t.checkBlockedPerson(user) {
			delete(t.absentAs, user.id())
		} else if waited {
			answered = append(answered, user.id())
		} else {
			t.checkAbsence(user)
		}
		if user.getBool("blocked") || user.getBool("unconfirmed") {
			t.checkRestrictedUser(user)
		}
	}
	t.recordBlockedPeople()
	for _, id := range answered {
		delete(t.suspects, id)
	}
}

func (t *transition) recordBlocks() {
	if t.organization != t.target {
		return
	}
	if _, isBlocked := t.blocked[t.blocks]; t.blocks != "" && !isBlocked {
		t.blocked[t.blocks] = t.after.findUser(t.blocks).getString("external_id")
	}
	if user := t.before.findUser(t.unblocks); user.getBool("blocked") {
		maps.DeleteFunc(t.blocked, func(id, externalID string) bool {
			isPredecessor := externalID != "" && externalID == user["external_id"] && t.before.findResource("user", id) == nil
			return id == user.id() || isPredecessor
		})
	}
}

// checkBlock checks that a user is blocked exactly if an owner has blocked them, an earlier user with their externalId, or the user
// whom they supersede. checkBlockedPerson covers a new user with their account or address.
func (t *transition) checkBlock(user object) {
	id, externalID := user.id(), user.getString("external_id")
	old := t.before.findResource("user", id)
	_, isBlocked := t.blocked[id]
	hasNewExternalID := old == nil || old["external_id"] != user["external_id"] || t.hasReturned(user)
	inherits := (hasNewExternalID || t.deletedWithoutCopy) && t.isExternalIDBlocked(externalID)
	isFromBackup := t.deletedWithoutCopy && user.getBool("blocked") && (t.backup.findUser(id).getBool("blocked") || t.backup.holdModel.isExternalIDBlocked(externalID))
	supersedes := old == nil && user.getBool("blocked") && slices.ContainsFunc(t.before.resources["user"], func(former object) bool {
		return former.getBool("blocked") && t.after.findResource("user", former.id()) == nil
	})
	switch {
	case (isBlocked || inherits) && !user.getBool("blocked"):
		t.fail(revocations, "a block does not apply", "%s", t.describe(user))
	case isBlocked && (t.deletedWithoutCopy || !hasNewExternalID): // The block keeps its externalId, although a backup has an earlier one.
	case isBlocked, inherits, isFromBackup, supersedes:
		t.blocked[id] = externalID
		if inherits && !isBlocked {
			t.succeeded["inherited block"]++
		}
	case user.getBool("blocked"):
		t.fail(noLockOut, "a user is blocked without an owner's request", "%s", t.describe(user))
	}
}

// checkAbsence checks that a user is unconfirmed exactly if their externalId has changed between a deactivation and their next sign-in.
func (t *transition) checkAbsence(user object) {
	id, externalID := user.id(), user.getString("external_id")
	if t.organization == t.target && t.signIn != nil && t.signIn.user == id {
		delete(t.absentAs, id)
	}
	if t.organization == t.target && slices.Contains(t.confirms, id) {
		t.absentAs[id] = externalID
	}
	if old := t.origin().findResource("user", id); old != nil && t.absentAs[id] == "" && (isRemoved(old) || isRemoved(user)) {
		t.absentAs[id] = old.getString("external_id")
	}
	former, isUnconfirmed := t.absentAs[id], user.getBool("unconfirmed")
	if _, mayBeTwin := t.isStoppedTwin(id); isUnconfirmed && mayBeTwin { // checkTwins covers the other question.
		isUnconfirmed = t.describeQuestion(t.organization, id)["cause"] != "twin_of_leaver"
	}
	switch {
	case former == unknownExternalID:
	case former != "" && externalID != "" && externalID != former && !isUnconfirmed:
		t.fail(rightPerson, "a user returned with another externalId, and nobody is asked", "was %s: %s", former, t.describe(user))
	case isUnconfirmed && (former == "" || former == externalID):
		t.fail(noLockOut, "a user is unconfirmed although their externalId has not changed", "%s", t.describe(user))
	}
	if t.organization == t.target && t.successor != nil && t.wasExplicitlyRequested(id) {
		t.successors[id] = t.successor
	}
	if p := t.successors[id]; p != nil && !isUnconfirmed {
		t.excuse(reusedDirectory)
		t.addHolder(id, p)
		delete(t.successors, id)
	}
}

const unknownExternalID = "?"

// startAbsencesFromBackup continues from the backup after a restore without a copy. That restore deactivates the users whom it
// deletes, and those whom the caller selects afterward.
func (t *transition) startAbsencesFromBackup() {
	t.absentAs = maps.Clone(t.backup.holdModel.absentAs)
	for _, old := range t.backup.resources["user"] {
		if id := old.id(); t.absentAs[id] == "" && (t.after.findResource("user", id) == nil || t.wasExplicitlyRequested(id)) {
			t.absentAs[id] = old.getString("external_id")
		}
	}
}

// recordAbsencesOfDeletedUsers covers a run that takes over a leaver, deactivates and deletes them. No observation shows that user
// while inactive.
func (t *transition) recordAbsencesOfDeletedUsers() {
	if t.run == nil {
		return
	}
	for _, user := range t.after.resources["deleted user"] {
		old := t.before.findResource("user", user.id())
		if old != nil && t.absentAs[user.id()] == "" && old["external_id"] != user["external_id"] {
			t.absentAs[user.id()] = old.getString("external_id")
		}
	}
}

// checkRestrictedUser checks that a blocked or unconfirmed user has no access, and that SCIM sees its own value.
func (t *transition) checkRestrictedUser(user object) {
	id := user.id()
	hasSession := len(t.after.filterResources("session", fieldIs("user", id))) > 0
	if user.getBool("active") || hasMoreAccess(user, nil) || hasSession {
		t.fail(revocations, "a blocked or unconfirmed user has access", "%s", mustEncodeJSON(user))
	}
	if browser := t.browsers[id]; browser != nil && t.sessionUser(t.organization, browser) == id {
		t.fail(revocations, "the browser of a blocked or unconfirmed user is signed in", "%s", id)
	}
	isAboutUser := t.removed == id || t.wasExplicitlyRequested(id)
	if !strings.HasPrefix(t.action.operation, "SCIM P") || !isAboutUser || t.response.status != http.StatusOK {
		return
	}
	t.succeeded["SCIM request for a restricted user"]++
	if want := t.removed != id; t.response.decodeJSON().getBool("active") != want || isActiveAtSource(user) != want {
		t.fail(previews, "SCIM does not see the status that it has set", "%s: %s", t.response.body, mustEncodeJSON(user))
	}
}

// recordRefusals checks that the list of refused accounts changes only at an owner's request.
func (t *transition) recordRefusals() {
	if t.organization == t.target {
		delete(t.refused, t.allows)
	}
	for _, account := range t.after.resources["refused account"] {
		id := account.id()
		switch {
		case t.refused[id] != nil:
		case account.getBool("declined"):
			t.checkDeclinedAccount(account)
		case t.refuses != nil:
			t.refused[id], t.everRefused[id] = t.refuses, t.refuses
		case t.deletedWithoutCopy && t.everRefused[id] != nil:
			t.refused[id] = t.everRefused[id]
		default:
			t.fail(noLockOut, "an account is refused without an owner's request", "%s", mustEncodeJSON(account))
		}
	}
	for id, account := range t.refused {
		if t.after.findResource("refused account", id) == nil {
			t.fail(revocations, "an account is no longer refused", "%v", account)
		}
	}
}

// isKeptByHold reports whether a marker is in a hold or a refusal that names no erased user. No erasure can find it there.
func (t *transition) isKeptByHold(marker string) bool {
	hasMarker := func(a *assertion) bool { return strings.Contains(strings.Join(a.values(), " ")+a.displayName, marker) }
	isErased := func(id string) bool { return t.erased[id] }
	namesErasedUser := func(a *assertion) bool {
		return slices.ContainsFunc(t.before.allUsers(), func(user object) bool { return isErased(user.id()) && namesOf(user).has(a.address) })
	}
	for _, h := range t.held {
		if hasMarker(h.assertion) && !slices.ContainsFunc(h.candidates, isErased) && !namesErasedUser(h.assertion) {
			return true
		}
	}
	for _, d := range t.differences {
		hadAddress := func(id string) bool { return t.everNamed[id][d.email()] }
		isInForce := !d.isWithdrawn && !t.erased[d.user]
		if isInForce && strings.Contains(d.email(), marker) && !slices.ContainsFunc(slices.Collect(maps.Keys(t.erased)), hadAddress) {
			return true
		}
	}
	return slices.ContainsFunc(slices.Collect(maps.Values(t.everRefused)), func(a *assertion) bool {
		return strings.Contains(a.address+a.unverifiedAddress, marker) && !namesErasedUser(a)
	})
}
