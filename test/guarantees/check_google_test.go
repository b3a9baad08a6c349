package guarantees

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// googleModel records the history of an organization's sync. Unless a comment says otherwise, the keys are Google's IDs.
type googleModel struct {
	wasConnected bool
	// overtakings counts the runs that have ended, and the changes by owners that end a run in progress.
	overtakings int
	stoppedRun  *googleRun // the run that other steps are overtaking, if any

	selected map[string]bool // the bound accounts that the selection has certainly included

	// removed holds the accounts of the users whom somebody other than a run has removed, by user ID. No run may bring them back.
	removed map[string][]string
	// mayStayOut holds the IDs and addresses that a run may keep out.
	mayStayOut map[string]bool
	removalModel
}

func newGoogleModel() googleModel {
	return googleModel{
		selected: map[string]bool{}, removed: map[string][]string{}, mayStayOut: map[string]bool{},
		removalModel: removalModel{unapproved: map[string]time.Time{}},
	}
}

// findProvisionedUser returns the provisioned user with an account's ID, or the only active one of several. Otherwise it returns nil.
func (o *observation) findProvisionedUser(id string) object {
	users := o.filterResources("user", fieldIs("source", "scim"), fieldIs("external_id", id))
	if len(users) > 1 {
		users = slices.DeleteFunc(users, isRemoved)
	}
	if len(users) == 1 {
		return users[0]
	}
	return nil
}

// checkGoogleSync checks the guarantees of the sync with Google Workspace. It tells checkLeavers whom a run has removed and admitted.
func (t *transition) checkGoogleSync() {
	if t.workspace == nil {
		return
	}
	t.checkGoogleSettings()
	t.checkBindings()
	t.checkQuestions()
	t.checkErasedAccounts()
	if t.run == nil {
		t.recordRemovals()
		return
	}
	changed := diffFacts(t.before.facts, t.after.facts)
	hasChanged := len(changed) > 0 || !slices.Equal(t.before.storedBindings, t.after.storedBindings)
	switch {
	case hasChanged && t.run.isOutdated:
		t.fail(googleSync, "a run that was overtaken changed something", "%v", changed)
	case hasChanged && !t.run.settings.getBool("started"):
		t.fail(googleSync, "a run changed something without an approved first plan", "%v", changed)
	}
	t.recordRun()
	t.checkUsersOfRun(changed)
	t.checkGroupsOfRun(changed)
	if t.run.settings.getBool("started") && !t.run.isPartOfRun {
		t.checkSuspensions()
	}
	t.checkThresholds()
	if t.run.isFaultFree() {
		t.checkEqualsGoogle()
		t.checkUnboundUsers()
	}
	t.recordPlan()
}

// checkGoogleSettings checks that the sync is the only directory source, and changes only at a caller's request.
func (t *transition) checkGoogleSettings() {
	ws, operation, isDone := t.workspace, t.action.operation, t.response.isSuccess()
	if t.after.sync != nil && len(t.after.resources["token"])+len(t.after.resources["client"]) > 0 {
		t.fail(googleSync, "an organization has SCIM credentials and a Google sync", "%s", t.slug)
	}
	ws.wasConnected = ws.wasConnected || t.after.sync != nil
	intended := map[string][]string{
		do.UpdateGoogleSync.Spec.ID: {"everybody", "groups", "patterns"}, do.ApproveGooglePlan.Spec.ID: {"started"},
	}[operation]
	for _, c := range diffFacts(t.before.facts, t.after.facts) {
		switch {
		case c.kind != "google sync", t.deletedWithoutCopy:
		case isDone && (operation == googleConsentOperation && c.before == "" || operation == do.DeleteGoogleSync.Spec.ID && c.after == "" ||
			slices.Contains(intended, c.field)):
			ws.overtakings++
		default:
			t.fail(revocations, "a side effect changed the Google sync", "%v", c)
		}
	}
	if t.deletedWithoutCopy && t.after.sync.getBool("started") {
		t.fail(revocations, "a sync from a backup runs without a new first plan", "%s", mustEncodeJSON(t.after.sync))
	}
	if t.after.sync == nil || t.deletedWithoutCopy {
		ws.removalModel = newGoogleModel().removalModel
	}
	if operation == do.ApproveGooglePlan.Spec.ID && isDone {
		ws.approved = ws.shown
	}
	if t.readmitted == "" || !isDone {
		return
	}
	if !t.actor.mayChangeOwners {
		t.fail(owners, "a user was readmitted without permission", "%s", t.actor.name)
	}
	maps.DeleteFunc(ws.removed, func(_ string, ids []string) bool { return slices.Contains(ids, t.readmitted) })
	delete(ws.mayStayOut, t.readmitted)
	delete(ws.mayStayOut, ws.truth.accounts[t.readmitted].email)
	ws.overtakings++
}

