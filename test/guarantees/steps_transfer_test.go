package guarantees

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
)

// uploadArchive sends the parts of an archive to a region, and returns the archive's index.
func (sc *stepContext) uploadArchive(archive response, to *region) object {
	envelopes := sc.requireSuccess(archive).decodeJSONLines()
	for _, part := range envelopes[:len(envelopes)-1] {
		sc.runAsOperator(to, do.AddArchivePart.Spec, part)
	}
	return envelopes[len(envelopes)-1]
}

// moveOrganization moves the organization to the other region, or cancels the move partway through.
func (sc *stepContext) moveOrganization() {
	from, to := sc.region, sc.otherRegion(sc.region)
	sc.requireSuccess(sc.withActor(operator).runOperation(do.RequestMove.Spec,
		sc.runAsOperator(to, do.GetDestination.Spec, nil).decodeJSON()))
	consent := object{"region": to.ID}
	if !sc.newSubstep().runOperation(do.ConsentToMove.Spec, consent).isSuccess() {
		if owner := sc.findSignedInActor("owner"); owner == nil ||
			!sc.newSubstep().withActor(owner).runOperation(do.ConsentToMove.Spec, consent).isSuccess() {
			sc.requireSuccess(sc.runOperation(do.CancelMove.Spec, nil))
			return
		}
	}
	if sc.isHeldByConnections(to) {
		sc.requireSuccess(sc.runOperation(do.CancelMove.Spec, nil))
		return
	}
	sc.requireSuccess(sc.runOperation(do.FreezeMove.Spec, nil))
	before := sc.now
	if sc.randomBool(20) {
		sc.uploadArchive(sc.runAsOperator(from, do.CreateArchive.Spec, object{}, sc.id), to)
		sc.runAsOperator(to, do.DeleteArchiveParts.Spec, nil, sc.id)
		sc.requireSuccess(sc.runOperation(do.UnfreezeMove.Spec, nil))
		sc.requireSuccess(sc.runOperation(do.CancelMove.Spec, nil))
		return
	}
	sc.sendAndCheck("move", "move to "+to.ID, nil, func() response {
		index := sc.uploadArchive(sc.runAsOperator(from, do.CreateArchive.Spec, object{}, sc.id), to)
		arrival := sc.runAsOperator(to, do.ImportArchive.Spec, object{"index": index}).decodeJSON()
		sc.region, sc.backups = to, nil
		return sc.runAsOperator(from, do.FinishMove.Spec, arrival["receipt"], sc.id)
	})
	sc.countIfLegacy("move with legacy values")
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		if slices.Contains([]string{"user", "deleted user", "group", "team", "rules", "schema", "link"}, c.kind) {
			sc.fail(previews, "a move changed "+c.kind+" "+c.field, "%v", c)
		}
	}
}

// exerciseTestCopy copies the organization to the other region, erases a user in the copy, and deletes the copy.
func (sc *stepContext) exerciseTestCopy() {
	to, before := sc.otherRegion(sc.region), sc.now
	victim := pick(sc, sc.now.filterResources("user", fieldIsNot("source", "root"))...)
	sc.withActor(operator).sendAndCheck("test copy", fmt.Sprintf("copy to %s, erase %s in the copy", to.ID, victim.id()), nil,
		func() response {
			order := object{"copy_for": sc.runAsOperator(to, do.GetDestination.Spec, nil).decodeJSON()}
			index := sc.uploadArchive(sc.runAsOperator(sc.region, do.CreateArchive.Spec, order, sc.id), to)
			arrival := sc.send(to, operator, http.MethodPost, do.ImportArchive.Spec.Path, object{"index": index})
			if !arrival.isSuccess() {
				sc.runAsOperator(to, do.DeleteArchiveParts.Spec, nil, sc.id)
				return arrival
			}
			id := arrival.decodeJSON().id()
			sc.checkLedgerAndLog(to)
			if copied := sc.runAsOperator(to, do.ListConnections.Spec, nil, id); len(copied.decodeJSON().getObjects("connections")) > 0 {
				sc.fail(isolation, "a test copy has a connection", "%s", copied.body)
			}
			if before.sync != nil {
				copied := sc.send(to, operator, http.MethodGet, operationPath(do.GetGoogleSync.Spec, id), nil)
				if copied.status != http.StatusNotFound {
					sc.fail(isolation, "a test copy has a Google sync", "%s", copied.body)
				}
				sc.succeeded["test copy with a Google sync"]++
			}
			sc.countIfLegacy("test copy with legacy values")
			if victim != nil {
				sc.send(to, operator, http.MethodPost, operationPath(do.ConvertUsers.Spec, id),
					object{"ids": []string{victim.id()}, "to": "invited"})
				if sc.send(to, operator, http.MethodDelete, operationPath(do.DeleteUser.Spec, id, victim.id())+"?erase=true",
					nil).isSuccess() {
					sc.succeeded["erasure in a copy"]++
				}
			}
			return sc.runAsOperator(to, do.DeleteOrganization.Spec, nil, id)
		})
	if changed := diffFacts(before.facts, sc.now.facts); len(changed) > 0 {
		sc.fail(isolation, "a test copy changed its original", "%v", changed)
	}
}

