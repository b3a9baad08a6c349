package guarantees

import (
	"net/http"
	"reflect"
	"slices"
	"testing"
	"time"
)

// restoreLostAccess restores an earlier loss, or one that it causes, and then may change how long the access lasts.
func (sc *stepContext) restoreLostAccess() {
	var loss string
	if sc.now.sync == nil && sc.randomBool(60) {
		loss = sc.loseAndRestoreMembership(sc.pickProvisionedUser().id(), pick(sc, "", "member", "administrator", "administrator"))
	} else {
		loss = sc.pickFromList(operationPath(do.ListLosses.Spec, sc.id), "losses").id()
		sc.previewAndRestoreLoss(loss, object{})
	}
	s := sc.newSubstep()
	pick(sc, s.extendRestoredAccess, s.makeRestoredAccessManual, s.endRestoredAccess, s.removeRestoredMember, s.removeRestoredMember,
		func(string) {})(loss)
}

func (sc *stepContext) newestLoss() string {
	for _, loss := range sc.runAsOperator(sc.region, do.ListLosses.Spec, nil, sc.id).decodeJSON().getObjects("losses") {
		return loss.id()
	}
	return ""
}

func (sc *stepContext) patchMember(operation, group, user string) {
	sc.newSubstep().callSCIM(http.MethodPatch, "Groups", group, newPatch(object{
		"op": operation, "path": "members", "value": []object{{"value": sc.scimIDOf(user)}},
	}))
}

// loseAndRestoreMembership lets the identity provider add a user to a group and remove them, with an optional override in between.
// It checks that a restore gives the user exactly the roles from before, and returns the loss.
func (sc *stepContext) loseAndRestoreMembership(user, override string) string {
	if sc.pickResource("group", fieldIs("connection", nil)) == nil {
		sc.newSubstep().callSCIM(http.MethodPost, "Groups", "", newGroup(pick(sc, groupNames...), []object{}))
	}
	group := sc.pickResource("group", fieldIs("connection", nil)).id()
	if user == "" || group == "" {
		return ""
	}
	sc.patchMember("add", group, user)
	team := sc.pickResource("team", func(team object) bool { return team.getObject("group").id() == group }).id()
	if override != "" {
		sc.newSubstep().withActor(operator).runOperation(do.PutTeamMember.Spec, object{"role": override, "override": true}, team, user)
	}
	before, earlier := sc.now, sc.newestLoss()
	sc.patchMember("remove", group, user)
	loss := sc.newestLoss()
	restored := sc.newSubstep().withActor(operator).previewAndRestoreLoss(loss, object{"users": []string{user}})
	if was, is := before.findUser(user), sc.now.findUser(user); restored && loss != earlier { // An older loss holds more.
		if !haveSameRoles(was, is) {
			sc.fail(restoredAccess, "a restore gave other roles than were lost", "%s, then %s", before.access[user], sc.now.access[user])
		}
		if sc.now.findOverrides()[membership{user, team}] != "" {
			sc.succeeded["restore of an override"]++
		}
	}
	return loss
}

func haveSameRoles(a, b object) bool {
	return a["role"] == b["role"] && reflect.DeepEqual(a["roles"], b["roles"]) && reflect.DeepEqual(a["teams"], b["teams"])
}

// previewAndRestoreLoss checks that the preview lists everybody whose roles change, with the resulting roles.
func (sc *stepContext) previewAndRestoreLoss(loss string, selection object) bool {
	selection["dry_run"] = true
	predicted := sc.runPreview(do.RestoreLoss.Spec, selection, loss)
	before := sc.now
	delete(selection, "dry_run")
	if !sc.runOperation(do.RestoreLoss.Spec, selection, loss).isSuccess() {
		return false
	}
	if !predicted.isSuccess() {
		sc.fail(previews, "the preview of a restore failed, but the restore did not", "%s", predicted.body)
	}
	listed := map[string]bool{}
	for _, want := range predicted.decodeJSON().getObjects("users") {
		user := sc.now.findUser(want.id())
		isAsPredicted := user["role"] == want["role"]
		for _, team := range want.getObjects("teams") {
			isAsPredicted = isAsPredicted && user.getObject("teams")[team.id()] == team["role"]
		}
		if listed[want.id()] = true; !isAsPredicted {
			sc.fail(previews, "a restored role differs from the preview", "%s, predicted: %s", sc.now.access[want.id()], mustEncodeJSON(want))
		}
	}
	for _, user := range sc.now.resources["user"] {
		if !listed[user.id()] && !haveSameRoles(before.findUser(user.id()), user) {
			sc.fail(previews, "a restore changed a user whom the preview did not list", "%s", sc.now.access[user.id()])
		}
	}
	return true
}

func (sc *stepContext) extendRestoredAccess(loss string) {
	sc.advanceClock(time.Minute)
	if !sc.runOperation(do.ExtendLossRestoration.Spec, object{}, loss).isSuccess() {
		return
	}
	for item, end := range sc.now.findRestoredAccess() {
		if item.loss == loss && end.Before(sc.clock.Now().Add(restoredLifetime-time.Second)) {
			sc.fail(restoredAccess, "restored access was not extended", "%v ends at %v", item, end)
		}
	}
}

func (sc *stepContext) makeRestoredAccessManual(loss string) {
	sc.ensureActor(do.MakeLossRestorationManual.Spec) // The actor's sign-in can change their groups.
	before := sc.now
	if !sc.runOperation(do.MakeLossRestorationManual.Spec, object{}, loss).isSuccess() {
		return
	}
	sc.checkNothingIsRestored(loss, "")
	for _, user := range sc.now.resources["user"] {
		if !haveSameRoles(before.findUser(user.id()), user) {
			sc.fail(restoredAccess, "making restored access manual changed a role", "%s, then %s", before.access[user.id()], sc.now.access[user.id()])
		}
	}
}