// recordRemovals follows the users whom an action other than a run removes or brings back.
func (t *transition) recordRemovals() {
	ws := t.workspace
	for _, old := range t.before.allUsers() {
		user, ids := t.after.findUser(old.id()), t.googleIDsOf(t.before, old)
		if user == nil && (t.action.operation == do.EraseUser.Spec.ID || t.action.operation == do.DeleteUser.Spec.ID) {
			ws.overtakings++ // An erasure ends the run in progress.
		}
		isDetached := !isActiveAtSource(user) && old["source"] == "scim" && user["source"] != "scim" // An owner now decides about the leaver.
		if !(isActiveAtSource(old) && !isActiveAtSource(user) || old["deleted"] == nil && user["deleted"] != nil || user == nil || isDetached) {
			continue
		}
		for _, name := range slices.Concat(ids, t.namesToKeepOut(old)) {
			ws.mayStayOut[name] = true
		}
		switch isLost := user == nil && t.deletedWithoutCopy; {
		case t.action.operation == "time" && !ws.wasConnected, isLost:
			delete(ws.removed, old.id()) // The region has no record of the user.
		case t.action.operation == "time", t.deletedWithoutCopy:
		case !isActiveAtSource(old) && t.action.operation == do.InviteUser.Spec.ID: // An owner has invited the person again. An earlier removal stands.
		case t.before.accountOf[old.id()] != "":
			ws.removed[old.id()] = []string{t.before.accountOf[old.id()]}
		case len(ids) == 1 && t.before.findBoundUser(ids[0]) == nil && t.separates != ids[0]:
			ws.removed[old.id()] = ids
		}
	}
	for _, user := range t.after.filterResources("user", isRemoved, fieldIs("invitation", nil)) {
		if t.after.accountOf[user.id()] == "" { // A leaver can get a new address while inactive.
			ws.mayStayOut[user.getString("user_name")], ws.mayStayOut[primaryEmail(user)] = true, true
		}
	}
	if t.deletedWithoutCopy { // The region knows only what the backup says.
		clear(ws.selected)
		for id := range ws.truth.accounts {
			ws.mayStayOut[id] = true
		}
		for _, user := range t.after.resources["deleted user"] {
			if len(t.googleIDsOf(t.after, user)) == 0 { // The backup is from before the user was bound.
				ws.mayStayOut[user.getString("user_name")], ws.mayStayOut[primaryEmail(user)] = true, true
			}
		}
		maps.DeleteFunc(ws.removed, func(id string, ids []string) bool {
			return !slices.Equal(t.googleIDsOf(t.after, t.after.findUser(id)), ids)
		})
	}
	maps.DeleteFunc(ws.removed, func(id string, ids []string) bool {
		return isActiveAtSource(t.after.findUser(id)) || slices.ContainsFunc(t.findUsersOf(t.after, ids[0]), func(user object) bool {
			return isActiveAtSource(user) && !isActiveAtSource(t.before.findUser(user.id())) // A caller has admitted the person as another user.
		})
	})
}

// namesToKeepOut returns the addresses and the former accounts by which a run may recognize a removed user.
func (t *transition) namesToKeepOut(user object) []string {
	names := append(slices.Collect(maps.Keys(t.everNamed[user.id()])), user.getString("user_name"), primaryEmail(user))
	for _, account := range t.accounts[user.id()] {
		names = append(names, account.subject())
	}
	return names
}

