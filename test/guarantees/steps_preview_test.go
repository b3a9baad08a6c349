package guarantees

import (
	"maps"
	"net/http"
	"reflect"
	"slices"

	"domicile/internal/api"
)

// runPreview runs an operation that must change nothing.
func (sc *stepContext) runPreview(row api.Spec, body any, ids ...string) response {
	if sc.actor == nil {
		sc.actor = sc.chooseActor(row)
	}
	before, deleted := sc.now, sc.deleted
	predicted := sc.runOperation(row, body, ids...)
	if changed := diffFacts(before.facts, sc.now.facts); len(changed) > 0 || deleted != sc.deleted {
		sc.fail(previews, "a preview changed something", "%v", changed)
	}
	return predicted
}

// checkPredictedCounts compares the predicted numbers of users who gain and lose access with the actual numbers.
func (sc *stepContext) checkPredictedCounts(predicted object, before *observation) {
	if gain, lose := sc.now.countUsersWithMoreAccess(before), before.countUsersWithMoreAccess(sc.now); predicted.getInt(
		"gain") != gain || predicted.getInt("lose") != lose {
		sc.fail(previews, "the number of users who gained or lost access differs from the preview",
			"%d gained, %d lost: %v; predicted: %s",
			gain, lose, diffFacts(before.facts, sc.now.facts), mustEncodeJSON(predicted))
	}
}

func (sc *stepContext) randomMappings() object {
	rules := object{"default_role": pick(sc, "member", "member", "administrator")}
	if group := sc.pickResource("group"); group != nil {
		rules["roles"] = []object{{"group": group.id(), "role": pick(sc, roles...)}}
	}
	mode := pick(sc, "auto", "manual")
	if group, team := sc.pickResource("group"), sc.pickManualTeam(); mode == "manual" && group != nil && team != nil {
		rules["teams"] = []object{{"group": group.id(), "team": team.id()}}
	}
	keepTeams := mode == "manual" && sc.now.findResource("rules", "rules").getString("mode") == "auto" && sc.randomBool(50)
	return object{"mode": mode, mode: rules, "owner_by_group": sc.randomBool(60), "keep_teams": keepTeams}
}

func (sc *stepContext) previewAndPutMappings(settings object) {
	predicted := sc.runPreview(do.PreviewAccess.Spec, settings)
	before := sc.now
	if settings["confirm"] = "owner"; predicted.isSuccess() {
		settings["preview"] = predicted.decodeJSON()["preview"]
	}
	actual := sc.runOperation(do.PutAccess.Spec, settings)
	if actual.isSuccess() != predicted.isSuccess() && (actual.isSuccess() || actual.status == http.StatusForbidden) &&
		sc.actor.browser != nil {
		sc.fail(previews, "the preview and the change have different permissions", "%s, then %s", predicted.body, actual.body)
	}
	if actual.isSuccess() {
		sc.checkPredictedCounts(predicted.decodeJSON(), before)
	}
	if actual.isSuccess() && settings.getBool("keep_teams") {
		sc.checkTeamsWereKept(before)
	}
}

// checkTeamsWereKept checks that every team that was created from a group still has its ID, its name, and the members
// of its group.
func (sc *stepContext) checkTeamsWereKept(before *observation) {
	for _, team := range before.filterResources("team", fieldIs("source", "group")) {
		sc.succeeded["kept team"]++
		if kept := sc.now.findResource("team", team.id()); kept["name"] != team["name"] {
			sc.fail(previews, "a team was not kept", "%s is now %s", mustEncodeJSON(team), mustEncodeJSON(kept))
		}
		for user, access := range before.access {
			isFromGroup := func(t object) bool {
				return t.id() == team.id() && slices.ContainsFunc(t.getObjects("why"), fieldIs("kind", "group"))
			}
			if slices.ContainsFunc((response{body: access}).decodeJSON().getObjects("teams"), isFromGroup) &&
				!slices.ContainsFunc((response{body: sc.now.access[user]}).decodeJSON().getObjects("teams"), isFromGroup) {
				sc.fail(previews, "a user is no longer in a kept team through its group", "%s in %s", user, team.id())
			}
		}
	}
}

