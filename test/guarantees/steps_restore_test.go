package guarantees

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// restoreRequest returns a request to restore from a random backup, and the ids that it chooses.
func (t *turn) restoreRequest() (request object, also []string) {
	request = object{"backup": pick(t, t.backups...), "exactly": !t.deleted && t.chance(20)}
	if t.chance(35) {
		var held []string
		for _, step := range t.subturn().as(operator).preview(do.PreviewRecovery.Row, request).json().objects("steps") {
			if step["outcome"] == "chosen" {
				held = append(held, step.id())
			}
		}
		// Steps are sorted by id within a part, and ids differ between runs.
		slices.SortStableFunc(held, func(a, b string) int { return strings.Compare(t.withNames(a), t.withNames(b)) })
		if len(held) > 0 {
			also = []string{pick(t, held...)}
			request["also"] = also
		}
	}
	return request, also
}

// restore previews a restore, runs it, and compares the two. It returns nil if the restore was refused.
func (t *turn) restore(request object, also []string) object {
	t.as(operator)
	predicted := t.preview(do.PreviewRecovery.Row, request)
	before, wasDeleted := t.now, t.deleted
	actual := t.choosing(also...).do(do.RecoverOrganization.Row, request)
	if predicted.status != actual.status {
		t.fail(previews, "the preview has another status than the restore", "%s, then %s", predicted.body, actual.body)
	}
	if !actual.ok() {
		return nil
	}
	for _, field := range []string{"steps", "done", "gain", "lose"} {
		if want, got := encode(predicted.json()[field]), encode(actual.json()[field]); want != got {
			t.fail(previews, "the restore differs from its preview in "+field, "%s, then %s", want, got)
		}
	}
	t.checkWebhookSecrets()
	if !wasDeleted {
		t.checkCounts(predicted.json(), before)
		t.checkListed(predicted.json(), before)
		t.checkNewValues(predicted.json())
	}
	return actual.json()
}

// derived reports whether a change can follow from the change of another resource.
func derived(c change) bool {
	return slices.Contains([]string{"session", "link", "group", "team", "deleted user"}, c.kind) ||
		c.kind == "user" && slices.Contains([]string{"role", "roles", "teams"}, c.field) ||
		c.kind == "client" && c.field == "tokens" || c.kind == "rules" && (c.field == "auto" || c.field == "manual") // They show the names of groups and teams.
}

// checkListed checks that a preview had a step for each resource that changed.
func (t *turn) checkListed(predicted object, before *observation) {
	for _, c := range changes(before.facts, t.now.facts) {
		listed := slices.ContainsFunc(predicted.objects("steps"), func(step object) bool {
			resource, _, _ := strings.Cut(step.id(), ":") // A step may be about one field.
			ofOrganization := c.kind == "organization" && (step["part"] == "settings" || step["part"] == "domains")
			return step["outcome"] == "done" && (step.id() == c.id || resource == c.id || ofOrganization)
		})
		hidden := c.field == "attributes" && c.kind == "user" && // The operator does not see withheld attributes.
			encode(before.record()["withheld_attributes"]) != encode(t.now.record()["withheld_attributes"])
		if !listed && !hidden && (!derived(c) || predicted.number("done") == 0) {
			t.fail(previews, "the preview lacks a change of "+c.kind+" "+c.field, "%v; predicted: %s", c, encode(predicted["steps"]))
		}
	}
}

// checkNewValues compares the values that a preview has announced with the observed ones, for fields that have the same name in both.
func (t *turn) checkNewValues(predicted object) {
	announced := map[fact]string{}
	for _, step := range predicted.objects("steps") {
		for _, field := range step.objects("fields") {
			if step["outcome"] == "done" && slices.Contains([]string{"user_name", "display_name", "active", "enabled"}, field.text("field")) {
				id, _, _ := strings.Cut(step.id(), ":")
				announced[fact{id: id, field: field.text("field")}] = field.text("new")
			}
		}
	}
	for f, want := range announced {
		for _, kind := range []string{"user", "connection"} {
			if resource := t.now.find(kind, f.id); resource != nil && fmt.Sprint(resource[f.field]) != want {
				t.fail(previews, "the preview announced another "+f.field, "%s has %v, predicted: %q", f.id, resource[f.field], want)
			}
		}
	}
}

