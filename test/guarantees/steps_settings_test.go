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
		"issuer": w.provider.Issuer(), "client_id": fmt.Sprint("client-", w.unique),
		"client_secret": fmt.Sprint("secret-", w.unique),
		"auth_method":   "client_secret_basic", "domains": []string{domain}, "just_in_time": justInTime,
	}
}

// registerClient registers a connection's client at the identity provider, with redirect URIs for both regions.
func (w *world) registerClient(connection object, secret string) {
	client := oidctest.Client{ID: connection.str("client_id"), Secret: secret}
	for _, r := range w.regions {
		client.RedirectURIs = append(client.RedirectURIs, r.URL+"/signin-oidc/"+connection.id())
	}
	w.provider.SetClient(client)
	w.clientDomains[client.ID] = connection.strs("domains")[0]
}

// freeDomain returns a domain that has no connection, or the first domain if all have one.
func (t *turn) freeDomain() string {
	for _, domain := range t.domains() {
		if len(t.now.where("connection", func(c object) bool {
			return encode(c["domains"]) == encode([]string{domain})
		})) == 0 {
			return domain
		}
	}
	return t.domains()[0]
}

func (t *turn) updateOrganization(field string, change object) {
	t.withChosen(field).do(do.UpdateOrganization.Spec, change)
}

// requestConnection requests a change to a connection and takes the request through review.
func (t *turn) requestConnection() {
	connection := pick(t, t.now.resources["connection"]...)
	created := t.subturn().do(do.CreateConnectionRequest.Spec, object{"connection": connection.id(), "max_age": 3600})
	id, version := created.json().id(), created.json()["version"]
	advance := func(row api.Spec, body object) bool {
		body["version"] = version
		s := t.subturn().as(operator)
		if row.ID == do.ActivateConnectionRequest.ID || row.ID == do.EnableConnectionRequest.ID {
			s.withChosen(connection.id())
		}
		done := s.do(row, body, id)
		version = done.json()["version"]
		return done.ok()
	}
	if !advance(do.EditConnectionRequest.Spec, object{"prompt": "login"}) ||
		!advance(do.SubmitConnectionRequest.Spec, object{}) {
		return
	}
	if t.chance(50) {
		advance(pick(t, do.WithdrawConnectionRequest.Spec, do.ReturnConnectionRequest.Spec), object{"note": "Not yet."})
		t.subturn().do(do.DeleteConnectionRequest.Spec, nil, id)
		return
	}
	_ = advance(do.ApproveConnectionRequest.Spec, object{}) && advance(do.ActivateConnectionRequest.Spec, object{}) &&
		advance(do.DisableConnectionRequest.Spec, object{}) && advance(do.EnableConnectionRequest.Spec, object{})
}

// restartDirectorySync turns SCIM off, which makes provisioned users and groups editable. It then requests directory
// sync again and takes the request through review.
func (t *turn) restartDirectorySync() {
	t.as(operator).updateOrganization("scim", object{"scim": "off"})
	t.subturn().do(do.DeleteGroup.Spec, nil, t.pickResource("group").id())
	t.subturn().do(do.DeleteUser.Spec, nil, t.pickProvisionedUser().id())
	t.do(do.RequestDirectorySync.Spec, nil)
	if t.chance(50) {
		t.do(do.WithdrawDirectorySync.Spec, nil)
	} else {
		t.do(do.ReturnDirectorySync.Spec, object{"note": "Not yet."})
	}
	t.do(do.RequestDirectorySync.Spec, nil)
	t.do(do.ApproveDirectorySync.Spec, object{})
	if !t.do(do.ActivateDirectorySync.Spec, nil).ok() {
		t.updateOrganization("scim", object{"scim": "active"})
	}
}

