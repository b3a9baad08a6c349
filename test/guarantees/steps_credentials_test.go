package guarantees

import (
	"fmt"
	"net/url"
	"strings"

	"domicile/oidc/oidctest"
)

func (t *turn) createToken() *credential {
	created := t.do(do.CreateScimToken.Row, object{"name": "IdP"})
	if !created.ok() {
		return nil
	}
	return t.addCredential(&credential{"token", created.json().id(), actor{name: "IdP", token: created.json().text("token"), mayChangeOwners: true}})
}

// createKey creates a key of the organization with rights that are separated by spaces.
func (t *turn) createKey(right string) *credential {
	name := "key " + right
	created := t.do(do.CreateOrganizationKey.Row, object{"name": name, "rights": strings.Fields(right)})
	if !created.ok() {
		return nil
	}
	return t.addCredential(&credential{"key", created.json().id(), actor{
		name: name, token: created.json().text("key"), mayConsent: t.actor.mayConsent,
		mayChangeOwners: right == "teams:write" || strings.Contains(right, "owners:write"),
	}})
}

// createSetupLink creates a setup link, and opens it in a browser.
func (t *turn) createSetupLink() *credential {
	created := t.do(do.CreateSetupLink.Row, object{"name": "setup link", "steps": []string{"sign-in", "domains", "directory-sync"}})
	if !created.ok() {
		return nil
	}
	browser := oidctest.NewBrowser(t.world)
	t.postForm(browser, strings.TrimPrefix(created.json().text("url"), t.region.URL), url.Values{})
	return t.addCredential(&credential{"setup link", created.json().id(), actor{name: "setup link", browser: browser}})
}

// credentialSteps create, replace and revoke secrets.
var credentialSteps = []stepKind{
	{1, func(t *turn) { t.createToken() }},
	{2, func(t *turn) { t.do(do.RevokeScimToken.Row, nil, t.any("token").id()) }},
	{2, func(t *turn) {
		t.createKey(pick(t, "people:write", "teams:write", "organizations:write", "keys:write"))
	}},
	{2, func(t *turn) {
		t.doWithQuery(do.RevokeOrganizationKey.Row, pick(t, "", "?cascade=true"), nil, t.any("key").id())
	}},
	{1, func(t *turn) {
		if link := t.createSetupLink(); link != nil && t.chance(60) {
			t.do(do.RevokeSetupLink.Row, nil, link.id)
		}
	}},
	{2, func(t *turn) {
		id := t.do(do.CreateScimClient.Row, object{"name": "Okta", "redirect_uris": []string{t.receiver.URL}}).json().id()
		t.do(do.ApproveScimClient.Row, nil, id)
		if t.chance(60) {
			t.do(do.DeleteScimClient.Row, nil, id)
		}
	}},
	{3, func(t *turn) {
		connection := t.any("connection")
		t.unique++
		secret := fmt.Sprint("secret-", t.unique)
		if t.do(do.RotateSecret.Row, object{"client_secret": secret}, connection.id()).ok() {
			t.registerClient(connection, secret)
			t.rotate(connection.id(), secret)
			if t.chance(80) && t.do(do.DropPreviousSecret.Row, nil, connection.id()).ok() {
				t.retire(connection.id())
			}
		}
	}},
	{1, func(t *turn) {
		if created := t.do(do.CreateWebhook.Row, object{"name": "Hook", "url": t.receiver.URL}); created.ok() {
			t.rotate(created.json().id(), created.json().text("secret"))
		}
	}},
	{1, func(t *turn) {
		id := t.any("webhook").id()
		t.do(do.UpdateWebhook.Row, object{"attributes": pick(t, listedAttributes, []string{}), "paused": t.chance(30)}, id)
		t.doWithQuery(do.ReplayWebhook.Row, "?after=latest", nil, id)
		t.do(do.TestWebhook.Row, nil, id)
	}},
	{3, func(t *turn) {
		id := t.any("webhook").id()
		if rotated := t.do(do.RotateWebhookSecret.Row, nil, id); rotated.ok() {
			t.rotate(id, rotated.json().text("secret"))
			if t.chance(80) && t.do(do.FinishWebhookRotation.Row, nil, id).ok() {
				t.retire(id)
			}
		}
	}},
	{1, func(t *turn) { t.do(do.DeleteWebhook.Row, nil, t.any("webhook").id()) }},
	{2, func(t *turn) { // The mirror gets a new key when it reads the feed again.
		if m := &t.region.mirror; t.do(do.RevokeKey.Row, nil, m.keyID).ok() {
			m.keyID = ""
		}
	}},
}
