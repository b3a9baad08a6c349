package oidc

// SessionCookieName returns the name of the cookie that holds the session token.
func (s *Service) SessionCookieName() string { return s.cookieName("domicile_session") }

// cookieName adds the __Host- prefix to name, except in development mode. Browsers accept such a cookie only if it has
// Secure, Path=/ and no Domain attribute, so a sibling subdomain cannot set it.
func (s *Service) cookieName(name string) string {
	if s.deps.Dev {
		return name
	}
	return "__Host-" + name
}
