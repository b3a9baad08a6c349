package guarantees

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
)

// readAsOperator returns the list in a field of a response, and the whole response. Both are empty if the organization is gone.
func (sc *stepContext) readAsOperator(path, field string) ([]object, object) {
	received := sc.send(sc.region, operator, http.MethodGet, path, nil)
	if !received.isSuccess() {
		return nil, nil
	}
	return received.decodeJSON().getObjects(field), received.decodeJSON()
}

// nameGroupTeam gives the team of a group from sign-ins a name of its own, or that of its group.
func (sc *stepContext) nameGroupTeam() {
	team := pick(sc, sc.now.filterResources("team", fieldIs("can_be_named", true))...)
	name := pick(sc, fmt.Sprint("Named ", sc.rng.IntN(1000)), fmt.Sprint("Called ", sc.rng.IntN(1000)), team.getObject("group").getString("display_name"))
	if sc.runOperation(do.UpdateTeam.Spec, object{"name": name}, team.id()).isSuccess() && sc.now.findResource("team", team.id())["name"] != name {
		sc.fail(signInGroups, "a team did not get its name", "%s", mustEncodeJSON(sc.now.findResource("team", team.id())))
	}
}

// moveToSCIMGroup lets a SCIM group take over from a group from sign-ins, and creates that SCIM group if necessary.
func (sc *stepContext) moveToSCIMGroup() {
	group := pick(sc, sc.now.filterResources("group", isFromSignIn)...)
	if group == nil {
		return
	}
	if len(sc.now.filterResources("group", fieldIs("connection", nil), fieldIs("display_name", group["display_name"]))) == 0 {
		members := []object{}
		if user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...); user != nil {
			members = append(members, object{"value": sc.scimIDOf(user.id())})
		}
		sc.newSubstep().callSCIM(http.MethodPost, "Groups", "", newGroup(group.getString("display_name"), members))
	}
	offers, _ := sc.readAsOperator(operationPath(do.ListGroupMoves.Spec, sc.id), "moves")
	i := slices.IndexFunc(offers, func(offer object) bool { return offer.getObject("from").id() == group.id() })
	body := object{"groups": []string{group.id()}}
	predicted := sc.runPreview(do.PreviewGroupMoves.Spec, body)
	if predicted.isSuccess() && i < 0 {
		sc.fail(previews, "a move that was not offered has a preview", "%s", predicted.body)
	}
	if !predicted.isSuccess() || i < 0 {
		return
	}
	before := sc.now
	if body["preview"] = predicted.decodeJSON()["preview"]; !sc.runOperation(do.MoveGroups.Spec, body).isSuccess() {
		return
	}
	sc.checkPredictedCounts(predicted.decodeJSON(), before)
	old, from := before.findResource("group", group.id()), sc.now.findResource("group", group.id())
	to := sc.now.findResource("group", offers[i].getObject("to").id())
	lacksRole := func(role string) bool { return !slices.Contains(to.getStrings("roles"), role) }
	lacksTeam := func(team object) bool {
		return !slices.ContainsFunc(to.getObjects("teams"), fieldIs("team", team["team"]))
	}
	if slices.ContainsFunc(old.getStrings("roles"), lacksRole) || slices.ContainsFunc(old.getObjects("teams"), lacksTeam) ||
		len(from.getStrings("roles"))+len(from.getObjects("teams")) > 0 {
		sc.fail(signInGroups, "a team or a mapping did not move", "%s became %s and %s", mustEncodeJSON(old), mustEncodeJSON(from), mustEncodeJSON(to))
	}
}

