package guarantees

import (
	"maps"
	"net/http"
	"slices"
	"strings"
)

var credentialKinds = []string{"token", "client", "machine client", "key", "setup link", "session", "agent"}

// checkRevocations checks that revocations, secret rotations and restrictions are undone only at the caller's explicit
// request.
func (t *transition) checkRevocations() {
	for _, choice := range t.chosen {
		delete(t.revoked, choice)
		id, field, _ := strings.Cut(choice, ":")
		old := t.before.findResource("connection", id)
		returns := field == "" && t.before.findResource("webhook", id) == nil &&
			(old == nil || old["client_id"] != t.after.findResource("connection", id)["client_id"])
		if t.action.operation == do.RecoverOrganization.Spec.ID &&
			(strings.HasSuffix(field, "secret") || returns || t.deletedWithoutCopy) {
			t.forgetSecrets(id) // The caller chose to restore the secret from the backup.
		}
	}
	for _, kind := range credentialKinds {
		for _, old := range t.before.resources[kind] {
			if t.after.findResource(kind, old.id()) == nil {
				t.revoked[old.id()] = true
			}
		}
		for _, current := range t.after.resources[kind] {
			if t.revoked[current.id()] {
				t.fail(revocations, "a revoked "+kind+" exists again", "%s", current.id())
			}
		}
	}
	for _, connection := range t.after.resources["connection"] {
		if !connection.getBool("enabled") {
			if t.deletedWithoutCopy {
				// The organization was deleted without saving a copy, so the connection was restored with the older
				// secret from the backup. This is allowed, because the secret is unused while the connection is
				// disabled.
				t.forgetSecrets(connection.id())
			}
			t.revoked[connection.id()] = t.revoked[connection.id()] ||
				t.before.findResource("connection", connection.id()).getBool("enabled")
		} else if t.revoked[connection.id()] {
			t.fail(revocations, "a disabled connection is enabled again", "%s", connection.id())
		}
	}
	t.checkSettingsNotRelaxed()
	t.checkTrustUnchanged()
	t.checkAssertionTrust()
	t.checkRevokedSecrets()
}

// trustFields maps the fields of a connection that decide whom it trusts to the choice that changes each of them.
var trustFields = map[string]string{"saml_certificates": ":saml", "own_certificate": ":client_secret", "groups": ":groups"}

// checkTrustUnchanged checks that a connection's certificates, key and group claim change only at the caller's explicit request.
// checkProviders does the same for its issuer and client.
func (t *transition) checkTrustUnchanged() {
	for _, old := range t.origin().resources["connection"] {
		id, connection := old.id(), t.after.findResource("connection", old.id())
		replaced := t.action.operation == do.RecoverOrganization.Spec.ID && t.wasExplicitlyRequested(id) &&
			(providerOf(old) != providerOf(connection) || idAttributeOf(old) != idAttributeOf(connection))
		if connection == nil || replaced {
			continue
		}
		for field, choice := range trustFields {
			c := factChange{fact: fact{"connection", id, field}}
			c.before, c.after = t.origin().facts[c.fact], t.after.facts[c.fact]
			switched := field != "groups" && t.wasExplicitlyRequested(id+":provider")
			if c.before != c.after && !switched && !t.wasExplicitlyRequested(id+choice) {
				t.fail(revocations, "a side effect changed the "+field+" of a connection", "%v", c)
			}
		}
	}
}

func (t *transition) checkSettingsNotRelaxed() {
	before := t.before.organizationRecord()
	after := t.after.organizationRecord()
	for _, name := range before.getStrings("withheld_attributes") {
		if !slices.Contains(after.getStrings("withheld_attributes"), name) &&
			!t.wasExplicitlyRequested("withheld_attributes") &&
			!t.wasExplicitlyRequested("withheld_attributes:"+name) {
			t.fail(revocations, "a withheld attribute is disclosed again", "%s", name)
		}
	}
	if before.getObject("sign_in").getBool("require_sso") && !after.getObject("sign_in").getBool("require_sso") &&
		!t.wasExplicitlyRequested("sign_in.require_sso") {
		t.fail(revocations, "single sign-on is no longer required", "%s", t.slug)
	}
	if before.getBool("suspended") && !after.getBool("suspended") && !t.wasExplicitlyRequested("suspended") {
		t.fail(revocations, "a suspension has ended", "%s", t.slug)
	}
	old := t.origin().findResource("schema", schemaURN)
	current := t.after.findResource("schema", schemaURN)
	if current != nil && len(current.getObjects("attributes")) < len(old.getObjects("attributes")) {
		t.fail(revocations, "a schema has lost an attribute", "%s", mustEncodeJSON(current))
	}
}

// checkRevokedSecrets checks that revoked credentials are rejected. It sends real requests, because a credential might
// still work even if it is no longer listed.
func (t *transition) checkRevokedSecrets() {
	for _, c := range t.credentials {
		path := operationPath(do.GetOrganization.Spec, t.id)
		if c.kind == "token" {
			path = t.scimPath("/Users")
		}
		if t.revoked[c.id] && t.organization == t.target {
			if status := t.send(t.region, &c.actor, http.MethodGet, path, nil).status; status/100 == 2 ||
				status == http.StatusForbidden {
				t.fail(revocations, "a revoked "+c.kind+" is accepted", "%s: %d", c.name, status)
			}
		}
	}
}

// recordNewSecret records a new secret of a webhook or connection. Earlier secrets may stay valid until
// retireOldSecrets is called.
func (m *model) recordNewSecret(id, secret string) { m.secrets[id] = append(m.secrets[id], secret) }

// retireOldSecrets records that only the newest secret of a webhook or connection is valid.
func (m *model) retireOldSecrets(id string) {
	for len(m.secrets[id]) > 1 {
		m.retired[m.secrets[id][0]] = id
		m.secrets[id] = m.secrets[id][1:]
	}
}

func (m *model) forgetSecrets(id string) {
	maps.DeleteFunc(m.retired, func(_, owner string) bool { return owner == id })
	delete(m.secrets, id)
}

func (w *world) recordClientSecret(secret string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clientSecrets = append(w.clientSecrets, secret)
}

// receivedSecret reports whether an identity provider has received a client secret since the last check.
func (w *world) receivedSecret(secret string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Contains(w.clientSecrets, secret)
}

// checkClientSecrets checks that no retired client secret was sent to the identity provider.
func (w *world) checkClientSecrets() {
	w.mu.Lock()
	seen := w.clientSecrets
	w.clientSecrets = nil
	w.mu.Unlock()
	for _, o := range w.organizations {
		for _, secret := range seen {
			if id, ok := o.retired[secret]; ok {
				w.fail(revocations, "a replaced client secret is used again", "%s", id)
			}
		}
	}
}
