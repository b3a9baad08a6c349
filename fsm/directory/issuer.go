package directory

import (
	"net/url"
	"slices"
	"strings"

	"domicile/internal/idp"
)

// Host names for Microsoft Entra ID. Version 1.0 issuer URLs use entraV1Host, and all other URLs use entraHost.
const (
	entraHost   = "login.microsoftonline.com"
	entraV1Host = "sts.windows.net"
	// entraConsumers is the ID of the tenant that contains all personal Microsoft accounts.
	entraConsumers = "9188040d-6c67-4c5b-b112-36a304b66dad"
)

// CheckAuthority checks the identity provider URL (the authority) that an owner entered. It rejects multi-tenant URLs,
// because they would let an account from any tenant impersonate a user. The error has kind KindInvalid and field
// "issuer", and explains which URL to use instead.
func CheckAuthority(authority string) error {
	u, err := url.Parse(authority)
	if err != nil {
		return Errorf(KindInvalid, "issuer", "issuer must be an absolute https URL")
	}
	if strings.ContainsAny(authority, "{}") || strings.Contains(strings.ToLower(authority), "%7b") {
		return Errorf(KindInvalid, "issuer",
			"an issuer with a placeholder would accept accounts from any tenant; replace the placeholder with your tenant ID")
	}
	if idp.ByIssuer(authority).ID != "entra" {
		return nil
	}
	tenant, _ := splitEntraTenant(u)
	if slices.Contains([]string{"", "common", "organizations", "consumers", entraConsumers}, tenant) {
		return Errorf(KindInvalid, "issuer",
			"this issuer is Microsoft's multi-tenant authority, which accepts accounts from any tenant. Use https://%s/{your tenant ID}/v2.0 instead", entraHost)
	}
	return nil
}

// ResolveIssuer checks the issuer in a discovery document against the authority URL that an owner entered. It returns
// the issuer if the two are equal, ignoring a trailing slash. For Entra ID, two more differences are allowed:
//
//   - A version 1.0 issuer uses a different host.
//   - The authority can name the tenant by its domain, while the issuer uses the tenant ID.
//
// Any error has kind KindInvalid and field "issuer".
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
		"the discovery document specifies a different issuer, %q. If that URL belongs to your identity provider, use it as the issuer",
		Truncate(issuer, maxIssuerInError))
}

const maxIssuerInError = 200

// isEntraAlias reports whether the issuer is Entra ID's alternative URL for the given authority.
func isEntraAlias(authority, issuer string) bool {
	authorityURL, err := url.Parse(authority)
	if err != nil || authorityURL.Scheme != "https" || authorityURL.Host != entraHost {
		return false
	}
	issuerURL, err := url.Parse(issuer)
	if err != nil || issuerURL.Scheme != "https" {
		return false
	}
	authorityTenant, authorityRest := splitEntraTenant(authorityURL)
	tenant, rest := splitEntraTenant(issuerURL)
	switch {
	case !isGUID(tenant) || authorityRest != rest:
		return false
	case issuerURL.Host == entraV1Host:
		return rest == "" && authorityTenant == tenant
	default:
		return issuerURL.Host == entraHost && rest == "v2.0" && ValidateDomain(authorityTenant) == nil
	}
}

// splitEntraTenant splits the path of an Entra ID authority or issuer into the tenant and the rest, without leading or
// trailing slashes.
func splitEntraTenant(u *url.URL) (tenant, rest string) {
	tenant, rest, _ = strings.Cut(strings.Trim(u.Path, "/"), "/")
	return strings.ToLower(tenant), rest
}

// isGUID reports whether s is a lowercase UUID.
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

// IsEntraV1 reports whether issuer is a version 1.0 issuer of Microsoft Entra ID.
func IsEntraV1(issuer string) bool { return strings.HasPrefix(issuer, "https://"+entraV1Host+"/") }

// DiscoveryURL returns the URL of an issuer's discovery document (OpenID Connect Discovery §4). For an Entra ID version
// 1.0 issuer, the document is served from the tenant's authority URL instead of the issuer URL.
func DiscoveryURL(issuer string) string {
	base := strings.TrimSuffix(issuer, "/")
	if tenant, ok := strings.CutPrefix(base, "https://"+entraV1Host+"/"); ok && isGUID(tenant) {
		base = "https://" + entraHost + "/" + tenant
	}
	return base + "/.well-known/openid-configuration"
}