// recordRun records what a run has seen.
func (t *transition) recordRun() {
	ws := t.workspace
	if !t.run.hasRead.Load() {
		return
	}
	if !t.run.isPartOfRun {
		ws.overtakings++
	}
	for id := range ws.truth.accounts {
		exists := func(d googleDirectory) bool {
			return d.accounts[id].person != nil && d.accounts[id].status != accountDeleted
		}
		if t.after.findBoundUser(id) == nil &&
			t.wasTrueInRun(func(d googleDirectory) bool { return exists(d) && ws.mayStayOut[d.accounts[id].email] }) {
			ws.mayStayOut[id] = true // An account that is kept out by address stays out after a rename.
		}
	}
	if t.after.sync["failure"] != "none" && !t.run.isPartOfRun {
		t.succeeded["Google run that reports "+t.after.sync.getString("failure")]++
	}
	if t.after.sync.getString("plan") != "" && t.run.settings.getBool("started") {
		t.succeeded["Google run that holds removals"]++
	}
}

// wasTrueInRun reports whether a condition held at Google at the start of the run, or holds now.
func (t *transition) wasTrueInRun(holds func(googleDirectory) bool) bool {
	return holds(t.run.read) || holds(t.workspace.truth)
}

// checkUsersOfRun checks each user whom a run has created, changed or deleted.
func (t *transition) checkUsersOfRun(changed []factChange) {
	ws := t.workspace
	for _, old := range t.before.resources["user"] {
		user := t.after.findResource("user", old.id())
		isTwin := user != nil && user["source"] != "scim" && old["unconfirmed"] != user["unconfirmed"] &&
			isActiveAtSource(old) == isActiveAtSource(user)
		isChanged := slices.ContainsFunc(changed, func(c factChange) bool {
			isTwinStatus := isTwin && slices.Contains([]string{"active", "active_at_source", "unconfirmed"}, c.field)
			return c.kind == "user" && c.id == old.id() && !isDerivedChange(c) && !isTwinStatus
		})
		switch {
		case !isChanged && isTwin: // checkTwins covers the status.
		case !isChanged:
			t.checkKeptAccess(old, user)
		case user == nil && old["invitation"] != nil && t.endsInvitationTo(old.getString("user_name")):
		case user == nil:
			id := t.after.findUser(old.id()).getString("external_id")
			if !slices.Contains(t.googleIDsOf(t.before, old), id) {
				t.fail(googleSync, "a run deleted a user whom it does not manage", "%s", mustEncodeJSON(old))
			}
			t.checkRemovalByRun(old, id, true)
		default:
			id := user.getString("external_id")
			if id == "" || t.after.accountOf[user.id()] != id {
				t.fail(googleSync, "a run changed a user whom it does not manage", "%s, then %s", mustEncodeJSON(old), mustEncodeJSON(user))
			}
			if old["source"] != "scim" {
				t.succeeded["takeover by a Google run"]++
			}
			if isActiveAtSource(old) && !isActiveAtSource(user) {
				t.checkRemovalByRun(old, id, false)
			} else if !isActiveAtSource(old) && isActiveAtSource(user) {
				t.checkAdmissionByRun(user, true)
			} else if old["source"] == "scim" && !user.getBool("unconfirmed") { // checkAbsence covers unconfirmed users.
				t.checkKeptAccess(old, user)
			}
		}
	}
	for _, user := range t.after.resources["user"] {
		if t.before.findResource("user", user.id()) != nil {
			continue
		}
		id := user.getString("external_id")
		t.checkAdmissionByRun(user, false)
		others := slices.DeleteFunc(t.findUsersOf(t.before, id), func(other object) bool {
			account := cmp.Or(t.before.accountOf[other.id()], t.after.accountOf[other.id()]) // The run may have deleted the user.
			return (account != "" && account != id) || t.wasDeclinedAtGoogle(id)
		})
		if len(others) > 0 || t.after.accountOf[user.id()] != id {
			t.fail(googleSync, "a run created a second user for an account", "%s beside %s", id, mustEncodeJSON(others))
		}
		if hold := t.before.findHoldOf(id); isGoogleQuestion(hold) {
			t.checkQuestionHasEnded(hold)
		}
		if t.isRefusedAccount(newGoogleAssertion(id)) {
			t.fail(revocations, "a run created a user for a refused account", "%s", id)
		}
		t.addHolder(user.id(), ws.truth.accounts[id].person)
		if len(t.holders[user.id()]) > 1 && t.before.findUser(user.id())["external_id"] != id {
			t.fail(rightPerson, "a run gave a deleted user to another person", "%s", mustEncodeJSON(user))
		}
	}
}

