package oidc

// SessionCookie is the name of the cookie that holds a session's token.
func (s *Service) SessionCookie() string { return s.cookieName("domicile_session") }

// cookieName returns the full name of a cookie. Browsers accept the prefix only with Secure, Path=/ and no Domain, so that no
// sibling host can plant one.
func (s *Service) cookieName(name string) string {
	if s.deps.Dev {
		return name
	}
	return "__Host-" + name
}
