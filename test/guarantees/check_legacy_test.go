package guarantees

import (
	"maps"
	"net/url"
	"slices"

	"domicile/internal/saml/samltest"
)

func legacyOf(connection object) object { return connection.getObject("legacy") }

// withoutLegacyKey returns the legacy values that remain once the key is retired, or nil.
func withoutLegacyKey(values object) object {
	if values.getString("entity_id")+values.getString("acs_url")+values.getString("redirect_uri")+values.getString("name_id_format") == "" {
		return nil
	}
	values = maps.Clone(values)
	values["has_key"] = false
	return values
}

func legacyURLOf(connection object) string {
	return legacyOf(connection).getString("acs_url") + legacyOf(connection).getString("redirect_uri")
}

func hasLegacyKey(connection object) bool { return legacyOf(connection).getBool("has_key") }

var hasLegacyValues = fieldIsNot("legacy", nil)

// legacyValuesConflict reports whether a connection with the given legacy values could receive the responses for another one.
func legacyValuesConflict(connection, values, other object) bool {
	isEqual := func(field string) bool {
		return values.getString(field) != "" && values[field] == legacyOf(other)[field]
	}
	return connection.id() != other.id() &&
		(isEqual("entity_id") && connection.getObject("saml")["entity_id"] == other.getObject("saml")["entity_id"] ||
			isEqual("redirect_uri") && !(connection.getBool("shared_redirect") && other.getBool("shared_redirect")))
}

// connectionsIn returns the connections of all organizations in a region.
func (w *world) connectionsIn(r *region) (all []object) {
	for _, o := range w.organizations {
		if o.region == r && !o.deleted {
			all = append(all, o.now.resources["connection"]...)
		}
	}
	return all
}

func (w *world) areLegacyValuesTaken(r *region, connection, values object) bool {
	return slices.ContainsFunc(w.connectionsIn(r), func(other object) bool { return legacyValuesConflict(connection, values, other) })
}

// wouldConflictIn reports whether a connection in the region has legacy values that conflict with those of the organization, or
// accepts the identity assertions of the same issuer.
func (sc *stepContext) wouldConflictIn(r *region) bool {
	return slices.ContainsFunc(sc.now.resources["connection"], func(c object) bool {
		return sc.areLegacyValuesTaken(r, c, legacyOf(c)) || isAssertionIssuerTaken(r, c)
	})
}

func (w *world) checkLegacyConflicts() {
	for _, r := range w.regions {
		for _, connection := range w.connectionsIn(r) {
			if w.areLegacyValuesTaken(r, connection, legacyOf(connection)) {
				w.fail(isolation, "two connections have conflicting legacy values", "%s", mustEncodeJSON(connection))
			}
		}
	}
}

// checkLegacyValues checks that only the operator sets legacy values, and that they end with the client that knows them.
func (t *transition) checkLegacyValues() {
	for _, connection := range t.after.resources["connection"] {
		old := t.origin().findResource("connection", connection.id())
		want := legacyOf(old)
		if t.deletedWithoutCopy {
			want = withoutLegacyKey(want)
		}
		// A restore must not remove the values by changing shared_redirect, unless the caller selects that.
		mayRedirectAnew := t.action.operation != do.RecoverOrganization.Spec.ID || t.wasExplicitlyRequested(connection.id()+":shared_redirect")
		if providerOf(old) != providerOf(connection) || old["shared_redirect"] != connection["shared_redirect"] && mayRedirectAnew {
			want = nil
		}
		switch {
		case mustEncodeJSON(want) == mustEncodeJSON(legacyOf(connection)):
		case (t.wasDeleted || t.before.findResource("connection", connection.id()) == nil) && t.returnsWithoutTakenValues(connection, want):
		case !t.wasExplicitlyRequested(connection.id()+":legacy") && !t.wasExplicitlyRequested(connection.id()+":legacy_key"):
			t.fail(revocations, "a side effect changed legacy values", "%v, want %v", legacyOf(connection), want)
		case t.actor != operator:
			t.fail(isolation, "legacy values were set without permission", "%s", t.actor.name)
		case t.action.operation == do.RecoverOrganization.Spec.ID:
			t.succeeded["restore of legacy values"]++
		}
	}
}

// returnsWithoutTakenValues reports whether a restored connection lacks legacy values that another connection has got since.
func (t *transition) returnsWithoutTakenValues(connection, values object) bool {
	others := slices.Concat(t.before.resources["connection"], t.connectionsIn(t.region))
	return legacyURLOf(connection)+legacyOf(connection).getString("entity_id") == "" &&
		slices.ContainsFunc(others, func(other object) bool { return legacyValuesConflict(connection, values, other) })
}

// checkLegacyRequest checks that a sign-in names the legacy values. The test's providers would also accept others.
func (sc *stepContext) checkLegacyRequest(location *url.URL, connection object) {
	request, _ := samltest.ParseRequest(location.Query(), false)
	for field, sent := range map[string]string{
		"entity_id": request.Issuer, "acs_url": request.ACSURL, "redirect_uri": location.Query().Get("redirect_uri"),
	} {
		if want := legacyOf(connection).getString(field); want != "" && sent != want {
			sc.fail(noLockOut, "a request does not name the legacy "+field, "%q, want %q", sent, want)
		}
	}
}