// restoreAndUndo restores a live organization. Sometimes it then undoes that, which must return to what was there.
func (t *turn) restoreAndUndo() {
	before := t.now
	restored := t.restore(t.restoreRequest())
	if restored.text("undo") == "" || t.chance(50) {
		return
	}
	teamDeleted := len(before.where("team", func(team object) bool { return t.now.find("team", team.id()) == nil })) > 0
	temporary := before.restoredLoss || t.converted && teamDeleted
	undo := object{"backup": restored["undo"], "exactly": true}
	if also := restored.texts("undo_also"); len(also) > 0 {
		undo["also"] = also
	}
	if t.restore(undo, restored.texts("undo_also")) == nil {
		t.fail(previews, "an undo was refused", "%s", restored["undo"])
	}
	for _, c := range changes(before.facts, t.now.facts) {
		if !undoMayLeave(c, before, t.now, temporary) {
			t.fail(previews, "the undo did not restore "+c.kind+" "+c.field, "%v", c)
		}
	}
}

// undoMayLeave reports whether an undo may leave a change. docs/backup.md lists these cases. temporary is true if somebody may
// have had access that stands in for a group.
func undoMayLeave(c change, before, after *observation, temporary bool) bool {
	ofAccess := slices.Contains([]string{"role", "roles", "teams", "members"}, c.field) || c.kind == "team" && c.after == ""
	if ofAccess && temporary && after.gainers(before) == 0 { // Such access never returns once it has ended.
		return true
	}
	user := before.find("user", cmp.Or(before.find("link", c.id).text("user"), before.find("session", c.id).text("user"), c.id))
	if len(before.where("user", sameAddress(primaryEmail(user)))) > 1 && slices.Contains([]string{"user_name", "emails", "display_name"}, c.field) {
		return true // A user cannot return to an address that another user has.
	}
	switch c.kind {
	case "session", "link": // They end with their user or connection, and never return.
		return c.after == ""
	case "deleted user": // What the restore created is deleted, and what it restored has another time of deletion.
		return c.before == "" || c.field == "deleted"
	case "user": // A change of address sends the invitation again.
		return c.field == "invitation" && c.before != "" && c.after != ""
	case "key": // The caller who restores a key counts as its creator.
		return c.field == "created_by" && c.before != "" && c.after != ""
	case "schema": // It only grows.
		return c.field == "attributes" && len(c.after) > len(c.before)
	}
	return false
}

// deleteOrganization deletes an organization, sometimes while the backup location is full. The next step on it restores it.
func (t *turn) deleteOrganization() {
	if len(t.backups) == 0 || t.chance(20) {
		t.takeBackup()
	}
	t.actor = t.chooseActor(do.DeleteOrganization.Row)
	full := t.chance(25)
	if full {
		t.trace = append(t.trace, "the backup location is full during the next request")
	}
	t.region.location.setFull(full)
	deleted := t.do(do.DeleteOrganization.Row, nil)
	t.region.location.setFull(false)
	if t.actor == operator {
		t.require(deleted)
	}
	t.lossy, t.aged = full && deleted.ok(), false
}

// restoreDeleted restores a deleted organization. If a copy was saved, nobody may be lost.
func (t *turn) restoreDeleted() {
	before, lossy := t.now, t.lossy
	s := t.subturn()
	request, also := s.restoreRequest()
	onlyUndo := !lossy && t.chance(40)
	if onlyUndo {
		request, also = object{}, nil
	}
	if s.restore(request, also) == nil || t.deleted {
		t.fail(availability, "a deleted organization cannot be restored", "%s", t.slug)
	}
	for _, c := range changes(before.facts, t.now.facts) {
		if onlyUndo && !t.aged && c.kind != "session" {
			t.fail(previews, "undoing a deletion changed "+c.kind+" "+c.field, "%v", c)
		}
	}
	for _, user := range before.resources["user"] {
		if t.now.find("user", user.id()) == nil && !lossy && (!t.aged || user.object("invitation")["expires_at"] == nil) {
			t.fail(previews, "undoing a deletion lost a user", "%s", encode(user))
		}
	}
}

func (t *turn) takeBackup() {
	t.trace = append(t.trace, "the operator takes a backup of "+t.region.ID)
	t.backUp(t.region)
}

// restoreSteps back up, delete and restore organizations.
var restoreSteps = []stepKind{
	{6, (*turn).takeBackup},
	{9, func(t *turn) {
		if len(t.backups) > 0 {
			t.restoreAndUndo()
		}
	}},
	{4, (*turn).deleteOrganization},
}