// checkQuestionHasEnded checks that a run gives an account its own user only once each candidate of its question is deleted or
// another account's. A new address at Google answers nothing.
func (t *transition) checkQuestionHasEnded(hold object) {
	for _, candidate := range candidateIDs(hold) {
		if t.after.findResource("user", candidate) != nil && t.after.accountOf[candidate] == "" {
			t.fail(rightPerson, "a run created a user in spite of an open question", "%s", mustEncodeJSON(hold))
		}
	}
}

// endsInvitationTo reports whether the run has created or removed a user with an address. As with SCIM, both end a pending invitation.
func (t *transition) endsInvitationTo(address string) bool {
	return slices.ContainsFunc(t.after.filterResources("user", emailIs(address)), func(user object) bool {
		return t.before.findResource("user", user.id()) == nil
	}) || slices.ContainsFunc(t.before.filterResources("user", fieldIs("invitation", nil)), func(old object) bool {
		user := t.after.findResource("user", old.id())
		return namesOf(old).has(address) && (user == nil || isActiveAtSource(old) && !isActiveAtSource(user))
	})
}

// checkRemovalByRun checks that Google or the selection calls for a deactivation or deletion.
func (t *transition) checkRemovalByRun(old object, id string, isDeleted bool) {
	if !t.wasTrueInRun(func(d googleDirectory) bool {
		status := d.accounts[id].status
		return status == accountDeleted || !isDeleted && (status != accountActive || !t.isKnownAsSelected(d, id))
	}) {
		t.fail(googleSync, "a run removed a user whom Google and the selection still have", "%s", mustEncodeJSON(old))
	}
	if isDeleted {
		t.succeeded["deletion by a Google run"]++
	}
	t.removedByRun = append(t.removedByRun, old.id())
}

// checkAdmissionByRun checks that a run creates or reactivates only a user who should have access.
func (t *transition) checkAdmissionByRun(user object, isReactivated bool) {
	ws, id := t.workspace, user.getString("external_id")
	isActiveIn := func(d googleDirectory) bool { return d.accounts[id].status == accountActive }
	// An account can be suspended between the last read and a write. Only a reactivation reads again, after the lists.
	if !t.wasTrueInRun(isActiveIn) || isReactivated && t.run.stoppedAtRead && !isActiveIn(ws.truth) {
		t.fail(leavers, "a run admitted a user who is not active at Google", "%s", mustEncodeJSON(user))
	}
	if (!isReactivated || ws.selected[id]) && !t.wasTrueInRun(func(d googleDirectory) bool { return d.isSelected(t.run.settings, id) }) {
		t.fail(googleSync, "a run admitted a user who is not selected", "%s", mustEncodeJSON(user))
	}
	for removed, ids := range ws.removed {
		if removed == user.id() || !isReactivated && slices.Contains(ids, id) {
			t.fail(leavers, "a run brought back a user whom an owner removed", "%s, once %s", mustEncodeJSON(user), removed)
		}
	}
	if isReactivated {
		t.succeeded["reactivation by a Google run"]++
	}
	t.chosen = append(t.chosen, user.id())
}

// checkKeptAccess checks that a user's roles and teams shrink only with their groups, which checkGroupsOfRun covers.
func (t *transition) checkKeptAccess(old, user object) {
	if hasMoreAccess(old, user) && slices.Equal(t.before.groupsOf(old.id()), t.after.groupsOf(old.id())) {
		t.fail(googleSync, "a user lost access in a run, but no group", "%s, then %s", mustEncodeJSON(old), mustEncodeJSON(user))
	}
}

// groupsOf returns the sorted IDs of a user's provisioned groups.
func (o *observation) groupsOf(user string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.members)), func(group string) bool {
		return !slices.Contains(o.members[group], user)
	})
}