// importRow is a row of an import, and the person whom it describes.
type importRow struct {
	person *person
	fields object
}

var importMapping = scimMapping{userName: (*person).email, externalID: (*person).accountID}

// pickImportRow returns either a new import row for a person, or a row that was imported earlier. In the second case,
// the row's user may have been erased since.
func (sc *stepContext) pickImportRow() importRow {
	if len(sc.imported) > 0 && sc.randomBool(50) {
		return pick(sc, sc.imported...)
	}
	p := sc.pickPerson()
	document := p.scimResource(importMapping, 0)
	delete(document, schemaURN)
	row := object{"reference_id": p.referenceID(), "resource": document, "roles": []string{pick(sc, roles...)}}
	if sc.randomBool(25) {
		row["scim_id"] = "scim-" + p.referenceID()
	}
	return importRow{p, row}
}

// importPerson imports a row. If the row is in doubt, the operator usually answers truthfully, and imports it again.
func (sc *stepContext) importPerson() {
	row := sc.pickImportRow()
	before := sc.now
	if !sc.importRow(row).getBool("in_doubt") {
		return
	}
	if changed := diffFacts(before.facts, sc.now.facts); len(changed) > 0 {
		sc.fail(rightPerson, "a row in doubt changed something", "%v", changed)
	}
	answer := cmp.Or(sc.pickUserOf(row.person).id(), "new")
	isDeleted := answer == "new" && len(sc.now.filterUsers(sc.belongsTo(row.person))) > 0
	if isDeleted || sc.randomBool(30) {
		return
	}
	row.fields = maps.Clone(row.fields)
	row.fields["same_as"] = answer
	got := sc.importRow(row)
	if got["outcome"] == "refused" {
		return
	}
	if sc.succeeded["answer in an import"]++; got.id() != answer && before.findUser(got.id()) != nil {
		sc.fail(rightPerson, "an import ignored an answer", "%s", mustEncodeJSON(got))
	}
}

// importRow returns the result for the row, or nil if the request fails.
func (sc *stepContext) importRow(row importRow, teams ...object) object {
	part := func(dryRun bool) object {
		return object{
			"dry_run": dryRun, "organization": object{"known_as": sc.slug}, "people": []object{row.fields},
			"teams": append([]object{}, teams...),
		}
	}
	group := sc.next.importedGroup // The dry run would use it up.
	predicted := sc.runPreview(do.ImportPart.Spec, part(true))
	before := sc.now
	sc.next.about, sc.next.importedGroup = row.person, group
	actual := sc.runOperation(do.ImportPart.Spec, part(false))
	if !actual.isSuccess() {
		return nil
	}
	want, got := sc.requireSuccess(predicted).decodeJSON().getObjects("people")[0], actual.decodeJSON().getObjects("people")[0]
	if want["outcome"] != got["outcome"] || mustEncodeJSON(want["notes"]) != mustEncodeJSON(got["notes"]) {
		sc.fail(previews, "the import differs from its dry run", "%s, then %s", mustEncodeJSON(want), mustEncodeJSON(got))
	}
	sc.importedUsers[got.id()] = true
	// Do not record invited users, because they can be imported again once their invitation expires. A row that matched
	// an existing user may have values that the user lacks, and that an erasure therefore does not know.
	if got["outcome"] != "refused" && before.findUser(got.id()) == nil && sc.now.findResource("user", got.id())["invitation"] == nil {
		row.fields = maps.Clone(row.fields)
		delete(row.fields, "same_as")
		delete(row.fields, "in")
		sc.imported = append(sc.imported, row)
	}
	return got
}

// importUnverifiedEmail imports a user with an unverified email address, which may belong to an existing user. The
// import must not change the existing user or link an account to that user.
func (sc *stepContext) importUnverifiedEmail() {
	p := sc.pickPerson()
	document := p.scimResource(importMapping, 0)
	connection := pick(sc, sc.now.resources["connection"]...)
	delete(document, schemaURN)
	delete(document, "externalId")
	sc.unique++
	row := object{"resource": document, "email_unverified": true, "roles": []string{"administrator"}, "accounts": []object{
		{
			"issuer": connection.getString("issuer"), "client_id": connection.getString("client_id"),
			"subject": fmt.Sprint("stranger-", sc.unique),
		},
	}}
	before := sc.now
	sc.next.about = p
	sc.withActor(operator).runOperation(do.ImportPart.Spec, object{
		"organization": object{"known_as": sc.slug}, "people": []object{row},
	})
	for _, c := range diffFacts(before.facts, sc.now.facts) {
		sc.importedUsers[c.id] = true
		if before.findResource("user", c.id) != nil ||
			c.kind == "link" && before.findResource("user", sc.now.findResource("link", c.id).getString("user")) != nil {
			sc.fail(owners, "an unverified address matched an existing user", "%v", c)
		}
	}
}

// transferSteps lists the steps that move, copy and import data.
var transferSteps = []stepKind{
	{3, (*stepContext).moveOrganization},
	{2, (*stepContext).exerciseTestCopy},
	{7, (*stepContext).importPerson},
	{2, (*stepContext).importUnverifiedEmail},
}
