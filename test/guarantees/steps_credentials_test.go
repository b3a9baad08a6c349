package guarantees

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"domicile/oidc/oidctest"
)

func (sc *stepContext) createToken() *credential {
	created := sc.runOperation(do.CreateScimToken.Spec, object{"name": "IdP"})
	if !created.isSuccess() {
		return nil
	}
	return sc.addCredential(&credential{
		kind: "token", id: created.decodeJSON().id(),
		actor: actor{name: "IdP", token: created.decodeJSON().getString("token"), mayChangeOwners: true},
	})
}

// createKey creates an API key for the organization with the given space-separated permissions.
func (sc *stepContext) createKey(permissions string) *credential {
	name := "key " + permissions
	created := sc.runOperation(do.CreateOrganizationKey.Spec, object{"name": name, "rights": strings.Fields(permissions)})
	if !created.isSuccess() {
		return nil
	}
	return sc.addCredential(&credential{kind: "key", id: created.decodeJSON().id(), actor: actor{
		name: name, token: created.decodeJSON().getString("key"), mayConsent: sc.actor.mayConsent,
		user: sc.actor.user, keys: append(slices.Clone(sc.actor.keys), created.decodeJSON().id()),
		mayChangeOwners: strings.Contains(permissions, "owners:write"),
	}})
}

// createSetupLink creates a setup link, and opens it in a browser.
func (sc *stepContext) createSetupLink() *credential {
	created := sc.runOperation(do.CreateSetupLink.Spec, object{
		"name": "setup link", "steps": []string{"sign-in", "domains", "directory-sync"},
	})
	if !created.isSuccess() {
		return nil
	}
	browser, path := oidctest.NewBrowser(sc.world), strings.TrimPrefix(created.decodeJSON().getString("url"), sc.region.URL)
	sc.postForm(browser, path, url.Values{})
	return sc.addCredential(&credential{kind: "setup link", id: created.decodeJSON().id(), path: path, actor: actor{
		name: "setup link", browser: browser, user: sc.actor.user,
	}})
}

// endOwnership blocks, deprovisions or demotes an owner.
func (sc *stepContext) endOwnership(user object) {
	switch s := sc.newSubstep().withActor(operator); {
	case sc.randomBool(35):
		s.next.blocks = user.id()
		s.runOperation(do.BlockUser.Spec, nil, user.id())
	case user["source"] == "scim" && sc.randomBool(60):
		sc.deprovision(user)
	default:
		s.runOperation(do.TakeRole.Spec, nil, user.id(), "owner")
	}
}