// checkGroupsOfRun checks that a run changes only its own groups, and only toward the truth.
func (t *transition) checkGroupsOfRun(changed []factChange) {
	isSelected := func(id string) func(googleDirectory) bool {
		return func(d googleDirectory) bool { return d.isGroupSelected(t.run.settings, id) }
	}
	for _, c := range changed {
		isGoogles := func(o *observation) bool {
			return slices.Contains(t.googleGroupIDs(), o.findResource("group", c.id).getString("external_id"))
		}
		if c.kind == "group" && c.field == "display_name" && !isGoogles(t.before) && !isGoogles(t.after) {
			t.fail(googleSync, "a run changed a group that it does not manage", "%v", c)
		}
	}
	for _, old := range t.before.filterResources("group", fieldIs("connection", nil)) {
		id := old.getString("external_id")
		if t.after.findResource("group", old.id()) == nil {
			if isSelected(id)(t.run.read) && isSelected(id)(t.workspace.truth) {
				t.fail(googleSync, "a run deleted a group that Google and the selection still have", "%s", mustEncodeJSON(old))
			}
			continue
		}
		for _, member := range t.before.members[old.id()] {
			user := t.after.findResource("user", member)
			if user == nil || slices.Contains(t.after.members[old.id()], member) {
				continue
			}
			account := user.getString("external_id")
			// A deselected group still loses members while its deletion waits.
			if !slices.Contains(t.googleGroupIDs(), id) || t.after.accountOf[member] != account ||
				!t.wasTrueInRun(func(d googleDirectory) bool { return !t.withoutHiddenGroups(d, account).hasMember(id, account) }) {
				t.fail(googleSync, "a run ended a membership that Google has, or that it does not manage", "%s in %s", member, old.id())
			}
			t.succeeded["membership ended by a Google run"]++
		}
	}
	for _, group := range t.after.filterResources("group", fieldIs("connection", nil)) {
		id := group.getString("external_id")
		for _, member := range t.after.members[group.id()] {
			account := t.after.findResource("user", member).getString("external_id")
			if !slices.Contains(t.before.members[group.id()], member) && !(t.wasTrueInRun(isSelected(id)) &&
				t.wasTrueInRun(func(d googleDirectory) bool { return d.hasMember(id, account) })) {
				t.fail(googleSync, "a run added a membership that Google does not have", "%s in %s", member, group.id())
			}
		}
	}
}

// checkSuspensions checks that a suspension on a page that arrived has applied, whatever else failed.
func (t *transition) checkSuspensions() {
	for id, account := range t.run.read.accounts {
		if !account.isBlocked() || !t.run.arrived(t.organization, id) {
			continue
		}
		user := t.before.findBoundUser(id)
		hasAnswer := t.wasDeclinedAtGoogle(id) || t.isRefusedAccount(newGoogleAssertion(id))
		if users := t.findUsersOf(t.before, id); len(users) == 1 && t.hasOnlyGoogleID(users[0], id) && !hasAnswer {
			user = users[0]
		}
		if isActiveAtSource(t.after.findUser(user.id())) {
			t.fail(leavers, "a user who is suspended at Google is active after a run", "%s", mustEncodeJSON(user))
		}
		if isActiveAtSource(user) && slices.Contains(t.run.fault.failing, "users.list") {
			t.succeeded["suspension despite a failed page"]++
		}
	}
}

// hasOnlyGoogleID reports whether a user was known by one account before the action. An ended link to another one leaves a doubt.
func (t *transition) hasOnlyGoogleID(user object, id string) bool {
	return len(t.googleIDsOf(t.before, user)) == 1 && slices.Contains([]string{"", id}, t.before.lastLinkedAccountOf[user.id()])
}

// findFinding returns the last run's findings of one kind, or nil.
func (o *observation) findFinding(kind string) object {
	findings := o.sync.getObjects("findings")
	if i := slices.IndexFunc(findings, fieldIs("kind", kind)); i >= 0 {
		return findings[i]
	}
	return nil
}

func (o *observation) isListedAs(kind, id string) bool {
	return slices.ContainsFunc(o.findFinding(kind).getObjects("items"), fieldIs("id", id))
}