// changeRegion runs the operations on the region's own resources. None of them may change an organization.
func (t *turn) changeRegion() {
	t.operation = "changing the region"
	t.trace = append(t.trace, "the operator changes the applications, roles and settings of "+t.region.ID)
	admin := func(row api.Spec, body any, ids ...string) object { return t.admin(t.region, row, body, ids...).json() }
	application := admin(do.CreateApplication.Spec, object{"name": "Wiki", "redirect_uris": []string{t.receiver.URL}}).id()
	admin(do.UpdateApplication.Spec, object{"attributes": listedAttributes}, application)
	admin(do.RotateApplicationSecret.Spec, nil, application)
	admin(do.FinishApplicationRotation.Spec, nil, application)
	admin(do.DeleteApplication.Spec, nil, application)
	admin(do.CreateRole.Spec, object{"id": "auditor", "name": "Auditor"})
	admin(do.UpdateRole.Spec, object{"name": "Reviewer"}, "auditor")
	admin(do.DeleteRole.Spec, nil, "auditor")
	admin(do.PutSettings.Spec, object{"event_days": pick(t, 1, 30)})
	admin(do.CreateConsoleLink.Spec, nil)
	t.check(&action{operation: t.operation, actor: operator})
}

// settingSteps change the settings of an organization and how its users sign in.
var settingSteps = []stepKind{
	{4, func(t *turn) {
		withheld := pick(t, []string{}, []string{"title"}, []string{"custom"}, []string{"title", schemaURN + ":a0"})
		t.updateOrganization("withheld_attributes", object{"withheld_attributes": withheld})
	}},
	{2, func(t *turn) {
		t.updateOrganization("sign_in.require_sso", object{"sign_in": object{"require_sso": t.chance(70)}})
	}},
	{1, func(t *turn) { t.withChosen("sign_in.require_sso").do(do.StopRequiringSSO.Spec, nil) }},
	{1, func(t *turn) { t.updateOrganization("suspended", object{"suspended": t.chance(40)}) }},
	{1, func(t *turn) {
		t.updateOrganization("name", object{
			"name": pick(t, "acme", "globex", "initech"), "delete_policy": pick(t, "delete", "deactivate"),
		})
	}},
	{2, func(t *turn) { t.do(do.PutSchema.Spec, newSchema(1+t.rng.IntN(3)), schemaURN) }},
	{1, func(t *turn) {
		unused := newSchema(1)
		unused["id"] = "urn:example:unused"
		if t.do(do.PutSchema.Spec, unused, unused.id()).ok() && t.chance(70) {
			t.do(do.DeleteSchema.Spec, nil, unused.id())
		}
	}},
	{1, func(t *turn) {
		if t.do(do.UpdateBrand.Spec, object{"name": pick(t, "Harbor", "Summit")}).ok() && t.chance(50) {
			t.do(do.DeleteBrand.Spec, nil)
		}
	}},
	{1, func(t *turn) {
		domain := t.slug + "-new.example"
		t.do(do.ClaimDomain.Spec, object{"name": domain})
		t.do(do.VerifyDomain.Spec, nil, domain)
		if t.chance(50) {
			t.do(do.DeleteDomain.Spec, nil, domain)
		}
	}},
	{2, func(t *turn) {
		request := t.newConnection(t.freeDomain(), t.chance(50))
		if created := t.do(do.CreateConnection.Spec, request); created.ok() {
			t.registerClient(created.json(), request.str("client_secret"))
			t.rotate(created.json().id(), request.str("client_secret"))
		}
	}},
	{2, func(t *turn) {
		connection := t.pickResource("connection")
		t.do(do.ReplaceConnection.Spec, object{
			"issuer": connection["issuer"], "client_id": connection["client_id"], "auth_method": connection["auth_method"],
			"domains": connection["domains"], "enabled": connection["enabled"], "just_in_time": t.chance(70),
		}, connection.id())
	}},
	{2, func(t *turn) { t.do(do.DisableConnection.Spec, nil, t.pickResource("connection").id()) }},
	{2, func(t *turn) {
		id := t.pickResource("connection", has("enabled", false)).id()
		t.withChosen(id).do(do.EnableConnection.Spec, nil, id)
	}},
	{1, func(t *turn) { t.do(do.DeleteConnection.Spec, nil, t.pickResource("connection").id()) }},
	{2, (*turn).requestConnection},
	{1, (*turn).restartDirectorySync},
	{1, (*turn).changeRegion},
	{1, func(t *turn) {
		row := t.pickFromList(operationPath(do.ListSyncLog.Spec, t.id)+"?outcome=failed", "sync_log")
		t.preview(do.ReplaySyncRow.Spec, nil, row.id())
	}},
}
