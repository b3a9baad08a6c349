package pages

import "domicile/internal/idp"

// providerForIssuer returns the identity provider for an issuer URL. If the provider is not known, the issuer's host is
// used as its name.
func providerForIssuer(issuer string) *idp.Provider {
	found := *idp.ByIssuer(issuer)
	found.Name = idp.DisplayName(issuer)
	return &found
}
