package guarantees

import (
	"fmt"
	"net/http"
	"slices"
)

// upload sends the parts of an archive to a region, and returns its index.
func (t *turn) upload(archive response, to *region) object {
	envelopes := t.require(archive).lines()
	for _, part := range envelopes[:len(envelopes)-1] {
		t.admin(to, do.AddArchivePart.Spec, part)
	}
	return envelopes[len(envelopes)-1]
}

// move moves the organization to the other region, or cancels the move partway through.
func (t *turn) move() {
	from, to := t.region, t.otherRegion(t.region)
	t.require(t.as(operator).do(do.RequestMove.Spec, t.admin(to, do.GetDestination.Spec, nil).json()))
	consent := object{"region": to.ID}
	if !t.subturn().do(do.ConsentToMove.Spec, consent).ok() {
		if owner := t.signedInActor("owner"); owner == nil || !t.subturn().as(owner).do(do.ConsentToMove.Spec, consent).ok() {
			t.require(t.do(do.CancelMove.Spec, nil))
			return
		}
	}
	t.require(t.do(do.FreezeMove.Spec, nil))
	before := t.now
	if t.chance(20) {
		t.upload(t.admin(from, do.CreateArchive.Spec, object{}, t.id), to)
		t.admin(to, do.DeleteArchiveParts.Spec, nil, t.id)
		t.require(t.do(do.UnfreezeMove.Spec, nil))
		t.require(t.do(do.CancelMove.Spec, nil))
		return
	}
	t.perform("move", "move to "+to.ID, nil, func() response {
		index := t.upload(t.admin(from, do.CreateArchive.Spec, object{}, t.id), to)
		arrival := t.admin(to, do.ImportArchive.Spec, object{"index": index}).json()
		t.region, t.backups = to, nil
		return t.admin(from, do.FinishMove.Spec, arrival["receipt"], t.id)
	})
	for _, c := range diffFacts(before.facts, t.now.facts) {
		if slices.Contains([]string{"user", "deleted user", "group", "team", "rules", "schema", "link"}, c.kind) {
			t.fail(previews, "a move changed "+c.kind+" "+c.field, "%v", c)
		}
	}
}

// testCopy copies the organization to the other region, erases a user in the copy, and deletes the copy.
func (t *turn) testCopy() {
	to, before := t.otherRegion(t.region), t.now
	victim := pick(t, t.now.where("user", isNot("source", "root"))...)
	t.as(operator).perform("test copy", fmt.Sprintf("copy to %s, erase %s in the copy", to.ID, victim.id()), nil,
		func() response {
			order := object{"copy_for": t.admin(to, do.GetDestination.Spec, nil).json()}
			index := t.upload(t.admin(t.region, do.CreateArchive.Spec, order, t.id), to)
			arrival := t.send(to, operator, http.MethodPost, do.ImportArchive.Path, object{"index": index})
			if !arrival.ok() {
				t.admin(to, do.DeleteArchiveParts.Spec, nil, t.id)
				return arrival
			}
			id := arrival.json().id()
			t.checkState(to)
			if victim != nil {
				t.send(to, operator, http.MethodPost, operationPath(do.ConvertUsers.Spec, id),
					object{"ids": []string{victim.id()}, "to": "invited"})
				if t.send(to, operator, http.MethodDelete, operationPath(do.DeleteUser.Spec, id, victim.id())+"?erase=true",
					nil).ok() {
					t.succeeded["erasure in a copy"]++
				}
			}
			return t.admin(to, do.DeleteOrganization.Spec, nil, id)
		})
	if changed := diffFacts(before.facts, t.now.facts); len(changed) > 0 {
		t.fail(isolation, "a test copy changed its original", "%v", changed)
	}
}

// importRow returns either a new row for a person or a previously imported row, whose user may have been erased since.
func (t *turn) importRow() object {
	if len(t.imported) > 0 && t.chance(50) {
		return pick(t, t.imported...)
	}
	p := t.pickPerson()
	document := p.scimResource(0)
	delete(document, schemaURN)
	row := object{"reference_id": p.referenceID(), "resource": document, "roles": []string{pick(t, roles...)}}
	if t.chance(25) {
		row["scim_id"] = "scim-" + p.referenceID()
	}
	return row
}

func (t *turn) importPerson() {
	row := t.importRow()
	part := func(dryRun bool) object {
		return object{"dry_run": dryRun, "organization": object{"known_as": t.slug}, "people": []object{row}}
	}
	predicted := t.preview(do.ImportPart.Spec, part(true))
	actual := t.do(do.ImportPart.Spec, part(false))
	if !actual.ok() {
		return
	}
	want, got := t.require(predicted).json().objects("people")[0], actual.json().objects("people")[0]
	if want["outcome"] != got["outcome"] || encode(want["notes"]) != encode(got["notes"]) {
		t.fail(previews, "the import differs from its dry run", "%s, then %s", encode(want), encode(got))
	}
	// Skip invited users. Their invitation may expire, after which importing them again is allowed.
	if got["outcome"] != "refused" && t.now.find("user", got.id())["invitation"] == nil {
		t.imported = append(t.imported, row)
	}
}

// importUnverifiedEmail imports a user with an unverified email address that may belong to an existing user. The import
// must neither change an existing user nor link an account to one.
func (t *turn) importUnverifiedEmail() {
	document := t.pickPerson().scimResource(0)
	connection := pick(t, t.now.resources["connection"]...)
	delete(document, schemaURN)
	delete(document, "externalId")
	t.unique++
	row := object{"resource": document, "email_unverified": true, "roles": []string{"administrator"}, "accounts": []object{
		{"issuer": t.provider.Issuer(), "client_id": connection.str("client_id"), "subject": fmt.Sprint("stranger-", t.unique)},
	}}
	before := t.now
	t.as(operator).do(do.ImportPart.Spec, object{"organization": object{"known_as": t.slug}, "people": []object{row}})
	for _, c := range diffFacts(before.facts, t.now.facts) {
		if before.find("user", c.id) != nil ||
			c.kind == "link" && before.find("user", t.now.find("link", c.id).str("user")) != nil {
			t.fail(owners, "an unverified address matched an existing user", "%v", c)
		}
	}
}

// transferSteps move, copy and import data.
var transferSteps = []stepKind{
	{3, (*turn).move},
	{2, (*turn).testCopy},
	{7, (*turn).importPerson},
	{2, (*turn).importUnverifiedEmail},
}