func (sc *stepContext) renameUsers() {
	predicted := sc.runPreview(do.RenameUsers.Spec, object{"dry_run": true})
	before := sc.now
	actual := sc.runOperation(do.RenameUsers.Spec, object{"dry_run": false})
	if !predicted.isSuccess() {
		return
	}
	if actual.isSuccess() != (predicted.decodeJSON().getInt("collision_count") == 0) {
		sc.fail(previews, "the dry run did not predict whether the request is rejected", "%s, then %s", predicted.body,
			actual.body)
	}
	want, got := map[string]string{}, map[string]string{}
	for _, rename := range predicted.decodeJSON().getObjects("renames") {
		want[rename.id()] = mustEncodeJSON(rename["to"])
	}
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		if c.kind == "user" && c.field == "user_name" {
			got[c.id] = c.after
		}
	}
	if actual.isSuccess() && !maps.Equal(want, got) {
		sc.fail(previews, "the renamed users differ from the dry run", "%v, predicted: %v", got, want)
	}
}

// disableConnection disables a connection, and tries to sign in each provisioned user before and after the change. It
// checks that the preview correctly predicted which users would be locked out.
func (sc *stepContext) disableConnection() {
	id := sc.pickResource("connection", fieldIs("enabled", true)).id()
	canSignIn := func(user object) bool {
		p := sc.personOf(user)
		return p.email() == primaryEmail(user) && sc.newSubstep().signIn(p) == user.id() // The preview knows no other address.
	}
	admitted := sc.now.filterResources("user", fieldIs("source", "scim"), fieldIs("active", true), canSignIn)
	predicted := sc.withActor(operator).runPreview(do.PreviewSignIn.Spec, object{"disable_connection": id})
	if !predicted.isSuccess() || !sc.runOperation(do.DisableConnection.Spec, nil, id).isSuccess() {
		return
	}
	for _, user := range admitted {
		if len(sc.now.filterResources("link", fieldIs("user", user.id()))) > 1 {
			continue // The user can also sign in through another connection's direct link, which canSignIn does not try.
		}
		listed := slices.ContainsFunc(predicted.decodeJSON().getObjects("people"), func(p object) bool {
			return p.id() == user.id() && p.getBool("locked_out")
		})
		if listed && len(sc.now.connectionsFor(domainOf(primaryEmail(user)))) > 0 {
			continue // The preview does not assume that the user has an account at the connection that inherits the domain.
		}
		if canSignIn(user) == listed {
			sc.fail(previews, "the users who are locked out differ from the preview", "%s; predicted: %s", user.id(),
				predicted.body)
		}
	}
	if sc.randomBool(70) {
		sc.withExplicitChoices(id).runOperation(do.EnableConnection.Spec, nil, id)
	}
}

// changeJustInTime checks that an update changes nothing else, and that the preview of an update or a replacement is right.
func (sc *stepContext) changeJustInTime() {
	before := sc.pickResource("connection")
	id := before.id()
	preview, change, body := do.PreviewUpdateConnection.Spec, do.UpdateConnection.Spec, object{}
	replaces := sc.randomBool(30)
	if replaces {
		preview, change, body = do.PreviewReplaceConnection.Spec, do.ReplaceConnection.Spec, connectionBody(before)
	}
	body["just_in_time"] = sc.randomBool(70)
	predicted := sc.runPreview(preview, body, id)
	if !predicted.isSuccess() || !sc.runOperation(change, body, id).isSuccess() {
		return
	}
	after := sc.now.findResource("connection", id)
	differs := func(field string) bool { return !reflect.DeepEqual(before[field], after[field]) }
	if slices.ContainsFunc(predicted.decodeJSON().getObjects("changes"), fieldIs("field", "just_in_time")) != differs("just_in_time") {
		sc.fail(previews, "a connection's changes differ from the preview", "%s", predicted.body)
	}
	for field := range before {
		if !replaces && differs(field) && !slices.Contains([]string{"just_in_time", "updated_at", "tested_at"}, field) {
			sc.fail(previews, "an update changed a setting that it did not name", "%s", field)
		}
	}
}

// previewSteps lists the steps that preview an operation, run it, and compare the results.
var previewSteps = []stepKind{
	{4, func(sc *stepContext) { sc.previewAndPutMappings(sc.randomMappings()) }},
	{2, (*stepContext).overtakePreparedMappings},
	{1, func(sc *stepContext) { sc.runOperation(do.TakeOverGroups.Spec, object{}) }},
	{2, (*stepContext).renameUsers},
	{1, (*stepContext).disableConnection},
}
