package guarantees

import (
	"maps"
	"slices"
	"strings"
	"time"
)

// hashRetention is how long the product recognizes a person after their erasure.
const hashRetention = 400 * 24 * time.Hour

// decisionModel records the decisions that outlive a user or a connection.
type decisionModel struct {
	blockedPeople []*blockedPerson
	suspects      map[string][]*blockedPerson // whom each new user matches, until an owner answers
	differences   []*difference
	erasedAt      map[string]time.Time // by user ID
	formerDomains map[string]string    // by the domain to which users were moved
}

func newDecisionModel() decisionModel {
	return decisionModel{suspects: map[string][]*blockedPerson{}, erasedAt: map[string]time.Time{}, formerDomains: map[string]string{}}
}

// A blockedPerson is what identifies the person behind a block.
type blockedPerson struct {
	user        string
	addresses   map[string]bool // the primary addresses that the user had while blocked
	externalIDs map[string]bool // likewise
	formers     []string        // the person's earlier blocked users
	isLifted    bool
	mayBeBack   bool // a restore without a copy may have undone the unblocking
}

// A difference is an owner's word that an account is not a user's.
type difference struct {
	*assertion
	user        string
	isWithdrawn bool
}

func (t *transition) areHashesKept(user string) bool {
	at, isErased := t.erasedAt[user]
	return !isErased || t.clock.Now().Before(at.Add(hashRetention))
}

func (m *decisionModel) findBlockedPerson(user string) *blockedPerson {
	i := slices.IndexFunc(m.blockedPeople, func(b *blockedPerson) bool { return b.user == user && !b.isLifted })
	if i < 0 {
		return nil
	}
	return m.blockedPeople[i]
}

// recordBlockedPeople must run after checkBlock has seen every user.
func (t *transition) recordBlockedPeople() {
	for _, b := range t.blockedPeople {
		_, isBlocked := t.blocked[b.user]
		b.isLifted = b.isLifted || !isBlocked
		b.mayBeBack = b.mayBeBack || t.deletedWithoutCopy
		if deleted := t.after.findResource("deleted user", b.user); deleted != nil && t.action.operation == do.MoveUsersToDomain.Spec.ID {
			b.addresses[primaryEmail(deleted)] = true // A block follows a deleted user to another domain.
		}
	}
	for _, user := range t.after.filterResources("user", fieldIs("blocked", true)) {
		b := t.findBlockedPerson(user.id())
		if b == nil {
			b = &blockedPerson{user: user.id(), addresses: map[string]bool{}, externalIDs: map[string]bool{}}
			t.blockedPeople = append(t.blockedPeople, b)
		}
		for _, name := range []string{user.getString("user_name"), primaryEmail(user)} {
			if strings.Contains(name, "@") {
				b.addresses[name] = true
			}
		}
		if id := user.getString("external_id"); id != "" {
			b.externalIDs[id] = true
		}
		for _, former := range t.findBlockedPredecessors(user) {
			maps.Copy(b.addresses, former.addresses)
			maps.Copy(b.externalIDs, former.externalIDs)
			b.formers, former.isLifted = append(append(b.formers, former.user), former.formers...), true
		}
	}
}

// findBlockedPredecessors returns the blocked people of whom the action has said that they are a user: by superseding their user,
// or by an owner's answer.
func (t *transition) findBlockedPredecessors(user object) []*blockedPerson {
	return slices.DeleteFunc(slices.Clone(t.blockedPeople), func(b *blockedPerson) bool {
		if b.isLifted || t.after.findResource("user", b.user) != nil {
			return true
		}
		isSuperseded := t.before.findUser(user.id()) == nil && t.before.findResource("user", b.user) != nil && t.unblocks == "" && t.declines == nil
		return !isSuperseded && (t.identifies != user.id() || !slices.Equal(t.suspects[user.id()], []*blockedPerson{b}))
	})
}

// matchBlockedPeople returns the blocked people whom a new user surely matches, and reports whether they may match one at all.
func (t *transition) matchBlockedPeople(user object) (sure []*blockedPerson, isPossible bool) {
	names, created := namesOf(user), t.links()[user.id()]
	spellings := []string{names.userName, names.address, t.formerName(names.userName), t.formerName(names.address)}
	for _, b := range t.blockedPeople {
		isSure := slices.ContainsFunc(spellings, func(name string) bool { return b.addresses[name] }) || b.externalIDs[user.getString("external_id")]
		mayMatch := isSure || created != nil && slices.ContainsFunc(created.values(), func(value string) bool { return b.externalIDs[value] })
		for _, id := range append([]string{b.user}, b.formers...) {
			for _, a := range t.accounts[id] {
				hasID := a.idSource != "" && user["external_id"] == a.subject()
				isSure = isSure || a.isRemembered() && (hasID && len(a.subject()) >= 16 || a.idSource == "" && names.isPrimary(a.nameID))
				mayMatch = mayMatch || slices.ContainsFunc(a.values(), func(value string) bool {
					return slices.Contains(spellings, value) || user["external_id"] == value || created != nil && slices.Contains(created.values(), value)
				})
			}
		}
		isPossible = isPossible || mayMatch && (!b.isLifted || b.mayBeBack)
		isRuledOut := created != nil && t.isDifferentPerson(created.assertion, b.user)
		if isSure && !b.isLifted && t.areHashesKept(b.user) && !isRuledOut {
			sure = append(sure, b)
		}
	}
	return sure, isPossible
}

