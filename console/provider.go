package console

import (
	"strings"

	"domicile/internal/api"
	"domicile/internal/idp"
)

// providerForIssuer returns the identity provider for an issuer URL. If the provider is not known, the issuer's host is
// used as its name.
func providerForIssuer(issuer string) *idp.Provider {
	found := *idp.ByIssuer(issuer)
	found.Name = idp.DisplayName(issuer)
	return &found
}

// providerForRegistration returns the identity provider whose guide applies to a connection or request. An issuer on a
// customer's own host does not identify the product, but the connection's name may.
func providerForRegistration(r *api.Registration) *idp.Provider {
	found := providerForIssuer(r.Issuer)
	if r.SAML != nil {
		found = idp.BySAMLEndpoints(r.SAML.EntityID, r.SAML.SSOURL)
	}
	for _, known := range idp.ForProtocol(found.Protocol) {
		if found.Other() && !known.Other() && strings.HasPrefix(r.Name+" ", known.Name+" ") {
			return &known
		}
	}
	return found
}