// credentialSteps lists the steps that create, replace and revoke secrets.
var credentialSteps = []stepKind{
	{1, func(sc *stepContext) { sc.createToken() }},
	{2, func(sc *stepContext) {
		id := sc.pickResource("token").id()
		if sc.runOperation(do.RevokeScimToken.Spec, nil, id).isSuccess() {
			sc.runOperation(do.RetireScimCredential.Spec, nil, id)
		}
	}},
	{2, func(sc *stepContext) {
		sc.createKey(pick(sc, "people:write", "teams:write", "organizations:write", "keys:write"))
	}},
	{2, func(sc *stepContext) {
		sc.runOperationWithQuery(do.RevokeOrganizationKey.Spec, pick(sc, "", "?cascade=true", "?cascade=false"), nil, sc.pickResource("key").id())
	}},
	{3, func(sc *stepContext) {
		sc.runOperation(do.AdoptOrganizationKey.Spec, object{"keep_secret": sc.randomBool(40)}, sc.pickResource("key").id())
	}},
	{4, func(sc *stepContext) { // An owner leaves, and takes along all that they hold.
		owner := sc.findSignedInActor("owner")
		if owner == nil || sc.deleted {
			return
		}
		by := owner
		if key := sc.newSubstep().withActor(owner).createKey("keys:write people:write owners:write sign-in:write domains:write directory-sync:write"); key != nil && sc.randomBool(50) {
			by = &key.actor
		}
		sc.newSubstep().withActor(by).createKey("people:write")
		sc.newSubstep().withActor(by).createSetupLink()
		invited, s := pick(sc, sc.employees()...), sc.newSubstep().withActor(by)
		s.next.about = invited
		s.runOperation(do.InviteUser.Spec, object{"email": invited.email(), "role": pick(sc, "owner", "administrator")})
		sc.endOwnership(sc.now.findResource("user", owner.user))
		sc.newSubstep().signIn(invited)
	}},
	{2, func(sc *stepContext) { // The holder of a setup link creates more than one token.
		if link := sc.newSubstep().withActor(operator).createSetupLink(); link != nil {
			for range 2 {
				sc.newSubstep().withActor(&link.actor).createToken()
			}
		}
	}},
	{1, func(sc *stepContext) {
		if link := sc.createSetupLink(); link != nil && sc.randomBool(60) {
			sc.runOperation(do.RevokeSetupLink.Spec, nil, link.id)
		}
	}},
	{2, func(sc *stepContext) {
		id := sc.runOperation(do.CreateScimClient.Spec,
			object{"name": "Okta", "redirect_uris": []string{sc.receiver.URL}}).decodeJSON().id()
		sc.runOperation(do.ApproveScimClient.Spec, nil, id)
		if sc.runOperation(do.RotateScimClientSecret.Spec, object{}, id).isSuccess() && sc.randomBool(50) {
			sc.runOperation(do.FinishScimClientRotation.Spec, nil, id)
		}
		if sc.randomBool(60) {
			sc.runOperation(do.DeleteScimClient.Spec, nil, id)
		}
	}},
	{3, func(sc *stepContext) {
		connection := sc.pickResource("connection")
		sc.unique++
		secret := fmt.Sprint("secret-", sc.unique)
		if sc.runOperation(do.RotateSecret.Spec, object{"client_secret": secret}, connection.id()).isSuccess() {
			sc.setClientSecret(connection.getString("client_id"), secret)
			sc.recordNewSecret(connection.id(), secret)
			if sc.randomBool(80) && sc.runOperation(do.DropPreviousSecret.Spec, nil, connection.id()).isSuccess() {
				sc.retireOldSecrets(connection.id())
			}
		}
	}},
	{1, func(sc *stepContext) {
		if created := sc.runOperation(do.CreateWebhook.Spec,
			object{"name": "Hook", "url": sc.receiver.URL}); created.isSuccess() {
			sc.recordNewSecret(created.decodeJSON().id(), created.decodeJSON().getString("secret"))
		}
	}},
	{1, func(sc *stepContext) {
		if created := sc.runOperation(do.CreateWebhook.Spec, object{
			"name": "SIEM", "url": sc.receiver.URL, "format": "json_array", "attributes": listedAttributes,
			"header_name": "Authorization", "header_value": "Bearer siem",
		}); created.isSuccess() {
			sc.recordNewSecret(created.decodeJSON().id(), created.decodeJSON().getString("secret"))
		}
	}},
	{1, (*stepContext).createOAuthStream},
	{1, func(sc *stepContext) {
		id := sc.pickResource("webhook").id()
		sc.runOperation(do.UpdateWebhook.Spec, object{
			"attributes": pick(sc, listedAttributes, []string{}), "paused": sc.randomBool(30),
		}, id)
		sc.runOperationWithQuery(do.ReplayWebhook.Spec, "?retry=true", nil, id)
		sc.runOperationWithQuery(do.ReplayWebhook.Spec, "?after=latest", nil, id)
		sc.runOperation(do.TestWebhook.Spec, nil, id)
	}},
	{3, func(sc *stepContext) {
		id := sc.pickResource("webhook").id()
		if rotated := sc.runOperation(do.RotateWebhookSecret.Spec, nil, id); rotated.isSuccess() {
			sc.recordNewSecret(id, rotated.decodeJSON().getString("secret"))
			if sc.randomBool(80) && sc.runOperation(do.FinishWebhookRotation.Spec, nil, id).isSuccess() {
				sc.retireOldSecrets(id)
			}
		}
	}},
	{1, func(sc *stepContext) { sc.runOperation(do.DeleteWebhook.Spec, nil, sc.pickResource("webhook").id()) }},
	{2, func(sc *stepContext) { // The mirror gets a new API key the next time it reads the feed.
		if m := &sc.region.mirror; sc.runOperation(do.RevokeKey.Spec, nil, m.keyID).isSuccess() {
			m.keyID = ""
		}
	}},
}
