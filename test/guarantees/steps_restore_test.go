package guarantees

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"domicile/cluster/backup/locationtest"
)

// randomRestoreRequest returns a request to restore from a random backup. Sometimes the request selects steps that are
// skipped by default. In that case, the second result holds their IDs.
func (sc *stepContext) randomRestoreRequest() (request object, also []string) {
	request = object{"backup": pick(sc, sc.backups...), "exactly": !sc.deleted && sc.randomBool(20)}
	if sc.randomBool(35) {
		var held []string
		preview := sc.newSubstep().withActor(operator).runPreview(do.PreviewRecovery.Spec, request).decodeJSON()
		if also = preview.getStrings("connections_also"); len(also) > 0 && sc.randomBool(40) {
			request["also"] = also
			return request, also
		}
		for _, step := range preview.getObjects("steps") {
			if step["outcome"] == "chosen" {
				held = append(held, step.id())
			}
		}
		// Sort by name for reproducibility. The preview sorts steps by ID, and IDs differ between runs.
		slices.SortStableFunc(held, func(a, b string) int {
			return strings.Compare(sc.replaceIDsWithNames(a), sc.replaceIDsWithNames(b))
		})
		if len(held) > 0 {
			also = []string{pick(sc, held...)}
			request["also"] = also
		}
	}
	return request, also
}

// previewAndRestore previews a restore, runs it, and compares the result with the preview. It returns nil if the restore was
// rejected.
func (sc *stepContext) previewAndRestore(request object, also []string) object {
	sc.withActor(operator)
	predicted := sc.runPreview(do.PreviewRecovery.Spec, request)
	before, wasDeleted := sc.now, sc.deleted
	sc.next.backup = sc.backedUp[request.getString("backup")]
	actual := sc.withExplicitChoices(also...).runOperation(do.RecoverOrganization.Spec, request)
	if predicted.status != actual.status {
		sc.fail(previews, "the preview and the restore have different statuses", "%s, then %s", predicted.body, actual.body)
	}
	if !actual.isSuccess() {
		return nil
	}
	for _, field := range []string{"steps", "done", "gain", "lose"} {
		if want, got := mustEncodeJSON(predicted.decodeJSON()[field]), mustEncodeJSON(actual.decodeJSON()[field]); want != got {
			sc.fail(previews, "the restore differs from its preview in "+field, "%s, then %s", want, got)
		}
	}
	sc.checkWebhookSecrets()
	if !wasDeleted && len(also) == 0 {
		sc.checkRoutesUnchanged(before, actual.decodeJSON())
	}
	if !wasDeleted {
		sc.checkPredictedCounts(predicted.decodeJSON(), before)
		sc.checkPreviewListsAllChanges(predicted.decodeJSON(), before)
		sc.checkPredictedValues(predicted.decodeJSON())
	}
	return actual.decodeJSON()
}

// isDerivedChange reports whether a change can be a side effect of a change to another resource.
func isDerivedChange(c factChange) bool {
	return slices.Contains([]string{"session", "agent", "link", "group", "team", "deleted user"}, c.kind) ||
		c.kind == "user" && slices.Contains([]string{"role", "roles", "teams"}, c.field) ||
		// Group mappings contain the names of groups and teams, so they change when those are renamed.
		c.kind == "client" && c.field == "tokens" || c.kind == "rules" && (c.field == "auto" || c.field == "manual")
}

// checkPreviewListsAllChanges checks that the preview listed a restore step for each resource that changed.
func (sc *stepContext) checkPreviewListsAllChanges(predicted object, before *observation) {
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		listed := slices.ContainsFunc(predicted.getObjects("steps"), func(step object) bool {
			resource, _, _ := strings.Cut(step.id(), ":") // A step may apply to a single field.
			ofOrganization := c.kind == "organization" && (step["part"] == "settings" || step["part"] == "domains")
			return step["outcome"] == "done" && (step.id() == c.id || resource == c.id || ofOrganization || c.kind == "domain" && showsRemovalOf(step, c.id))
		})
		hidden := c.field == "attributes" && c.kind == "user" && // The operator does not see withheld attributes.
			mustEncodeJSON(before.organizationRecord()["withheld_attributes"]) != mustEncodeJSON(
				sc.now.organizationRecord()["withheld_attributes"])
		// The answer "different person" stays stored, but is listed only while no other user has the account's address.
		hidden = hidden || c.kind == "refused account" &&
			(sc.now.findResource(c.kind, c.id).getBool("declined") || before.findResource(c.kind, c.id).getBool("declined"))
		if !listed && !hidden && !sc.endedWithProvider(c, before, sc.now) && (!isDerivedChange(c) || predicted.getInt("done") == 0) {
			sc.fail(previews, "the preview lacks a change of "+c.kind+" "+c.field, "%v; predicted: %s", c,
				mustEncodeJSON(predicted["steps"]))
		}
	}
}