// changeGroupID gives a mapped SCIM group two external IDs in a row. Until an owner confirms it, it must be
// reported, and grant nothing to a new member.
func (sc *stepContext) changeGroupID() {
	group := pick(sc, sc.now.filterResources("group", fieldIs("connection", nil), func(group object) bool {
		return len(group.getStrings("roles"))+len(group.getObjects("teams")) > 0
	})...)
	if group == nil {
		return
	}
	for range 2 {
		id := fmt.Sprint("group-", sc.rng.Uint64())
		sc.newSubstep().callSCIM(http.MethodPatch, "Groups", group.id(), newPatch(replaceOp("externalId", id)))
		if sc.now.findResource("group", group.id())["external_id"] != id {
			return
		}
	}
	path := operationPath(do.ListChangedGroups.Spec, sc.id)
	changed, list := sc.readAsOperator(path, "groups")
	if !slices.ContainsFunc(changed, fieldIs("id", group.id())) {
		sc.fail(signInGroups, "a mapped group has another external ID, and is not reported", "%s", mustEncodeJSON(group))
	}
	sc.joinChangedGroup(group)
	isConfirmed := sc.runOperation(do.ConfirmChangedGroups.Spec, object{"groups": []string{group.id()}, "version": list["version"]}).isSuccess()
	if changed, _ = sc.readAsOperator(path, "groups"); slices.ContainsFunc(changed, fieldIs("id", group.id())) == isConfirmed {
		sc.fail(signInGroups, "the report of a changed group does not follow its confirmation", "confirmed: %t", isConfirmed)
	}
}

func (sc *stepContext) joinChangedGroup(group object) {
	user := pick(sc, sc.now.filterResources("user", fieldIs("source", "scim"))...)
	isReplacing := sc.send(sc.region, operator, http.MethodGet, operationPath(do.GetReplacement.Spec, sc.id), nil).isSuccess()
	if user == nil || isReplacing || sc.now.sync != nil {
		return
	}
	sc.newSubstep().callSCIM(http.MethodPatch, "Groups", group.id(), newPatch(object{
		"op": "add", "path": "members", "value": []object{{"value": sc.scimIDOf(user.id())}},
	}))
	if now := sc.now.findResource("user", user.id()); hasMoreAccess(now, user) {
		sc.fail(signInGroups, "a group with another external ID grants access before its confirmation", "%s", mustEncodeJSON(now))
	}
}

// checkGroupTeams checks that only a request changes a team's own name, or moves a team from a group from sign-ins to another group.
func (t *transition) checkGroupTeams() {
	if t.deletedWithoutCopy || t.action.operation == do.RecoverOrganization.Spec.ID {
		return
	}
	for _, old := range t.before.filterResources("team", fieldIs("can_be_named", true)) {
		team, group := t.after.findResource("team", old.id()), old.getObject("group")
		if old["name"] != group["display_name"] && t.action.operation != do.UpdateTeam.Spec.ID && team["name"] != old["name"] {
			t.fail(signInGroups, "a team has lost its name", "%s is now %s", mustEncodeJSON(old), mustEncodeJSON(team))
		}
		hasMoved := team["group"] != nil && team.getObject("group").id() != group.id() && isFromSignIn(t.before.findResource("group", group.id()))
		if hasMoved && t.action.operation != do.MoveGroups.Spec.ID {
			t.fail(signInGroups, "a team has moved to another group as a side effect", "%s", mustEncodeJSON(team))
		}
	}
}

var teamSteps = []stepKind{
	{2, (*stepContext).nameGroupTeam},
	{3, (*stepContext).moveToSCIMGroup},
	{1, (*stepContext).changeGroupID},
}

func TestGroupTeams_keepTheirNamesAndMoveOnlyOnRequest(t *testing.T) {
	t.Parallel()
	runScript(t, 1, func(sc *stepContext) {
		for range 40 {
			for _, step := range []func(*stepContext){
				(*stepContext).importSignInGroup, (*stepContext).mapSignInGroup, (*stepContext).nameGroupTeam, (*stepContext).overrideTeamRole,
				(*stepContext).moveToSCIMGroup, (*stepContext).changeGroupID,
			} {
				step(sc.newSubstep())
			}
			if min(sc.succeeded[do.UpdateTeam.Spec.ID], sc.succeeded[do.MoveGroups.Spec.ID], sc.succeeded[do.ConfirmChangedGroups.Spec.ID]) >= 2 {
				return
			}
		}
		t.Errorf("an operation did not succeed twice: %v", sc.succeeded)
	})
}
