package guarantees

import (
	"fmt"

	"domicile/internal/api"
	"domicile/oidc/oidctest"
)

// newConnection returns the request for a connection with a new client.
func (w *world) newConnection(domain string, justInTime bool) object {
	w.unique++
	return object{
		"issuer": w.provider.Issuer(), "client_id": fmt.Sprint("client-", w.unique), "client_secret": fmt.Sprint("secret-", w.unique),
		"auth_method": "client_secret_basic", "domains": []string{domain}, "just_in_time": justInTime,
	}
}

// registerClient registers a connection at the identity provider, for both regions.
func (w *world) registerClient(connection object, secret string) {
	client := oidctest.Client{ID: connection.text("client_id"), Secret: secret}
	for _, r := range w.regions {
		client.RedirectURIs = append(client.RedirectURIs, r.URL+"/signin-oidc/"+connection.id())
	}
	w.provider.SetClient(client)
	w.clientDomains[client.ID] = connection.texts("domains")[0]
}

// freeDomain returns a domain without a connection, if the organization has one.
func (t *turn) freeDomain() string {
	for _, domain := range t.domains() {
		if len(t.now.where("connection", func(c object) bool { return encode(c["domains"]) == encode([]string{domain}) })) == 0 {
			return domain
		}
	}
	return t.domains()[0]
}

func (t *turn) updateOrganization(field string, change object) {
	t.choosing(field).do(do.UpdateOrganization.Row, change)
}

// requestConnection takes a change of a connection through its review.
func (t *turn) requestConnection() {
	connection := pick(t, t.now.resources["connection"]...)
	created := t.subturn().do(do.CreateConnectionRequest.Row, object{"connection": connection.id(), "max_age": 3600})
	id, version := created.json().id(), created.json()["version"]
	advance := func(row api.Row, body object) bool {
		body["version"] = version
		s := t.subturn().as(operator)
		if row.ID == do.ActivateConnectionRequest.ID || row.ID == do.EnableConnectionRequest.ID {
			s.choosing(connection.id())
		}
		done := s.do(row, body, id)
		version = done.json()["version"]
		return done.ok()
	}
	if !advance(do.EditConnectionRequest.Row, object{"prompt": "login"}) || !advance(do.SubmitConnectionRequest.Row, object{}) {
		return
	}
	if t.chance(50) {
		advance(pick(t, do.WithdrawConnectionRequest.Row, do.ReturnConnectionRequest.Row), object{"note": "Not yet."})
		t.subturn().do(do.DeleteConnectionRequest.Row, nil, id)
		return
	}
	_ = advance(do.ApproveConnectionRequest.Row, object{}) && advance(do.ActivateConnectionRequest.Row, object{}) &&
		advance(do.DisableConnectionRequest.Row, object{}) && advance(do.EnableConnectionRequest.Row, object{})
}

// restartDirectorySync turns SCIM off, which lets people change what the identity provider left, and takes it through its review again.
func (t *turn) restartDirectorySync() {
	t.as(operator).updateOrganization("scim", object{"scim": "off"})
	t.subturn().do(do.DeleteGroup.Row, nil, t.any("group").id())
	t.subturn().do(do.DeleteUser.Row, nil, t.provisioned().id())
	t.do(do.RequestDirectorySync.Row, nil)
	if t.chance(50) {
		t.do(do.WithdrawDirectorySync.Row, nil)
	} else {
		t.do(do.ReturnDirectorySync.Row, object{"note": "Not yet."})
	}
	t.do(do.RequestDirectorySync.Row, nil)
	t.do(do.ApproveDirectorySync.Row, object{})
	if !t.do(do.ActivateDirectorySync.Row, nil).ok() {
		t.updateOrganization("scim", object{"scim": "active"})
	}
}

