package guarantees

import "slices"

// A leaver is a person whose user the identity provider has deactivated or deleted.
type leaver struct {
	user object // as it was before the removal
	// spared holds the IDs of other users through which the person may have access: their own that were already active and
	// are no twin who must stop, and those that a caller has selected since.
	// checkTakeover forbids a SCIM create to leave such a user behind.
	spared map[string]bool
}

// checkLeavers checks that people have no access after the identity provider deactivates or deletes their user.
func (t *transition) checkLeavers() {
	for _, user := range t.before.resources["user"] {
		if user.id() != t.removed && !slices.Contains(t.removedByRun, user.id()) {
			continue
		}
		l := &leaver{user: user, spared: map[string]bool{}}
		for _, p := range t.holders[user.id()] {
			for _, other := range t.before.filterResources("user", isActiveAtSource, t.belongsTo(p)) {
				l.spared[other.id()] = !t.stoppedTwins[twinPair{other.id(), user.id()}]
			}
		}
		t.leavers[user.id()] = l
	}
	for id, l := range t.leavers {
		// A SCIM POST can create a deleted user again.
		if t.wasExplicitlyRequested(id) || t.provisionedUser() == id {
			delete(t.leavers, id)
			continue
		}
		if user := t.after.findResource("user", id); user.getBool("active") || hasMoreAccess(user, nil) ||
			len(t.after.filterResources("session", fieldIs("user", id))) > 0 {
			t.fail(leavers, "a user whom the identity provider removed has access", "%s", mustEncodeJSON(user))
		}
		if browser := t.browsers[id]; browser != nil {
			if t.succeeded[holdings["sessions"]]++; t.sessionUser(t.organization, browser) == id {
				t.fail(leavers, "the browser of a removed user is signed in", "%s", id)
			}
		}
		for _, p := range t.holders[id] {
			for _, other := range t.after.filterResources("user", isActiveAtSource, t.belongsTo(p)) {
				t.checkOtherUserOfLeaver(l, other)
			}
		}
		if t.deletedWithoutCopy { // The region knows only what the backup says about the user, if anything.
			if l.user = t.after.findUser(id); l.user == nil {
				delete(t.leavers, id)
			}
		}
	}
}

func (t *transition) checkOtherUserOfLeaver(l *leaver, other object) {
	if _, isTwin := t.isStoppedTwin(other.id()); l.spared[other.id()] || isTwin && other.getBool("unconfirmed") {
		return
	}
	l.spared[other.id()] = true
	isCreatedOnPurpose := t.action.operation == do.InviteUser.Spec.ID && t.before.findResource("user", other.id()) == nil ||
		t.provisionedUser() == other.id() // It may reactivate the user.
	switch {
	case isCreatedOnPurpose || t.wasExplicitlyRequested(other.id()):
	case t.signIn != nil: // checkSignIn has already decided.
	case t.newcomer != nil: // An owner has said that this is somebody else.
	case primaryEmail(other) == primaryEmail(l.user):
		t.fail(leavers, "a person whom the identity provider removed has access as another user", "%s", mustEncodeJSON(other))
	default:
		t.excuse(newNames)
	}
}