func (sc *stepContext) endRestoredAccess(loss string) {
	sc.ensureActor(do.EndLossRestoration.Spec)
	before, user := sc.now, pick(sc, "", sc.pickRestoredItem(loss).user)
	if !sc.runOperationWithQuery(do.EndLossRestoration.Spec, "?user="+user, nil, loss).isSuccess() {
		return
	}
	sc.checkNothingIsRestored(loss, user)
	after := sc.now.findRestoredAccess()
	var ended []restoredItem
	for item := range before.findRestoredAccess() {
		if _, stays := after[item]; stays {
			continue
		}
		if ended = append(ended, item); item.loss != loss || user != "" && item.user != user {
			sc.fail(restoredAccess, "other restored access has ended too", "%v", item)
		}
	}
	sc.checkSettled(loss, ended)
}

// checkSettled restores a loss for everybody, and checks that this skips the access that was ended on purpose.
func (sc *stepContext) checkSettled(loss string, ended []restoredItem) {
	before := sc.now.findRestoredAccess()
	sc.newSubstep().withActor(operator).previewAndRestoreLoss(loss, object{})
	for item := range sc.now.findRestoredAccess() {
		_, isOld := before[item]
		isSame := func(e restoredItem) bool {
			return e.user == item.user && e.group == item.group && (e.group != "" || e.team == item.team && e.role == item.role)
		}
		if !isOld && slices.ContainsFunc(ended, isSame) {
			sc.fail(restoredAccess, "a restore for everybody gave back access that was ended on purpose", "%v", item)
		}
	}
}

// checkNothingIsRestored checks one user, or all users if user is empty.
func (sc *stepContext) checkNothingIsRestored(loss, user string) {
	for item := range sc.now.findRestoredAccess() {
		if item.loss == loss && (user == "" || item.user == user) {
			sc.fail(restoredAccess, "restored access remains", "%v", item)
		}
	}
}

// pickRestoredItem returns the first item of a loss, so that the choice does not depend on the order of a map.
func (sc *stepContext) pickRestoredItem(loss string) restoredItem {
	ends := sc.now.findRestoredAccess()
	for _, user := range sc.now.resources["user"] {
		for _, group := range append(sc.now.filterResources("group"), object{}) {
			for item := range ends {
				if item.loss == loss && item.user == user.id() && item.group == group.id() {
					return restoredItem{user: item.user, group: item.group, loss: loss}
				}
			}
		}
	}
	return restoredItem{}
}

// removeRestoredMember checks that a restored membership outlasts a list without the user, and ends with a removal by name.
func (sc *stepContext) removeRestoredMember(loss string) {
	member := sc.pickRestoredItem(loss)
	if member.group == "" || sc.now.sync != nil {
		return
	}
	isMember := func() bool {
		for item := range sc.now.findRestoredAccess() {
			if item.user == member.user && item.group == member.group {
				return true
			}
		}
		return false
	}
	if sc.newSubstep().callSCIM(http.MethodPatch, "Groups", member.group, newPatch(replaceOp("members", []object{}))); !isMember() {
		sc.fail(restoredAccess, "a list that omits a restored member has ended the membership", "%v", member)
	}
	idp := sc.findOrCreateCredential("IdP", (*stepContext).createToken)
	if idp == nil {
		return
	}
	path, removal := "/Groups/"+sc.scimIDOf(member.group), newPatch(object{"op": "remove", "path": `members[value eq "` + sc.scimIDOf(member.user) + `"]`})
	removed := sc.newSubstep().withActor(idp).sendAndCheck("SCIM PATCH Groups", "PATCH "+path, removal, func() response {
		return sc.send(sc.region, idp, http.MethodPatch, sc.scimPath(path), removal)
	})
	if !removed.isSuccess() {
		return
	}
	if sc.succeeded["removal of a restored member"]++; isMember() {
		sc.fail(restoredAccess, "a restored membership outlasts the user's removal", "%v", member)
	}
	sc.checkSettled(loss, []restoredItem{member})
}

func TestRestoredAccess_isExactAndEnds(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*stepContext, string){
		"removal": (*stepContext).removeRestoredMember,
		"owner":   (*stepContext).endRestoredAccess,
		"manual":  (*stepContext).makeRestoredAccessManual,
		"time":    func(sc *stepContext, loss string) { sc.extendRestoredAccess(loss); sc.newSubstep().passDays(31) },
	} {
		t.Run(name, func(t *testing.T) {
			runScript(t, 1, func(sc *stepContext) {
				finn := sc.newPerson(mailbox{sc.handles[6], sc.domains()[0]})
				sc.next.about = finn
				sc.callSCIM(http.MethodPost, "Users", "", finn.scimResource(scimMapping{(*person).email, (*person).accountID}, 0))
				loss := sc.loseAndRestoreMembership(sc.pickUserOf(finn).id(), "administrator")
				if len(sc.now.findRestoredAccess()) == 0 || len(sc.now.findOverrides()) == 0 {
					t.Fatalf("Finn's access was not restored: %s", sc.now.access[sc.pickUserOf(finn).id()])
				}
				end(sc.newSubstep().withActor(operator), loss)
				sc.checkNothingIsRestored(loss, sc.pickUserOf(finn).id())
			})
		})
	}
}