// showsRemovalOf reports whether a step's values show that a domain ends, as a subdomain does in the step of its parent.
func showsRemovalOf(step object, domain string) bool {
	return slices.ContainsFunc(step.getObjects("fields"), func(field object) bool {
		lists := func(value string) bool { return slices.Contains(strings.Split(field.getString(value), ", "), domain) }
		return field["field"] == "domains" && lists("current") && !lists("new")
	})
}

// endedWithProvider reports whether a change is the end of a declined hold, whose connection was deleted or got another provider.
func (o *organization) endedWithProvider(c factChange, before, after *observation) bool {
	h := o.held[c.id]
	if h == nil || c.after != "" || !before.findResource(c.kind, c.id).getBool("declined") {
		return false
	}
	old, current := before.findResource("connection", h.connection), after.findResource("connection", h.connection)
	return providerOf(old) != providerOf(current) || idAttributeOf(old) != idAttributeOf(current)
}

// checkPredictedValues compares the new values in a preview with the observed values. Only fields that have the same name in
// both are compared.
func (sc *stepContext) checkPredictedValues(predicted object) {
	announced := map[fact]string{}
	for _, step := range predicted.getObjects("steps") {
		for _, field := range step.getObjects("fields") {
			if step["outcome"] == "done" &&
				slices.Contains([]string{"user_name", "display_name", "active", "enabled"}, field.getString("field")) {
				id, _, _ := strings.Cut(step.id(), ":")
				announced[fact{id: id, field: field.getString("field")}] = field.getString("new")
			}
		}
	}
	for f, want := range announced {
		for _, kind := range []string{"user", "connection"} {
			resource := sc.now.findResource(kind, f.id)
			got := resource[f.field]
			if f.field == "active" { // A restore sets the status at the source, and lifts no block.
				got = isActiveAtSource(resource)
			}
			if resource != nil && fmt.Sprint(got) != want {
				sc.fail(previews, "the preview predicted a different "+f.field, "%s has %v, predicted: %q", f.id, got, want)
			}
		}
	}
}

// restoreAndUndo restores an existing organization. Sometimes it then undoes the restore, which must bring back the
// previous state.
func (sc *stepContext) restoreAndUndo() {
	before := sc.now
	restored := sc.previewAndRestore(sc.randomRestoreRequest())
	if restored.getString("undo") != "" && !sc.randomBool(50) {
		sc.undoRestore(restored, before)
	}
}

// undoRestore undoes a restore, and compares the result with the observation from before that restore.
func (sc *stepContext) undoRestore(restored object, before *observation) {
	temporary, unconfirmed := sc.findTemporaryAccessIDs(before), findAffectedByEndedMemberships(before, sc.now)
	undo := object{"backup": restored["undo"], "exactly": true}
	if also := restored.getStrings("undo_also"); len(also) > 0 {
		undo["also"] = also
	}
	between := sc.now
	undone := sc.previewAndRestore(undo, restored.getStrings("undo_also"))
	if undone == nil {
		sc.fail(previews, "an undo was rejected", "%s", restored["undo"])
	}
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		wasCountOfDeletedStream := c.kind == "webhook" && c.field == "pruned" && between.findResource(c.kind, c.id) == nil
		if !wasCountOfDeletedStream && !mayRemainAfterUndo(c, before, sc.now, temporary) && !lostOnlySignInGroups(c, before, sc.now) &&
			!sc.endedWithProvider(c, before, between) && !sc.returnedBlocked(c, before, between) &&
			!(followsFromEndedMemberships(c, unconfirmed) && sc.now.countUsersWithMoreAccess(before) == 0) {
			sc.fail(previews, "the undo did not restore "+c.kind+" "+c.field, "%v; restore: %s; undo: %s", c,
				mustEncodeJSON(restored["steps"]), mustEncodeJSON(undone["steps"]))
		}
	}
}

// returnedBlocked reports whether a change is about a user whom the undo brought back blocked, as it must if a blocked user has the same
// externalId (invariant 20). checkBlock decides whether the block is right.
func (sc *stepContext) returnedBlocked(c factChange, before, between *observation) bool {
	return c.kind == "user" && between.findResource("user", c.id) == nil && !slices.Contains(profileFields, c.field) &&
		!before.findUser(c.id).getBool("blocked") && sc.now.findUser(c.id).getBool("blocked")
}

// findTemporaryAccessIDs returns the IDs of users with temporary access, and the IDs of their teams. Access is
// temporary if it was restored after a loss. It is also temporary if the user was converted to or from SCIM while in a
// team that has since been deleted.
func (sc *stepContext) findTemporaryAccessIDs(before *observation) map[string]bool {
	ids := map[string]bool{}
	for _, user := range before.resources["user"] {
		restored := bytes.Contains(before.access[user.id()], []byte(`"loss_id"`))
		ids[user.id()] = restored
		for team := range user.getObject("teams") {
			if restored || sc.converted[user.id()] && sc.now.findResource("team", team) == nil {
				ids[user.id()], ids[team] = true, true
			}
		}
	}
	return ids
}

