package pages

import "domicile/internal/idp"

// providerForIssuer finds the provider of an issuer; one that is not known has the name of its host.
func providerForIssuer(issuer string) *idp.Provider {
	found := *idp.ByIssuer(issuer)
	found.Name = idp.DisplayName(issuer)
	return &found
}
