package directory

import (
	"net/url"
	"strings"
)

// Region is a hosting region as the sign-in page and error texts name it: a static list of names and addresses. No code
// path of one region calls another.
type Region struct {
	ID       string // "us", "eu": also in tokens, certificates and data directories
	Name     string // "United States"
	URL      string // where IdPs and API clients go, no trailing slash: https://us.example.com
	LoginURL string // the sign-in page, as browsers reach it: https://us.example.com/login
}

// Addresses below a region's own that others register or are given.
const (
	pathCallback = "/signin-oidc"
	// PathSignedOut is where providers send browsers back to after a logout.
	PathSignedOut = "/logout/done"
	// PathIssuer is where the region is an OpenID Connect provider for applications.
	PathIssuer = "/oidc"
)

// Origin returns scheme and authority of the sign-in page.
func (r *Region) Origin() string { return Origin(r.LoginURL) }

// Origin cuts an absolute URL down to scheme and authority.
func Origin(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Scheme) + "://" + strings.ToLower(u.Host)
}

// SCIMBase returns what an administrator pastes into the organization's identity provider.
func (r *Region) SCIMBase(id OrganizationID) string { return r.URL + "/scim/v2/" + string(id) }

// RedirectURI returns the redirect address of a connection: each has its own, so that a code meant for one can never be delivered
// to another (RFC 9700 §4.4), unless it shares the one of all. It comes from configuration, never from a request's Host.
func (r *Region) RedirectURI(c *Connection) string {
	if c.SharedRedirect {
		return r.SharedRedirectURI()
	}
	return r.OwnRedirectURI(c.ID)
}

// OwnRedirectURI returns the redirect address that only one connection has.
func (r *Region) OwnRedirectURI(id ConnectionID) string {
	return r.SharedRedirectURI() + "/" + url.PathEscape(string(id))
}

// SharedRedirectURI returns the redirect address that connections with SharedRedirect have in common.
func (r *Region) SharedRedirectURI() string { return r.Origin() + pathCallback }

// SignedOutURI returns the post-logout redirect URI of all connections.
func (r *Region) SignedOutURI() string { return r.Origin() + PathSignedOut }

// InitiateURI returns where the provider's tile begins a sign-in through a connection.
func (r *Region) InitiateURI(id ConnectionID) string { return r.LoginURL + "/initiate/" + string(id) }

// BackchannelURI returns where the provider of a connection tells that a session ended.
func (r *Region) BackchannelURI(id ConnectionID) string {
	return r.endpointURI("/backchannel-logout/", id)
}

// FrontchannelURI returns what the provider of a connection loads in a frame when a session ended, where it has no back channel.
func (r *Region) FrontchannelURI(id ConnectionID) string {
	return r.endpointURI("/frontchannel-logout/", id)
}

// RevocationURI returns where the provider of a connection has all sessions of a person ended; it is the audience of its tokens.
func (r *Region) RevocationURI(id ConnectionID) string { return r.endpointURI("/revoke/", id) }

// endpointURI is an address that the provider calls, and no browser.
func (r *Region) endpointURI(path string, id ConnectionID) string {
	return strings.TrimSuffix(r.URL, "/") + path + url.PathEscape(string(id))
}

// ClientKeysURI returns where a provider finds our keys for private_key_jwt.
func (r *Region) ClientKeysURI() string { return r.URL + "/.well-known/client-keys.json" }

// ClientCertificateURI returns our certificate for private_key_jwt, for providers that take no key set.
func (r *Region) ClientCertificateURI() string {
	return r.URL + "/.well-known/client-certificate.pem"
}