var profileFields = []string{"user_name", "emails", "display_name", "external_id", "attributes"}

// isAddressTaken reports whether a user's primary address could not be assigned again, because another user has it too, or a deleted
// SCIM user had it; see docs/reference/users.md.
func (o *observation) isAddressTaken(user object) bool {
	address := primaryEmail(user)
	return address != "" && slices.ContainsFunc(o.allUsers(), func(other object) bool {
		return other.id() != user.id() && (other["deleted"] == nil || other["source"] == "scim") &&
			(other["user_name"] == address || slices.Contains(other.getStrings("emails"), address))
	})
}

// mayRemainAfterUndo reports whether a change may remain after an undo. These cases are listed in docs/reference/restore.md.
func mayRemainAfterUndo(c factChange, before, after *observation, temporary map[string]bool) bool {
	affectsAccess := slices.Contains([]string{"role", "roles", "teams", "members"}, c.field) ||
		c.kind == "team" && c.after == ""
	if affectsAccess && temporary[c.id] && after.countUsersWithMoreAccess(before) == 0 {
		// Temporary access is never restored once it has ended.
		return true
	}
	// One step restores a user's address and profile, so they are rejected together.
	if user := before.findResource(c.kind, c.id); slices.Contains(profileFields, c.field) && before.isAddressTaken(user) &&
		after.findResource(c.kind, c.id)["user_name"] != user["user_name"] {
		return true
	}
	if c.field == "invitation" && c.before != "" && c.after != "" { // Changing the email address resends the invitation.
		return before.findResource(c.kind,
			c.id).getObject("invitation")["expires_at"] == after.findResource(c.kind,
			c.id).getObject("invitation")["expires_at"]
	}
	switch c.kind {
	case "session", "link": // Sessions and account links are deleted with their user or connection, and are never restored.
		wasShortened := c.field == "expires_at" && c.after < c.before  // The restore brought back a stricter policy.
		return c.after == "" || wasShortened || c.field == "user_name" // The name is checked as a field of the user.
	case "agent": // An agent is never restored or extended.
		return c.after == "" || slices.Contains([]string{"user_name", "display_name", "max_expires_at"}, c.field)
	case "deleted user": // If the restore created or undeleted a user, the undo deletes that user with a new deletion time.
		// If the restore also deactivated the user, the undo does not grant access just to delete an active user.
		return c.before == "" || c.field == "deleted" || strings.HasPrefix(c.field, "active") && c.after == "false"
	case "key", "machine client": // The caller who restores an API key or machine client counts as its creator.
		return c.field == "created_by" && c.before != "" && c.after != ""
	case "domain": // The same applies to a claim. The operator restores it here, so the field is empty.
		return c.field == "claimed_by" && c.after == "" && after.findResource(c.kind, c.id) != nil
	case "connection": // This field describes the last sign-in, and is not a setting.
		return c.field == "certificate_switched" && c.after == ""
	case "schema": // Attributes are never removed from a schema.
		return c.field == "attributes" && len(c.after) > len(c.before)
	}
	return false
}

// deleteOrganization deletes an organization, sometimes while the backup location is full. The next step that uses the
// organization restores it.
func (sc *stepContext) deleteOrganization() {
	if len(sc.backups) == 0 || sc.randomBool(20) {
		sc.takeBackup()
	}
	sc.actor = sc.chooseActor(do.DeleteOrganization.Spec)
	var deleted response
	if sc.randomBool(25) {
		deleted = sc.tryDeleteWithoutCopy()
	} else {
		deleted = sc.runOperation(do.DeleteOrganization.Spec, nil)
	}
	if sc.actor == operator {
		sc.requireSuccess(deleted)
	}
}

// tryDeleteWithoutCopy fills the backup location, checks that a deletion fails and changes nothing, and then waives the copy.
func (sc *stepContext) tryDeleteWithoutCopy() response {
	sc.trace = append(sc.trace, "the backup location is full during the next request")
	sc.region.location.SetFault(locationtest.Full)
	defer sc.region.location.SetFault(locationtest.Healthy)
	refused := sc.send(sc.region, operator, http.MethodDelete, operationPath(do.DeleteOrganization.Spec, sc.id), nil)
	if refused.status != http.StatusServiceUnavailable || sc.observe(sc.organization) == nil {
		sc.fail(previews, "a deletion did not fail although its copy was not saved", "%d: %s", refused.status, refused.body)
	}
	deleted := sc.runOperationWithQuery(do.DeleteOrganization.Spec, "?allow_no_copy=true", nil)
	sc.deletedWithoutCopy = deleted.isSuccess()
	return deleted
}

