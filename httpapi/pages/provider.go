package pages

import "domicile/internal/idp"

// providerForIssuer returns the identity provider for an issuer URL. An unknown provider is named after its host.
func providerForIssuer(issuer string) *idp.Provider {
	found := *idp.ByIssuer(issuer)
	found.Name = idp.DisplayName(issuer)
	return &found
}
