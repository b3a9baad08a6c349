package console

import (
	"cmp"
	"slices"
	"strings"

	"domicile/internal/api"
	"domicile/oidc"
)

// withLegacyValues returns the values that an identity provider must have. A response for a connection's own entity ID or URL is
// refused while a legacy value replaces it, so no page may offer the own value.
func withLegacyValues(setup api.ConnectionSetup, legacy *api.Legacy) api.ConnectionSetup {
	if legacy == nil {
		return setup
	}
	setup.RedirectURI = cmp.Or(legacy.RedirectURI, setup.RedirectURI)
	if setup.SAMLSetup != nil {
		saml := *setup.SAMLSetup
		saml.EntityID, saml.ACSURL = cmp.Or(legacy.EntityID, saml.EntityID), cmp.Or(legacy.ACSURL, saml.ACSURL)
		setup.SAMLSetup = &saml
	}
	return setup
}

// RemovesLegacy reports whether activating the request removes the connection's legacy values.
func (r connectionRequestData) RemovesLegacy() bool {
	return r.Editable() && slices.ContainsFunc(r.Changes, func(c api.Change) bool { return strings.HasPrefix(c.Field, "legacy.") })
}

// explainRefusalWithLegacy is like explainRefusal, for a connection with the given legacy values, which may be nil. With a legacy
// key, every fault of an encrypted response has the same reason, so the usual advice would mostly be wrong.
func explainRefusalWithLegacy(reason string, legacy *api.Legacy) string {
	if legacy != nil && legacy.HasKey && reason == string(oidc.ReasonSAMLEncryption) {
		return "The encrypted response was refused. The cause is not shown while the connection uses a legacy key. Check the certificates, the entity ID, the ACS URL and your identity provider’s clock, and that it signs the whole response."
	}
	return explainRefusal(reason)
}
