package guarantees

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"domicile/fsm/command"
)

// restoreRequest returns a request to restore from a random backup, and the IDs of the held-back steps that the request
// includes explicitly.
func (t *turn) restoreRequest() (request object, also []string) {
	request = object{"backup": pick(t, t.backups...), "exactly": !t.deleted && t.chance(20)}
	if t.chance(35) {
		var held []string
		for _, step := range t.subturn().as(operator).preview(do.PreviewRecovery.Spec, request).json().objects("steps") {
			if step["outcome"] == "chosen" {
				held = append(held, step.id())
			}
		}
		// The preview sorts steps by ID, and IDs differ between runs, so sort by name.
		slices.SortStableFunc(held, func(a, b string) int { return strings.Compare(t.withNames(a), t.withNames(b)) })
		if len(held) > 0 {
			also = []string{pick(t, held...)}
			request["also"] = also
		}
	}
	return request, also
}

// restore previews a restore, runs it, and compares the two. It returns nil if the restore was rejected.
func (t *turn) restore(request object, also []string) object {
	t.as(operator)
	predicted := t.preview(do.PreviewRecovery.Spec, request)
	before, wasDeleted := t.now, t.deleted
	actual := t.withChosen(also...).do(do.RecoverOrganization.Spec, request)
	if predicted.status != actual.status {
		t.fail(previews, "the preview and the restore have different statuses", "%s, then %s", predicted.body, actual.body)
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

// isDerivedChange reports whether a change can be a side effect of a change to another resource.
func isDerivedChange(c change) bool {
	return slices.Contains([]string{"session", "link", "group", "team", "deleted user"}, c.kind) ||
		c.kind == "user" && slices.Contains([]string{"role", "roles", "teams"}, c.field) ||
		// Mappings include the names of groups and teams.
		c.kind == "client" && c.field == "tokens" || c.kind == "rules" && (c.field == "auto" || c.field == "manual")
}

// checkListed checks that a preview had a step for each resource that changed.
func (t *turn) checkListed(predicted object, before *observation) {
	for _, c := range diffFacts(before.facts, t.now.facts) {
		listed := slices.ContainsFunc(predicted.objects("steps"), func(step object) bool {
			resource, _, _ := strings.Cut(step.id(), ":") // A step may apply to a single field.
			ofOrganization := c.kind == "organization" && (step["part"] == "settings" || step["part"] == "domains")
			return step["outcome"] == "done" && (step.id() == c.id || resource == c.id || ofOrganization)
		})
		hidden := c.field == "attributes" && c.kind == "user" && // The operator does not see withheld attributes.
			encode(before.record()["withheld_attributes"]) != encode(t.now.record()["withheld_attributes"])
		if !listed && !hidden && (!isDerivedChange(c) || predicted.number("done") == 0) {
			t.fail(previews, "the preview lacks a change of "+c.kind+" "+c.field, "%v; predicted: %s", c,
				encode(predicted["steps"]))
		}
	}
}

// checkNewValues compares the new values in a preview with the observed values, for fields that have the same name in
// both.
func (t *turn) checkNewValues(predicted object) {
	announced := map[fact]string{}
	for _, step := range predicted.objects("steps") {
		for _, field := range step.objects("fields") {
			if step["outcome"] == "done" &&
				slices.Contains([]string{"user_name", "display_name", "active", "enabled"}, field.str("field")) {
				id, _, _ := strings.Cut(step.id(), ":")
				announced[fact{id: id, field: field.str("field")}] = field.str("new")
			}
		}
	}
	for f, want := range announced {
		for _, kind := range []string{"user", "connection"} {
			if resource := t.now.find(kind, f.id); resource != nil && fmt.Sprint(resource[f.field]) != want {
				t.fail(previews, "the preview predicted a different "+f.field, "%s has %v, predicted: %q", f.id,
					resource[f.field], want)
			}
		}
	}
}

// restoreAndUndo restores an existing organization. Sometimes it then undoes the restore, which must bring back the
// previous state.
func (t *turn) restoreAndUndo() {
	before := t.now
	restored := t.restore(t.restoreRequest())
	if restored.str("undo") == "" || t.chance(50) {
		return
	}
	temporary := t.temporaryAccess(before)
	undo := object{"backup": restored["undo"], "exactly": true}
	if also := restored.strs("undo_also"); len(also) > 0 {
		undo["also"] = also
	}
	undone := t.restore(undo, restored.strs("undo_also"))
	if undone == nil {
		t.fail(previews, "an undo was rejected", "%s", restored["undo"])
	}
	for _, c := range diffFacts(before.facts, t.now.facts) {
		if !undoMayLeave(c, before, t.now, temporary) {
			t.fail(previews, "the undo did not restore "+c.kind+" "+c.field, "%v; restore: %s; undo: %s", c,
				encode(restored["steps"]), encode(undone["steps"]))
		}
	}
}

// temporaryAccess returns the IDs of the users and teams whose access substitutes for a group membership. This is
// either access that was restored from a loss, or a converted user's membership in a team that has been deleted since
// the observation.
func (t *turn) temporaryAccess(before *observation) map[string]bool {
	ids := map[string]bool{}
	for _, user := range before.resources["user"] {
		restored := bytes.Contains(before.access[user.id()], []byte(`"loss_id"`))
		ids[user.id()] = restored
		for team := range user.object("teams") {
			if restored || t.converted[user.id()] && t.now.find("team", team) == nil {
				ids[user.id()], ids[team] = true, true
			}
		}
	}
	return ids
}

// undoMayLeave reports whether a change may remain after an undo. These cases are listed in docs/backup.md.
func undoMayLeave(c change, before, after *observation, temporary map[string]bool) bool {
	affectsAccess := slices.Contains([]string{"role", "roles", "teams", "members"}, c.field) ||
		c.kind == "team" && c.after == ""
	if affectsAccess && temporary[c.id] && after.countWithMoreAccess(before) == 0 {
		// Temporary access is never restored once it has ended.
		return true
	}
	user := before.find(c.kind, c.id)
	shared := len(before.where("user", hasEmail(primaryEmail(user)), isNot("id", c.id))) > 0
	if shared && slices.Contains([]string{"user_name", "emails", "display_name"}, c.field) {
		return true // A user cannot get back an address that another user has.
	}
	if c.field == "invitation" && c.before != "" && c.after != "" { // A change of address sends the invitation again.
		return before.find(c.kind,
			c.id).object("invitation")["expires_at"] == after.find(c.kind, c.id).object("invitation")["expires_at"]
	}
	switch c.kind {
	case "session", "link": // These end with their user or connection, and are never restored.
		return c.after == ""
	case "deleted user": // The undo deletes users that the restore created or undeleted, so their deletion time is new.
		return c.before == "" || c.field == "deleted"
	case "key": // The caller who restores a key counts as its creator.
		return c.field == "created_by" && c.before != "" && c.after != ""
	case "schema": // Attributes are never removed from a schema.
		return c.field == "attributes" && len(c.after) > len(c.before)
	}
	return false
}

// deleteOrganization deletes an organization, sometimes while the backup location is full. The next step that uses the
// organization restores it.
func (t *turn) deleteOrganization() {
	if len(t.backups) == 0 || t.chance(20) {
		t.takeBackup()
	}
	t.actor = t.chooseActor(do.DeleteOrganization.Spec)
	full := t.chance(25)
	if full {
		t.trace = append(t.trace, "the backup location is full during the next request")
	}
	t.region.location.setFull(full)
	deleted := t.do(do.DeleteOrganization.Spec, nil)
	t.region.location.setFull(false)
	if t.actor == operator {
		t.require(deleted)
	}
	t.lossy = deleted.ok() && (full || t.level < command.TenthLevel)
}

// restoreDeleted restores a deleted organization. If a copy was saved before the deletion, no user may be lost.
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
	for _, c := range diffFacts(before.facts, t.now.facts) {
		if onlyUndo && c.kind != "session" && !t.followsFromExpiry(c, before) {
			t.fail(previews, "undoing a deletion changed "+c.kind+" "+c.field, "%v", c)
		}
	}
	for _, user := range before.resources["user"] {
		if t.now.find("user", user.id()) == nil && !lossy && !before.expiredBy(t.clock.Now())(user.object("invitation")) {
			t.fail(previews, "undoing a deletion lost a user", "%s", encode(user))
		}
	}
}

// followsFromExpiry reports whether a change can be explained by something that has expired since the observation.
func (t *turn) followsFromExpiry(c change, before *observation) bool {
	expired := before.expiredBy(t.clock.Now())
	switch c.kind {
	case "team":
		return slices.ContainsFunc(before.where("user", expired), func(user object) bool {
			return user.object("teams")[c.id] != nil
		})
	case "link":
		return expired(before.find("user", before.find("link", c.id).str("user")))
	}
	return expired(before.find(c.kind, c.id))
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
