package console

import (
	"strings"

	"domicile/internal/api"
	"domicile/internal/idp"
	"domicile/internal/ui"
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

// findSignInGuide returns the section of an identity provider's own guide that sets up sign-in, or "" for an unknown provider.
func findSignInGuide(p *idp.Provider) ui.Guide { return findProviderGuide(p, "sign-in-"+p.Protocol) }

// findProvisioningGuide is like findSignInGuide, for SCIM. It also returns "" for a provider that cannot provision users.
func findProvisioningGuide(p *idp.Provider) ui.Guide {
	switch {
	case p.WithProtocol(idp.ProtocolOIDC).ID == "google":
		return "docs/customers/idp/google.md#provision-users-through-a-catalog-application"
	case p.Sync.Unavailable:
		return ""
	}
	return findProviderGuide(p, "provisioning")
}

func findProviderGuide(p *idp.Provider, section string) ui.Guide {
	if p.Other() {
		return ""
	}
	product := strings.TrimSuffix(p.ID, "-"+p.Protocol) // Both protocols share a guide.
	return ui.Guide(ui.GuidesDirectory + "/idp/" + product + ".md#" + section)
}
