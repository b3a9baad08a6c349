package oidctest

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
)

const logoutEvent = "http://schemas.openid.net/event/backchannel-logout"

// Additional faults in logout tokens. The faults for ID token payloads also apply to logout tokens and revocation
// tokens.
const (
	LogoutWrongAlg  Fault = "logout_wrong_alg"  // signed with a published key, but not with the algorithm used for ID tokens
	LogoutEventText Fault = "logout_event_text" // the event is a string instead of an object
)

// EndSessionNotAnnounced omits end_session_endpoint from the discovery document. This fault stays active even if it is
// listed in Faults.Once.
const EndSessionNotAnnounced Fault = "end_session_not_announced"

// handleEndSession implements RP-Initiated Logout 1.0. It ends the browser's session, notifies the session's clients over the
// back channel, and redirects the browser.
func (p *Provider) handleEndSession(w http.ResponseWriter, r *http.Request) {
	if err := r.ParseForm(); err != nil {
		p.renderError(w, "malformed request")
		return
	}
	clientID := r.Form.Get("client_id")
	if hint := r.Form.Get("id_token_hint"); hint != "" && clientID == "" {
		clientID = clientIDFromHint(hint)
	}
	if s := p.deleteSession(r); s != nil {
		for _, id := range s.clients {
			if c, ok := p.lookupClient(id); ok && c.BackchannelLogoutURI != "" {
				_ = p.SendBackchannelLogout(r.Context(), id, s.subject, s.sid) // the specification only requires best effort
			}
		}
	}
	http.SetCookie(w, &http.Cookie{Name: p.cookie, Path: "/", MaxAge: -1, HttpOnly: true})
	target := r.Form.Get("post_logout_redirect_uri")
	if target == "" {
		p.render(w, http.StatusOK, "message", map[string]any{"Title": "Signed out", "Text": "You are signed out."})
		return
	}
	client, ok := p.lookupClient(clientID)
	if !ok || !isAllowedURI(client.PostLogoutRedirectURIs, target) {
		p.renderError(w, "post-logout redirect URI is not registered")
		return
	}
	if state := r.Form.Get("state"); state != "" {
		separator := "?"
		if strings.Contains(target, "?") {
			separator = "&"
		}
		target += separator + url.Values{"state": {state}}.Encode()
	}
	w.Header().Set("Location", target)
	w.WriteHeader(http.StatusSeeOther)
}

func (p *Provider) deleteSession(r *http.Request) *session {
	c, err := r.Cookie(p.cookie)
	if err != nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.sessions[c.Value]
	delete(p.sessions, c.Value)
	return s
}

// clientIDFromHint returns the client ID in an id_token_hint, or "" if the hint cannot be parsed. The hint is not verified,
// because it is used only to look up the client's allowed redirect URIs.
func clientIDFromHint(hint string) string {
	signed, err := jose.ParseSignedCompact(hint, []jose.SignatureAlgorithm{jose.ES256, jose.RS256, jose.PS256, jose.EdDSA})
	if err != nil {
		return ""
	}
	var c struct {
		Audience string `json:"aud"`
	}
	if json.Unmarshal(signed.UnsafePayloadWithoutVerification(), &c) != nil {
		return ""
	}
	return c.Audience
}

// LogoutToken returns a signed logout token, including any scripted faults. The sub and sid claims are omitted if they
// are empty (Back-Channel Logout 1.0, section 2.4).
func (p *Provider) LogoutToken(clientID, sub, sid string) (string, error) {
	now := p.now()
	c := claims{
		{"iss", p.issuer},
		{"aud", clientID},
		{"iat", now.Unix()},
		{"exp", now.Add(2 * time.Minute).Unix()},
		{"jti", newSecret()},
		{"events", map[string]any{logoutEvent: map[string]any{}}},
	}
	if sub != "" {
		c.add("sub", sub)
	}
	if sid != "" {
		c.add("sid", sid)
	}
	p.applyClaimFaults(&c, clientID)
	p.applyLogoutFaults(&c)
	payload, err := c.MarshalJSON()
	if err != nil {
		return "", fmt.Errorf("cannot marshal logout token: %w", err)
	}
	if p.shouldInject(LogoutAlgNone) {
		return newUnsignedToken("none", payload), nil
	}
	opts := signOptions{key: p.currentKeyName(), typ: "logout+jwt"}
	if p.shouldInject(LogoutWrongTyp) {
		opts.typ = "at+jwt"
	}
	if p.shouldInject(LogoutWrongAlg) {
		opts.key = keyWithOtherAlgorithm(opts.key)
	}
	signed, err := p.signPayload(opts, payload)
	if err != nil {
		return "", err
	}
	if p.shouldInject(LogoutSigBad) {
		return p.corruptSignature(signed)
	}
	return signed.CompactSerialize()
}

