package directory

import (
	"net/url"
	"slices"
	"strings"

	"domicile/internal/idp"
)

// Hosts of Microsoft Entra ID. Issuers of its version 1.0 have a host of their own, while authority and endpoints have not.
const (
	entraHost   = "login.microsoftonline.com"
	entraV1Host = "sts.windows.net"
	// entraConsumers is the tenant of all personal Microsoft accounts.
	entraConsumers = "9188040d-6c67-4c5b-b112-36a304b66dad"
)

// CheckAuthority refuses an authority at which every tenant of the provider signs in: then anybody could be anybody. The
// error is of KindInvalid, field "issuer", and says what to use instead.
func CheckAuthority(authority string) error {
	u, err := url.Parse(authority)
	if err != nil {
		return Errorf(KindInvalid, "issuer", "issuer must be an absolute https URL")
	}
	if strings.ContainsAny(authority, "{}") || strings.Contains(strings.ToLower(authority), "%7b") {
		return Errorf(KindInvalid, "issuer",
			"the issuer has a placeholder for the tenant, so it accepts the accounts of every tenant; use the address with your own tenant's id")
	}
	if idp.ByIssuer(authority).ID != "entra" {
		return nil
	}
	tenant, _ := entraTenant(u)
	if slices.Contains([]string{"", "common", "organizations", "consumers", entraConsumers}, tenant) {
		return Errorf(KindInvalid, "issuer",
			"this is Microsoft's multi-tenant authority, which accepts the accounts of every tenant; "+
				"use https://%s/{your tenant's id}/v2.0", entraHost)
	}
	return nil
}

// ResolveIssuer returns the issuer of a connection whose owner typed an authority where a discovery document names an issuer:
// the document's, which may differ by a slash at the end only. Entra ID's may differ more: version 1.0 has a host of its own
// for the same tenant, and a tenant that was named by a domain gets its id. The error is of KindInvalid, field "issuer".
func ResolveIssuer(authority, issuer string) (string, error) {
	if err := CheckAuthority(authority); err != nil {
		return "", err
	}
	if err := CheckAuthority(issuer); err != nil {
		return "", err
	}
	if strings.TrimSuffix(authority, "/") == strings.TrimSuffix(issuer, "/") || isEntraAlias(authority, issuer) {
		return issuer, nil
	}
	return "", Errorf(KindInvalid, "issuer",
		"the discovery document names another issuer, %q; give that one if it is yours", Truncate(issuer, maxIssuerInError))
}

const maxIssuerInError = 200

// isEntraAlias reports whether Entra ID answers for an authority with an issuer that is spelt otherwise.
func isEntraAlias(authority, issuer string) bool {
	authorityURL, err := url.Parse(authority)
	if err != nil || authorityURL.Scheme != "https" || authorityURL.Host != entraHost {
		return false
	}
	issuerURL, err := url.Parse(issuer)
	if err != nil || issuerURL.Scheme != "https" {
		return false
	}
	authorityTenant, authorityRest := entraTenant(authorityURL)
	tenant, rest := entraTenant(issuerURL)
	switch {
	case !isGUID(tenant) || authorityRest != rest:
		return false
	case issuerURL.Host == entraV1Host:
		return rest == "" && authorityTenant == tenant
	default:
		return issuerURL.Host == entraHost && rest == "v2.0" && ValidateDomain(authorityTenant) == nil
	}
}

// entraTenant splits the path of an Entra authority or issuer: the tenant, and what follows without slashes at its ends.
func entraTenant(u *url.URL) (tenant, rest string) {
	tenant, rest, _ = strings.Cut(strings.Trim(u.Path, "/"), "/")
	return strings.ToLower(tenant), rest
}

// isGUID reports whether s has the form of a UUID in lower case.
func isGUID(s string) bool {
	if len(s) != 36 {
		return false
	}
	for i := range len(s) {
		hex := s[i] >= '0' && s[i] <= '9' || s[i] >= 'a' && s[i] <= 'f'
		if hyphen := i == 8 || i == 13 || i == 18 || i == 23; hyphen != (s[i] == '-') || !hyphen && !hex {
			return false
		}
	}
	return true
}

// IsEntraV1 reports whether an issuer is of version 1.0 of Microsoft Entra ID.
func IsEntraV1(issuer string) bool { return strings.HasPrefix(issuer, "https://"+entraV1Host+"/") }

// DiscoveryURL is where an issuer's discovery document is (OpenID Connect Discovery §4). Entra ID keeps those of its
// version 1.0 at the authority of the same tenant.
func DiscoveryURL(issuer string) string {
	base := strings.TrimSuffix(issuer, "/")
	if tenant, ok := strings.CutPrefix(base, "https://"+entraV1Host+"/"); ok && isGUID(tenant) {
		base = "https://" + entraHost + "/" + tenant
	}
	return base + "/.well-known/openid-configuration"
}
