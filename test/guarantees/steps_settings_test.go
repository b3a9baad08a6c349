package guarantees

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

// unusedDomain returns a domain that has no connection. If every domain has one, it returns the first domain.
func (sc *stepContext) unusedDomain() string {
	for _, domain := range sc.domains() {
		if len(sc.now.filterResources("connection", func(c object) bool {
			return mustEncodeJSON(c["domains"]) == mustEncodeJSON([]string{domain})
		})) == 0 {
			return domain
		}
	}
	return sc.domains()[0]
}

func (sc *stepContext) updateOrganization(field string, change object) {
	sc.withExplicitChoices(field).runOperation(do.UpdateOrganization.Spec, change)
}

// requestAndReviewConnectionChange requests a change to a connection, and then completes the review of that request.
func (sc *stepContext) requestAndReviewConnectionChange() {
	connection := pick(sc, sc.now.resources["connection"]...)
	created := sc.newSubstep().runOperation(do.CreateConnectionRequest.Spec,
		object{"connection": connection.id(), "max_age": 3600})
	id := created.decodeJSON().id()
	version := created.decodeJSON()["version"]
	advance := func(row api.Spec, body object) bool {
		body["version"] = version
		s := sc.newSubstep().withActor(operator)
		if row.ID == do.ActivateConnectionRequest.Spec.ID || row.ID == do.EnableConnectionRequest.Spec.ID {
			s.withExplicitChoices(connection.id())
		}
		done := s.runOperation(row, body, id)
		version = done.decodeJSON()["version"]
		return done.isSuccess()
	}
	if !advance(do.EditConnectionRequest.Spec, object{"prompt": "login"}) ||
		!advance(do.SubmitConnectionRequest.Spec, object{}) {
		return
	}
	if sc.randomBool(50) {
		advance(pick(sc, do.WithdrawConnectionRequest.Spec, do.ReturnConnectionRequest.Spec), object{"note": "Not yet."})
		sc.newSubstep().runOperation(do.DeleteConnectionRequest.Spec, nil, id)
		return
	}
	_ = advance(do.ApproveConnectionRequest.Spec, object{}) && advance(do.ActivateConnectionRequest.Spec, object{}) &&
		advance(do.DisableConnectionRequest.Spec, object{}) && advance(do.EnableConnectionRequest.Spec, object{})
}

// completeRequest creates a request for a new connection, tests it in the console and submits it. It returns the request's
// state.
func (sc *stepContext) completeRequest(slug, domain string, run func(api.Spec, any, ...string) response) string {
	body := sc.newConnectionBody(domain, true)
	sc.clients[body.getString("client_id")].unverified = false
	created := run(do.CreateConnectionRequest.Spec, body)
	if !created.isSuccess() {
		return ""
	}
	request := created.decodeJSON()
	link := sc.runAsOperator(sc.region, do.CreateConsoleLink.Spec, nil).decodeJSON().getString("url")
	browser := oidctest.NewBrowser(sc.world)
	sc.postForm(browser, strings.TrimPrefix(link, sc.region.URL), url.Values{})
	name := &marker{prefix: "tester"}
	tester := &handle{addresses: map[string]*marker{domain: name}, login: name}
	sc.testRequest(browser, slug, request, &person{marker: name, mailbox: mailbox{tester, domain}, login: tester})
	state := run(do.SubmitConnectionRequest.Spec, object{}, request.id()).decodeJSON().getString("state")
	if state != "active" {
		run(do.DeleteConnectionRequest.Spec, nil, request.id())
	}
	return state
}