func (p *Provider) applyLogoutFaults(c *claims) {
	faults := []struct {
		fault Fault
		apply func()
	}{
		{LogoutNoEvent, func() { c.remove("events") }},
		{LogoutWrongEvent, func() { c.set("events", map[string]any{logoutEvent + "s": map[string]any{}}) }},
		{LogoutNonce, func() { c.set("nonce", newSecret()) }},
		{LogoutWrongAud, func() { c.set("aud", "another-client") }},
		{LogoutWrongIss, func() { c.set("iss", p.foreignURL()) }},
		{LogoutNoJTI, func() { c.remove("jti") }},
		{LogoutSameJTI, func() { c.set("jti", "always-the-same") }},
		{LogoutOld, func() { c.set("iat", p.now().Add(-time.Hour).Unix()) }},
		{LogoutNoSubject, func() {
			c.remove("sub")
			c.remove("sid")
		}},
		{LogoutEventText, func() { c.set("events", map[string]any{logoutEvent: "yes"}) }},
	}
	for _, f := range faults {
		if p.shouldInject(f.fault) {
			f.apply()
		}
	}
}

// SendBackchannelLogout posts a logout token to the client. It returns an error unless the response status is 200 or 204.
// It does not end the session at the provider.
func (p *Provider) SendBackchannelLogout(ctx context.Context, clientID, sub, sid string) error {
	client, ok := p.lookupClient(clientID)
	if !ok || client.BackchannelLogoutURI == "" {
		return fmt.Errorf("client %q has no back-channel logout URI", clientID)
	}
	token, err := p.LogoutToken(clientID, sub, sid)
	if err != nil {
		return err
	}
	form := url.Values{"logout_token": {token}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, client.BackchannelLogoutURI, strings.NewReader(form.Encode()))
	if err != nil {
		return fmt.Errorf("back-channel logout: %w", err)
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := p.outbound.Do(req)
	if err != nil {
		return fmt.Errorf("back-channel logout: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK && resp.StatusCode != http.StatusNoContent {
		return fmt.Errorf("back-channel logout: client returned status %d", resp.StatusCode)
	}
	return nil
}

// keyWithOtherAlgorithm returns the name of a valid key whose algorithm differs from that of the given key.
func keyWithOtherAlgorithm(key keyName) keyName {
	if key == keyName(jose.RS256) {
		return keyName(jose.ES256)
	}
	return keyName(jose.RS256)
}

// RevocationToken returns the token that authenticates the provider to a client's revocation endpoint. The format
// follows the Okta Universal Logout documentation. ID token faults and logout token faults also apply to this token.
func (p *Provider) RevocationToken(clientID, endpoint string) (string, error) {
	now := p.now()
	c := claims{
		{"jti", newSecret()},
		{"iss", p.issuer},
		{"sub", clientID},
		{"aud", endpoint},
		{"exp", now.Add(tokenLifetime).Unix()},
		{"nbf", now.Add(-tokenLifetime).Unix()},
		{"iat", now.Unix()},
	}
	p.applyClaimFaults(&c, clientID)
	p.applyLogoutFaults(&c)
	return p.sign("global-token-revocation+jwt", c)
}

// Revoke asks a client to revoke all sessions and tokens of a subject, and returns the response status. The subject is
// a JSON object such as {"format":"email","email":"…"}.
func (p *Provider) Revoke(ctx context.Context, clientID, endpoint, subject string) (int, error) {
	token, err := p.RevocationToken(clientID, endpoint)
	if err != nil {
		return 0, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint, strings.NewReader(`{"sub_id":`+subject+`}`))
	if err != nil {
		return 0, fmt.Errorf("revoke: %w", err)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Authorization", "Bearer "+token)
	resp, err := p.outbound.Do(req)
	if err != nil {
		return 0, fmt.Errorf("revoke: %w", err)
	}
	defer resp.Body.Close()
	return resp.StatusCode, nil
}
