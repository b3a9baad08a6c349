package guarantees

import (
	"fmt"
	"net/url"
	"strings"

	"domicile/oidc/oidctest"
)

func (t *turn) createToken() *credential {
	created := t.do(do.CreateScimToken.Spec, object{"name": "IdP"})
	if !created.ok() {
		return nil
	}
	return t.addCredential(&credential{
		"token", created.json().id(), actor{name: "IdP", token: created.json().str("token"), mayChangeOwners: true},
	})
}

// createKey creates an API key for the organization with the given space-separated permissions.
func (t *turn) createKey(permissions string) *credential {
	name := "key " + permissions
	created := t.do(do.CreateOrganizationKey.Spec, object{"name": name, "rights": strings.Fields(permissions)})
	if !created.ok() {
		return nil
	}
	return t.addCredential(&credential{"key", created.json().id(), actor{
		name: name, token: created.json().str("key"), mayConsent: t.actor.mayConsent,
		mayChangeOwners: permissions == "teams:write" || strings.Contains(permissions, "owners:write"),
	}})
}

// createSetupLink creates a setup link, and opens it in a browser.
func (t *turn) createSetupLink() *credential {
	created := t.do(do.CreateSetupLink.Spec, object{
		"name": "setup link", "steps": []string{"sign-in", "domains", "directory-sync"},
	})
	if !created.ok() {
		return nil
	}
	browser := oidctest.NewBrowser(t.world)
	t.postForm(browser, strings.TrimPrefix(created.json().str("url"), t.region.URL), url.Values{})
	return t.addCredential(&credential{"setup link", created.json().id(), actor{name: "setup link", browser: browser}})
}

// credentialSteps create, replace and revoke secrets.
var credentialSteps = []stepKind{
	{1, func(t *turn) { t.createToken() }},
	{2, func(t *turn) { t.do(do.RevokeScimToken.Spec, nil, t.pickResource("token").id()) }},
	{2, func(t *turn) {
		t.createKey(pick(t, "people:write", "teams:write", "organizations:write", "keys:write"))
	}},
	{2, func(t *turn) {
		t.doWithQuery(do.RevokeOrganizationKey.Spec, pick(t, "", "?cascade=true"), nil, t.pickResource("key").id())
	}},
	{1, func(t *turn) {
		if link := t.createSetupLink(); link != nil && t.chance(60) {
			t.do(do.RevokeSetupLink.Spec, nil, link.id)
		}
	}},
	{2, func(t *turn) {
		id := t.do(do.CreateScimClient.Spec, object{"name": "Okta", "redirect_uris": []string{t.receiver.URL}}).json().id()
		t.do(do.ApproveScimClient.Spec, nil, id)
		if t.chance(60) {
			t.do(do.DeleteScimClient.Spec, nil, id)
		}
	}},
	{3, func(t *turn) {
		connection := t.pickResource("connection")
		t.unique++
		secret := fmt.Sprint("secret-", t.unique)
		if t.do(do.RotateSecret.Spec, object{"client_secret": secret}, connection.id()).ok() {
			t.registerClient(connection, secret)
			t.rotate(connection.id(), secret)
			if t.chance(80) && t.do(do.DropPreviousSecret.Spec, nil, connection.id()).ok() {
				t.retire(connection.id())
			}
		}
	}},
	{1, func(t *turn) {
		if created := t.do(do.CreateWebhook.Spec, object{"name": "Hook", "url": t.receiver.URL}); created.ok() {
			t.rotate(created.json().id(), created.json().str("secret"))
		}
	}},
	{1, func(t *turn) {
		id := t.pickResource("webhook").id()
		t.do(do.UpdateWebhook.Spec, object{"attributes": pick(t, listedAttributes, []string{}), "paused": t.chance(30)}, id)
		t.doWithQuery(do.ReplayWebhook.Spec, "?after=latest", nil, id)
		t.do(do.TestWebhook.Spec, nil, id)
	}},
	{3, func(t *turn) {
		id := t.pickResource("webhook").id()
		if rotated := t.do(do.RotateWebhookSecret.Spec, nil, id); rotated.ok() {
			t.rotate(id, rotated.json().str("secret"))
			if t.chance(80) && t.do(do.FinishWebhookRotation.Spec, nil, id).ok() {
				t.retire(id)
			}
		}
	}},
	{1, func(t *turn) { t.do(do.DeleteWebhook.Spec, nil, t.pickResource("webhook").id()) }},
	{2, func(t *turn) { // The mirror gets a new key when it reads the feed again.
		if m := &t.region.mirror; t.do(do.RevokeKey.Spec, nil, m.keyID).ok() {
			m.keyID = ""
		}
	}},
}
