package guarantees

import (
	"maps"
	"net/http"
	"slices"

	"domicile/internal/api"
)

// preview runs an operation that must change nothing.
func (t *turn) preview(row api.Spec, body any, ids ...string) response {
	if t.actor == nil {
		t.actor = t.chooseActor(row)
	}
	before, deleted := t.now, t.deleted
	predicted := t.do(row, body, ids...)
	if changed := diffFacts(before.facts, t.now.facts); len(changed) > 0 || deleted != t.deleted {
		t.fail(previews, "a preview changed something", "%v", changed)
	}
	return predicted
}

// checkCounts compares the predicted numbers of users who gain and lose access with the actual numbers.
func (t *turn) checkCounts(predicted object, before *observation) {
	if gain, lose := t.now.countWithMoreAccess(before), before.countWithMoreAccess(t.now); predicted.number("gain") != gain || predicted.number("lose") != lose {
		t.fail(previews, "the number of users who gained or lost access differs from the preview",
			"%d gained, %d lost: %v; predicted: %s",
			gain, lose, diffFacts(before.facts, t.now.facts), encode(predicted))
	}
}

func (t *turn) changeGroupMappings() {
	rules := object{"default_role": pick(t, "member", "member", "administrator")}
	if group := t.pickResource("group"); group != nil {
		rules["roles"] = []object{{"group": group.id(), "role": pick(t, roles...)}}
	}
	mode := pick(t, "auto", "manual")
	if group, team := t.pickResource("group"), t.pickManualTeam(); mode == "manual" && group != nil && team != nil {
		rules["teams"] = []object{{"group": group.id(), "team": team.id()}}
	}
	settings := object{"mode": mode, mode: rules, "owner_by_group": t.chance(60)}
	predicted := t.preview(do.PreviewAccess.Spec, settings)
	before := t.now
	if settings["confirm"] = "owner"; predicted.ok() {
		settings["preview"] = predicted.json()["preview"]
	}
	actual := t.do(do.PutAccess.Spec, settings)
	if actual.ok() != predicted.ok() && (actual.ok() || actual.status == http.StatusForbidden) && t.actor.browser != nil {
		t.fail(previews, "the preview and the change have different permissions", "%s, then %s", predicted.body, actual.body)
	}
	if actual.ok() {
		t.checkCounts(predicted.json(), before)
	}
}

func (t *turn) renameUsers() {
	predicted := t.preview(do.RenameUsers.Spec, object{"dry_run": true})
	before := t.now
	actual := t.do(do.RenameUsers.Spec, object{"dry_run": false})
	if !predicted.ok() {
		return
	}
	if actual.ok() != (predicted.json().number("collision_count") == 0) {
		t.fail(previews, "the dry run did not predict whether the request is rejected", "%s, then %s", predicted.body,
			actual.body)
	}
	want, got := map[string]string{}, map[string]string{}
	for _, rename := range predicted.json().objects("renames") {
		want[rename.id()] = encode(rename["to"])
	}
	for _, c := range diffFacts(before.facts, t.now.facts) {
		if c.kind == "user" && c.field == "user_name" {
			got[c.id] = c.after
		}
	}
	if actual.ok() && !maps.Equal(want, got) {
		t.fail(previews, "the renamed users differ from the dry run", "%v, predicted: %v", got, want)
	}
}

// disableConnection disables a connection. It signs in the provisioned users before and afterwards, and compares those
// who are locked out with the preview.
func (t *turn) disableConnection() {
	id := t.pickResource("connection", has("enabled", true)).id()
	canSignIn := func(user object) bool { return t.subturn().signIn(primaryEmail(user)) == user.id() }
	admitted := t.now.where("user", has("source", "scim"), has("active", true), canSignIn)
	predicted := t.as(operator).preview(do.PreviewSignIn.Spec, object{"disable_connection": id})
	if !predicted.ok() || !t.do(do.DisableConnection.Spec, nil, id).ok() {
		return
	}
	for _, user := range admitted {
		listed := slices.ContainsFunc(predicted.json().objects("people"), func(p object) bool {
			return p.id() == user.id() && p.is("locked_out")
		})
		if canSignIn(user) == listed {
			t.fail(previews, "the users who are locked out differ from the preview", "%s; predicted: %s", user.id(),
				predicted.body)
		}
	}
	if t.chance(70) {
		t.withChosen(id).do(do.EnableConnection.Spec, nil, id)
	}
}

// previewSteps preview an operation, run it, and compare the results.
var previewSteps = []stepKind{
	{4, (*turn).changeGroupMappings},
	{1, func(t *turn) { t.do(do.TakeOverGroups.Spec, object{}) }},
	{2, (*turn).renameUsers},
	{1, (*turn).disableConnection},
}