// checkBlockedPerson checks that a new user who matches a blocked person has no access until an owner answers, and that nobody else
// waits for that answer. It reports whether the user waits.
func (t *transition) checkBlockedPerson(user object) bool {
	id := user.id()
	waits := user.getBool("unconfirmed") && t.describeQuestion(t.organization, id)["cause"] == "blocked_person"
	_, waited := t.suspects[id]
	switch isNew := t.before.findUser(id) == nil || t.hasReturned(user) && !t.before.findUser(id).getBool("unconfirmed"); {
	case t.deletedWithoutCopy:
		if delete(t.suspects, id); waits { // The backup is from before the answer.
			t.suspects[id] = nil
		}
	case isNew:
		sure, isPossible := t.matchBlockedPeople(user)
		if len(sure) > 0 && !waits && !user.getBool("blocked") {
			t.fail(revocations, "a blocked person has a new user, and nobody is asked", "%s", t.describe(user))
		}
		if waits && !isPossible {
			t.fail(noLockOut, "a new user who matches no blocked person is unconfirmed", "%s", t.describe(user))
		}
		if waits {
			t.suspects[id] = sure
			t.succeeded["new user who matches a blocked person"]++
		}
	case waits && !waited && t.before.findResource("user", id) != nil:
		t.fail(noLockOut, "an existing user is taken for a blocked person", "%s", t.describe(user))
	case waited && !waits && t.identifies != id && !slices.Contains(t.confirms, id):
		isBlocked := func(b *blockedPerson) bool { _, ok := t.blocked[b.user]; return ok }
		if t.unblocks == "" || slices.ContainsFunc(t.suspects[id], isBlocked) {
			t.fail(revocations, "the question about a blocked person has ended without an answer", "%s", t.describe(user))
		}
	}
	return waits
}

// describeQuestion returns the question with a reference, or the one about an unconfirmed user.
func (w *world) describeQuestion(o *organization, id string) object {
	return w.runAsOperator(o.region, do.GetHold.Spec, nil, o.id, id).decodeJSON()
}

func (m *decisionModel) isDifferentPerson(sent *assertion, user string) bool {
	return slices.ContainsFunc(m.differences, func(d *difference) bool {
		return !d.isWithdrawn && d.user == user && isSameAccount(d.assertion, sent)
	})
}

// describes reports whether an entry in the list of refused accounts may be that of the answer. An erasure removes the address.
func (d *difference) describes(entry object) bool {
	return slices.Contains(entry.getStrings("users"), d.user) && slices.Contains([]string{"", d.email()}, entry.getString("email"))
}

func (a *assertion) email() string { return a.address + a.unverifiedAddress }

func (t *transition) recordDifferences() {
	if t.organization != t.target {
		return
	}
	for _, d := range t.differences {
		linked := t.links()[d.user]
		isLinked := linked != nil && linked.issuer == d.issuer && linked.subject() == d.subject()
		d.isWithdrawn = d.isWithdrawn || isLinked || d.describes(t.before.findResource("refused account", t.allows))
	}
	if t.declines != nil {
		t.declined = append(t.declined, t.declines.assertion)
		for _, d := range t.differences {
			if isSameAccount(d.assertion, t.declines.assertion) { // All answers about an account share one entry, with its latest address.
				d.assertion = t.declines.assertion
			}
		}
		for _, user := range t.declines.candidates {
			t.differences = append(t.differences, &difference{assertion: t.declines.assertion, user: user})
		}
	}
}

// checkDeclinedAccount checks that an account is listed as a different person only at an owner's request.
func (t *transition) checkDeclinedAccount(entry object) {
	if !slices.ContainsFunc(t.differences, func(d *difference) bool { return d.describes(entry) }) {
		t.fail(noLockOut, "an account is declined without an owner's request", "%s", mustEncodeJSON(entry))
	}
}

// checkDifferences checks that the answer "different person" stays in force, and that owners can take it back while the account has no user.
func (t *transition) checkDifferences() {
	for _, d := range t.differences {
		if d.isWithdrawn = d.isWithdrawn || t.after.findUser(d.user) == nil; d.isWithdrawn {
			continue
		}
		hasOwnUser := slices.ContainsFunc(t.after.resources["user"], func(user object) bool {
			return user.id() != d.user && namesOf(user).isPrimary(d.email())
		})
		if !hasOwnUser && !slices.ContainsFunc(t.after.resources["refused account"], d.describes) {
			t.fail(revocations, "the answer that an account is a different person is gone", "%v", d.assertion)
		}
	}
}

func (t *transition) recordErasureTimes() {
	for id := range t.erased {
		if _, known := t.erasedAt[id]; !known {
			t.erasedAt[id] = t.clock.Now()
		}
	}
}

// checkNotErased checks that the account of a new user was not linked to a user whose hashes the product still has.
func (t *transition) checkNotErased(sent *assertion) {
	for id := range t.erased {
		if t.areHashesKept(id) && slices.ContainsFunc(t.accounts[id], func(a *knownAccount) bool {
			return a.isRemembered() && a.issuer == sent.issuer && a.idSource == sent.idSource && a.subject() == sent.subject()
		}) {
			t.fail(leavers, "the account of an erased user got a new user", "%s", t.describeSignIn())
		}
	}
}

// mayBeErasedOrBlocked reports whether an erased user had the account, or a blocked person its address. No other address counts.
func (t *transition) mayBeErasedOrBlocked(sent *assertion) bool {
	for id := range t.erased {
		if t.mayBeLinkedTo(object{"id": id}, sent) || sent.idSource != "" && t.everNamed[id][sent.subject()] {
			return true
		}
	}
	_, isBlocked := t.matchBlockedPeople(object{"user_name": sent.userName, "emails": []any{sent.address}, "external_id": sent.externalID()})
	return isBlocked
}

// isHeldFor reports whether the sign-in's question has one of the causes.
func (t *transition) isHeldFor(causes ...string) bool {
	return slices.Contains(causes, t.describeQuestion(t.organization, t.signIn.reference).getString("cause"))
}
