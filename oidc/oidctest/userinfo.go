package oidctest

import (
	"net/http"
	"strings"
)

// handleUserInfo serves the UserInfo endpoint (OpenID Connect Core, section 5.3).
func (p *Provider) handleUserInfo(w http.ResponseWriter, r *http.Request) {
	switch {
	case p.shouldInject(UserinfoFails):
		http.Error(w, "scripted failure", http.StatusInternalServerError)
		return
	case p.shouldInject(UserinfoHuge):
		writeOversizedJSON(w)
		return
	}
	user, g, ok := p.authenticateBearer(r)
	if !ok {
		w.Header().Set("WWW-Authenticate", `Bearer error="invalid_token"`)
		http.Error(w, "invalid token", http.StatusUnauthorized)
		return
	}
	c := claims{{"sub", user.Subject}}
	for _, m := range userClaims(user, g.scopes) {
		c.set(m.name, m.value)
	}
	if p.shouldInject(UserinfoOtherSub) {
		c.set("sub", "another-subject")
	}
	if p.shouldInject(UserinfoNoSub) {
		c.remove("sub")
	}
	if p.shouldInject(UserinfoEmailVerified) {
		c.set("email_verified", true)
	}
	if p.shouldInject(UserinfoOtherIss) {
		c.set("iss", p.foreignURL())
		c.set("aud", "another-client")
	}
	writeJSON(w, http.StatusOK, c)
}

func (p *Provider) authenticateBearer(r *http.Request) (User, grant, bool) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok {
		return User{}, grant{}, false
	}
	p.mu.Lock()
	g, found := p.access[token]
	p.mu.Unlock()
	if !found || p.now().After(g.expires) {
		return User{}, grant{}, false
	}
	user, ok := p.findUser(bySubject(g.subject))
	return user, g, ok
}