// tryAutoActivation completes a request in an organization that has had a connection, and another in a new organization.
// Only the second may be activated without a review, and only if that organization has no owner.
func (sc *stepContext) tryAutoActivation() {
	sc.runAsOperator(sc.region, do.PutSettings.Spec, object{"auto_activate": true})
	if sc.randomBool(30) {
		for _, connection := range sc.now.resources["connection"] {
			sc.newSubstep().withActor(operator).runOperation(do.DeleteConnection.Spec, nil, connection.id())
		}
	}
	if sc.completeRequest(sc.slug, sc.unusedDomain(), sc.runOperation) == "active" {
		sc.fail(owners, "a later connection was activated without a review", "%s", sc.slug)
	}

	sc.unique++
	slug, hasOwner := fmt.Sprint("customer-", sc.unique), sc.randomBool(50)
	sc.operation = "onboarding a customer"
	sc.trace = append(sc.trace, fmt.Sprintf("the operator onboards %s; it has an owner: %t", slug, hasOwner))
	id := sc.runAsOperator(sc.region, do.CreateOrganization.Spec,
		object{"slug": slug, "name": slug, "domains": []string{slug + ".example"}}).decodeJSON().id()
	run := func(row api.Spec, body any, ids ...string) response {
		return sc.runAsOperator(sc.region, row, body, append([]string{id}, ids...)...)
	}
	if hasOwner {
		run(do.InviteUser.Spec, object{"email": "boss@" + slug + ".example", "role": "owner"})
	}
	if state := sc.completeRequest(slug, slug+".example", run); (state == "active") == hasOwner {
		sc.fail(owners, "a first connection was not activated exactly if there is no owner", "the request is %s", state)
	}
	sc.region.ledger.MustApply(directory.OrganizationID(id), &command.DeleteOrganization{})
	sc.checkGuarantees(&action{operation: sc.operation, actor: operator})
}

// restartDirectorySync turns SCIM off, which makes provisioned users and groups editable. It then requests directory
// sync again, and completes the review of that request.
func (sc *stepContext) restartDirectorySync() {
	sc.withActor(operator).updateOrganization("scim", object{"scim": "off"})
	sc.newSubstep().runOperation(do.DeleteGroup.Spec, nil, sc.pickResource("group").id())
	sc.newSubstep().runOperation(do.DeleteUser.Spec, nil, sc.pickProvisionedUser().id())
	sc.runOperation(do.RequestDirectorySync.Spec, nil)
	if sc.randomBool(50) {
		sc.runOperation(do.WithdrawDirectorySync.Spec, nil)
	} else {
		sc.runOperation(do.ReturnDirectorySync.Spec, object{"note": "Not yet."})
	}
	sc.runOperation(do.RequestDirectorySync.Spec, nil)
	sc.runOperation(do.ApproveDirectorySync.Spec, object{})
	if !sc.runOperation(do.ActivateDirectorySync.Spec, nil).isSuccess() {
		sc.updateOrganization("scim", object{"scim": "active"})
	}
}

// changeRegionWideResources runs the operations that manage region-wide resources. These operations must not change any
// organization.
func (sc *stepContext) changeRegionWideResources() {
	sc.operation = "changing the region"
	sc.trace = append(sc.trace, "the operator changes the applications, roles and settings of "+sc.region.ID)
	admin := func(row api.Spec, body any, ids ...string) object {
		return sc.runAsOperator(sc.region, row, body, ids...).decodeJSON()
	}
	application := admin(do.CreateApplication.Spec, object{"name": "Wiki", "redirect_uris": []string{sc.receiver.URL}}).id()
	admin(do.UpdateApplication.Spec, object{"attributes": listedAttributes}, application)
	admin(do.RotateApplicationSecret.Spec, nil, application)
	admin(do.FinishApplicationRotation.Spec, nil, application)
	admin(do.DeleteApplication.Spec, nil, application)
	admin(do.CreateRole.Spec, object{"id": "auditor", "name": "Auditor"})
	admin(do.UpdateRole.Spec, object{"name": "Reviewer"}, "auditor")
	admin(do.DeleteRole.Spec, nil, "auditor")
	settings := object{"event_days": pick(sc, 1, 30)}
	settings["audit_days"], settings["sign_in_days"] = pick(sc, -1, 0, 1), pick(sc, -1, 0, 1)
	admin(do.PreviewSettings.Spec, settings)
	admin(do.PutSettings.Spec, settings)
	sc.region.hadShortRetention = sc.region.hadShortRetention || slices.Contains(slices.Collect(maps.Values(settings)), any(1))
	admin(do.CreateConsoleLink.Spec, nil)
	sc.checkGuarantees(&action{operation: sc.operation, actor: operator})
}