// checkEqualsGoogle checks that after a run without faults, every difference from Google's selection has a finding.
func (t *transition) checkEqualsGoogle() {
	ws, truth := t.workspace, t.run.read
	if failure := t.after.sync["failure"]; failure != "none" {
		t.fail(availability, "a run without faults failed", "%s", mustEncodeJSON(t.after.sync))
	}
	for _, id := range slices.Sorted(maps.Keys(truth.accounts)) {
		account, isSelected := truth.accounts[id], truth.isSelected(t.run.settings, id)
		user := t.after.findBoundUser(id)
		isWanted := account.status == accountActive && isSelected
		isEqual := isActiveAtSource(user) && user["user_name"] == account.email && primaryEmail(user) == account.email &&
			user["display_name"] == account.name && user["source"] == "scim" && user["external_id"] == id
		switch {
		case isWanted && isEqual:
			ws.selected[id] = true
		case isWanted && !isEqual && !t.isReported(id, account):
			t.fail(googleSync, "a selected account differs from its user without a finding", "%s, %s: %s %s", id, account.email,
				mustEncodeJSON(user), mustEncodeJSON(t.after.sync))
		case isWanted, !isActiveAtSource(user), t.after.isListedAs("loses_access", user.id()):
		case account.status != accountActive || ws.selected[id]:
			t.fail(leavers, "a user whom Google or the selection has dropped is active after a run", "%s", mustEncodeJSON(user))
		}
	}
	for _, id := range t.googleGroupIDs() {
		t.checkGroupEqualsGoogle(id)
	}
	t.succeeded["Google run that equals the selection"]++
}

// isReported reports whether a finding explains why an account has no active user with its names.
func (t *transition) isReported(id string, account googleAccount) bool {
	if (t.workspace.mayStayOut[id] || t.workspace.mayStayOut[account.email]) && t.after.findFinding("kept_out") != nil {
		t.succeeded["user whom a Google run keeps out"]++
		return true
	}
	sent := newGoogleAssertion(id)
	sent.address = account.email
	isAsked := t.after.findHoldOf(id) != nil || t.wasDeclined(sent)
	isInTheWay := func(user object) bool {
		return t.isPointedToBy(sent)(user) || slices.Contains(candidateIDs(t.after.findHoldOf(id)), user.id())
	}
	return slices.ContainsFunc(t.after.filterUsers(isInTheWay), func(user object) bool {
		needsNoQuestion := t.after.accountOf[user.id()] != "" || t.after.findBoundUser(id) != nil
		return t.after.isListedAs("conflict", user.id()) && (isAsked || needsNoQuestion)
	}) || t.after.findFinding("rejected") != nil || t.isRefusedAccount(sent)
}

func (t *transition) checkGroupEqualsGoogle(id string) {
	truth, groups := t.run.read, t.after.filterResources("group", fieldIs("external_id", id))
	want, isWaiting := truth.groups[id], t.after.sync.getString("plan") != ""
	switch isWanted := truth.isGroupSelected(t.run.settings, id); {
	case !isWanted && isWaiting:
		return
	case isWanted && t.after.isListedAs("group_conflict", id) && len(groups) == 0, !isWanted && len(groups) == 0:
		return
	case !isWanted || len(groups) != 1 || groups[0]["display_name"] != want.name && !t.after.isListedAs("group_conflict", id):
		t.fail(googleSync, "a group differs from Google without a finding", "%s: %s", id, mustEncodeJSON(groups))
	}
	if !slices.Contains(t.run.settings.getStrings("groups"), id) {
		t.succeeded["group that a pattern selects"]++
	}
	for _, user := range t.after.filterResources("user", isActiveAtSource, fieldIs("source", "scim")) {
		account, isMember := t.after.accountOf[user.id()], slices.Contains(t.after.members[groups[0].id()], user.id())
		mayWait := t.after.isListedAs("loses_access", user.id())
		if account != "" && !mayWait && isMember != truth.hasMember(id, account) {
			t.fail(googleSync, "a group's members differ from Google's", "%s in %s", user.id(), id)
		}
	}
}