// checkLocked checks that nothing authenticates after a restore without a copy, apart from what the caller has selected.
// checkRevokedSecrets and checkAccessTokens have already tried the credentials themselves.
func (sc *stepContext) checkLocked(also []string) {
	sc.succeeded["restore without a copy"]++
	record := sc.now.organizationRecord()
	if !record.getBool("suspended") || len(record.getStrings("break_glass")) > 0 || sc.now.sync.getBool("started") {
		sc.fail(revocations, "an organization without a copy is not locked", "%s", mustEncodeJSON(record))
	}
	open := sc.now.filterResources("connection", fieldIs("enabled", true))
	for _, kind := range append([]string{"webhook"}, credentialKinds...) {
		open = append(open, sc.now.resources[kind]...)
	}
	for _, resource := range open {
		if !slices.Contains(also, resource.id()) {
			sc.fail(revocations, "a credential or connection works after a restore without a copy", "%s", mustEncodeJSON(resource))
		}
	}
	accounts := append(sc.now.filterResources("user", fieldIs("source", "invited")), object{"user_name": sc.rootEmail()})
	for _, user := range accounts {
		if _, cookie := sc.openLocalSession(strings.ToLower(user.getString("user_name")), user.id()); cookie != "" {
			sc.fail(revocations, "a user signs in after a restore without a copy", "%s", mustEncodeJSON(user))
		}
	}
}

// unlock does what an operator does after a restore without a copy, so that the later steps have an organization to work with.
func (sc *stepContext) unlock(backup *observation) {
	sc.newSubstep().withExplicitChoices("suspended").mustRun(do.UpdateOrganization.Spec,
		object{"suspended": false, "root": object{"email": sc.rootEmail()}})
	for _, connection := range backup.filterResources("connection", fieldIs("enabled", true)) {
		sc.newSubstep().withActor(operator).withExplicitChoices(connection.id()).runOperation(do.EnableConnection.Spec, nil, connection.id())
	}
}

// restoreDeletedOrganization restores a deleted organization. If a copy was saved before the deletion, all users must
// be restored.
func (sc *stepContext) restoreDeletedOrganization() {
	before, lossy := sc.now, sc.deletedWithoutCopy
	s := sc.newSubstep()
	request, also := s.randomRestoreRequest()
	onlyUndo := !lossy && !sc.wouldConflictIn(sc.region) && sc.randomBool(40) // A conflicting connection does not return.
	if onlyUndo {
		request, also = object{}, nil
	}
	if s.previewAndRestore(request, also) == nil || sc.deleted {
		sc.fail(availability, "a deleted organization cannot be restored", "%s", sc.slug)
	}
	if lossy {
		sc.checkLocked(also)
		sc.unlock(sc.backedUp[request.getString("backup")])
		return
	}
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		isHold := before.findResource(c.kind, c.id).getBool("declined") // No hold is restored, so its question is asked again.
		isSession := c.kind == "session" || c.kind == "agent"
		if onlyUndo && !isSession && !isHold && !sc.isCausedByExpiry(c, before) {
			sc.fail(previews, "undoing a deletion changed "+c.kind+" "+c.field, "%v", c)
		}
	}
	for _, user := range before.resources["user"] {
		if sc.now.findResource("user", user.id()) == nil &&
			!before.newExpiryPredicate(sc.clock.Now())(user.getObject("invitation")) {
			sc.fail(previews, "undoing a deletion lost a user", "%s", mustEncodeJSON(user))
		}
	}
}

// isCausedByExpiry reports whether a change can be explained by something that expired after the given observation was
// made.
func (sc *stepContext) isCausedByExpiry(c factChange, before *observation) bool {
	if followsFromEndedMemberships(c, findAffectedByEndedMemberships(before, sc.now)) {
		return true
	}
	expired := before.newExpiryPredicate(sc.clock.Now())
	switch c.kind {
	case "team":
		return slices.ContainsFunc(before.filterResources("user", expired), func(user object) bool {
			return user.getObject("teams")[c.id] != nil
		})
	case "link":
		return expired(before.findResource("user", before.findResource("link", c.id).getString("user")))
	}
	return expired(before.findResource(c.kind, c.id))
}

func (sc *stepContext) takeBackup() {
	sc.trace = append(sc.trace, "the operator takes a backup of "+sc.region.ID)
	sc.backUp(sc.region)
}

// restoreSteps lists the steps that back up, delete and restore organizations.
var restoreSteps = []stepKind{
	{6, (*stepContext).takeBackup},
	{9, func(sc *stepContext) {
		if len(sc.backups) > 0 {
			sc.restoreAndUndo()
		}
	}},
	{4, (*stepContext).deleteOrganization},
}