// settingSteps lists the steps that change an organization's settings and sign-in methods.
var settingSteps = []stepKind{
	{4, func(sc *stepContext) {
		withheld := pick(sc, []string{}, []string{"title"}, []string{"custom"}, []string{"title", schemaURN + ":a0"})
		sc.updateOrganization("withheld_attributes", object{"withheld_attributes": withheld})
	}},
	{2, func(sc *stepContext) {
		sc.updateOrganization("sign_in.require_sso", object{"sign_in": object{"require_sso": sc.randomBool(70)}})
	}},
	{1, func(sc *stepContext) {
		sc.withExplicitChoices("sign_in.require_sso").runOperation(do.StopRequiringSSO.Spec, nil)
	}},
	{1, func(sc *stepContext) {
		change := object{"suspended": sc.randomBool(40)}
		sc.runPreview(do.PreviewUpdateOrganization.Spec, change)
		sc.updateOrganization("suspended", change)
	}},
	{1, func(sc *stepContext) {
		sc.updateOrganization("name", object{
			"name": pick(sc, "acme", "globex", "initech"), "delete_policy": pick(sc, "delete", "deactivate"),
		})
	}},
	{2, func(sc *stepContext) {
		sc.runOperation(do.PutSchema.Spec, newExtensionSchema(1+sc.rng.IntN(3)), schemaURN)
	}},
	{1, func(sc *stepContext) {
		unused := newExtensionSchema(1)
		unused["id"] = "urn:example:unused"
		if sc.runOperation(do.PutSchema.Spec, unused, unused.id()).isSuccess() && sc.randomBool(70) {
			sc.runOperation(do.DeleteSchema.Spec, nil, unused.id())
		}
	}},
	{1, func(sc *stepContext) {
		if sc.runOperation(do.UpdateBrand.Spec, object{"name": pick(sc, "Harbor", "Summit")}).isSuccess() && sc.randomBool(50) {
			sc.runOperation(do.DeleteBrand.Spec, nil)
		}
	}},
	{1, func(sc *stepContext) {
		domain := sc.slug + "-new.example"
		sc.runOperation(do.ClaimDomain.Spec, object{"name": domain})
		sc.runOperation(do.VerifyDomain.Spec, nil, domain)
		if sc.randomBool(50) {
			sc.runOperation(do.DeleteDomain.Spec, nil, domain)
		}
	}},
	{2, func(sc *stepContext) { sc.createConnection(sc.newConnectionBody(sc.unusedDomain(), sc.randomBool(50))) }},
	{2, (*stepContext).changeJustInTime},
	{2, func(sc *stepContext) {
		sc.runOperation(do.DisableConnection.Spec, nil, sc.pickResource("connection").id())
	}},
	{2, func(sc *stepContext) {
		id := sc.pickResource("connection", fieldIs("enabled", false)).id()
		sc.withExplicitChoices(id).runOperation(do.EnableConnection.Spec, nil, id)
	}},
	{1, func(sc *stepContext) {
		sc.runOperation(do.DeleteConnection.Spec, nil, sc.pickResource("connection").id())
	}},
	{2, (*stepContext).requestAndReviewConnectionChange},
	{1, (*stepContext).tryAutoActivation},
	{1, (*stepContext).restartDirectorySync},
	{1, (*stepContext).changeRegionWideResources},
	{1, func(sc *stepContext) {
		row := sc.pickFromList(operationPath(do.ListSyncLog.Spec, sc.id)+"?outcome=failed", "sync_log")
		sc.runPreview(do.ReplaySyncRow.Spec, nil, row.id())
	}},
}