// changeRegion runs the operations on the region's own resources. None of them may change an organization.
func (t *turn) changeRegion() {
	t.operation = "changing the region"
	t.trace = append(t.trace, "the operator changes the applications, roles and settings of "+t.region.ID)
	admin := func(row api.Row, body any, ids ...string) object { return t.admin(t.region, row, body, ids...).json() }
	application := admin(do.CreateApplication.Row, object{"name": "Wiki", "redirect_uris": []string{t.receiver.URL}}).id()
	admin(do.UpdateApplication.Row, object{"attributes": listedAttributes}, application)
	admin(do.RotateApplicationSecret.Row, nil, application)
	admin(do.FinishApplicationRotation.Row, nil, application)
	admin(do.DeleteApplication.Row, nil, application)
	admin(do.CreateRole.Row, object{"id": "auditor", "name": "Auditor"})
	admin(do.UpdateRole.Row, object{"name": "Reviewer"}, "auditor")
	admin(do.DeleteRole.Row, nil, "auditor")
	admin(do.PutSettings.Row, object{"event_days": pick(t, 1, 30)})
	admin(do.CreateConsoleLink.Row, nil)
	t.check(&action{operation: t.operation, actor: operator})
}

// settingSteps change the settings of an organization, and how its people sign in.
var settingSteps = []stepKind{
	{4, func(t *turn) {
		withheld := pick(t, []string{}, []string{"title"}, []string{"custom"}, []string{"title", schemaURN + ":a0"})
		t.updateOrganization("withheld_attributes", object{"withheld_attributes": withheld})
	}},
	{2, func(t *turn) {
		t.updateOrganization("sign_in.require_sso", object{"sign_in": object{"require_sso": t.chance(70)}})
	}},
	{1, func(t *turn) { t.choosing("sign_in.require_sso").do(do.StopRequiringSSO.Row, nil) }},
	{1, func(t *turn) { t.updateOrganization("suspended", object{"suspended": t.chance(40)}) }},
	{1, func(t *turn) {
		t.updateOrganization("name", object{"name": pick(t, "acme", "globex", "initech"), "delete_policy": pick(t, "delete", "deactivate")})
	}},
	{2, func(t *turn) { t.do(do.PutSchema.Row, schema(1+t.rng.IntN(3)), schemaURN) }},
	{1, func(t *turn) {
		unused := schema(1)
		unused["id"] = "urn:example:unused"
		if t.do(do.PutSchema.Row, unused, unused.id()).ok() && t.chance(70) {
			t.do(do.DeleteSchema.Row, nil, unused.id())
		}
	}},
	{1, func(t *turn) {
		if t.do(do.UpdateBrand.Row, object{"name": pick(t, "Harbor", "Summit")}).ok() && t.chance(50) {
			t.do(do.DeleteBrand.Row, nil)
		}
	}},
	{1, func(t *turn) {
		domain := t.slug + "-new.example"
		t.do(do.ClaimDomain.Row, object{"name": domain})
		t.do(do.VerifyDomain.Row, nil, domain)
		if t.chance(50) {
			t.do(do.DeleteDomain.Row, nil, domain)
		}
	}},
	{2, func(t *turn) {
		request := t.newConnection(t.freeDomain(), t.chance(50))
		if created := t.do(do.CreateConnection.Row, request); created.ok() {
			t.registerClient(created.json(), request.text("client_secret"))
			t.rotate(created.json().id(), request.text("client_secret"))
		}
	}},
	{2, func(t *turn) {
		connection := t.any("connection")
		t.do(do.ReplaceConnection.Row, object{
			"issuer": connection["issuer"], "client_id": connection["client_id"], "auth_method": connection["auth_method"],
			"domains": connection["domains"], "enabled": connection["enabled"], "just_in_time": t.chance(70),
		}, connection.id())
	}},
	{2, func(t *turn) { t.do(do.DisableConnection.Row, nil, t.any("connection").id()) }},
	{2, func(t *turn) {
		id := t.any("connection", has("enabled", false)).id()
		t.choosing(id).do(do.EnableConnection.Row, nil, id)
	}},
	{1, func(t *turn) { t.do(do.DeleteConnection.Row, nil, t.any("connection").id()) }},
	{2, (*turn).requestConnection},
	{1, (*turn).restartDirectorySync},
	{1, (*turn).changeRegion},
	{1, func(t *turn) {
		row := t.listed(address(do.ListSyncLog.Row, t.id)+"?outcome=failed", "sync_log")
		t.preview(do.ReplaySyncRow.Row, nil, row.id())
	}},
}
