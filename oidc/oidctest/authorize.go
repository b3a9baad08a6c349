package oidctest

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const codeLifetime = 60 * time.Second

// grant holds the data for an authorization code, and later for the access token issued for that code.
type grant struct {
	client      string
	redirectURI string
	subject     string
	sid         string
	nonce       string
	scopes      []string
	challenge   string
	isOffline   bool
	authTime    time.Time
	expires     time.Time
}

// authRequest is an authorization request with a valid client and redirect URI.
type authRequest struct {
	client      Client
	redirectURI string
	state       string
	mode        string // "query" or "form_post"
	hint        string
	prompts     []string
	maxAge      time.Duration // negative if max_age was not set
	query       url.Values
}

// parseAuthRequest parses an authorization request. If the client or the redirect URI is invalid, the browser must not
// be redirected. In that case, the second result is a message for an error page.
func (p *Provider) parseAuthRequest(q url.Values) (authRequest, string) {
	client, ok := p.lookupClient(q.Get("client_id"))
	if !ok {
		return authRequest{}, "unknown client"
	}
	if !isAllowedURI(client.RedirectURIs, q.Get("redirect_uri")) {
		return authRequest{}, "redirect URI is not registered"
	}
	a := authRequest{
		client:      client,
		redirectURI: q.Get("redirect_uri"),
		state:       q.Get("state"),
		mode:        q.Get("response_mode"),
		hint:        q.Get("login_hint"),
		prompts:     strings.Fields(q.Get("prompt")),
		maxAge:      -1,
		query:       q,
	}
	if a.mode != "form_post" {
		a.mode = "query"
	}
	if seconds, err := strconv.Atoi(q.Get("max_age")); err == nil && seconds >= 0 {
		a.maxAge = time.Duration(seconds) * time.Second
	}
	return a, ""
}

// errorCode returns the OAuth error code for an invalid request, or "" if the request is valid.
func (a authRequest) errorCode() string {
	switch {
	case a.query.Get("response_type") != "code":
		return "unsupported_response_type"
	case !slices.Contains(strings.Fields(a.query.Get("scope")), "openid"):
		return "invalid_scope"
	case a.query.Get("code_challenge") != "" && a.query.Get("code_challenge_method") != "S256":
		return "invalid_request"
	case slices.Contains(a.prompts, "none") && len(a.prompts) > 1:
		return "invalid_request"
	default:
		return ""
	}
}

func (p *Provider) handleAuthorize(w http.ResponseWriter, r *http.Request) {
	if err := r.ParseForm(); err != nil {
		p.renderError(w, "malformed request")
		return
	}
	a, problem := p.parseAuthRequest(r.Form)
	if problem != "" {
		p.renderError(w, problem)
		return
	}
	if code := a.errorCode(); code != "" {
		p.sendAuthResponse(w, a, url.Values{"error": {code}})
		return
	}
	if p.shouldInject(ResponseError) {
		p.sendAuthResponse(w, a, url.Values{
			"error":             {"access_denied"},
			"error_description": {`<h1>call +1 555 0100</h1><script>alert(1)</script>`},
		})
		return
	}
	s := p.findSession(r)
	fresh := s != nil && (a.maxAge < 0 || p.now().Sub(s.authTime) <= a.maxAge)
	forceLogin := slices.Contains(a.prompts, "login") || slices.Contains(a.prompts, "select_account")
	switch {
	case fresh && !forceLogin:
		p.issueCode(w, a, s)
	case slices.Contains(a.prompts, "none"):
		p.sendAuthResponse(w, a, url.Values{"error": {"login_required"}})
	default:
		p.renderLogin(w, http.StatusOK, a, "")
	}
}

// handleLogin handles the submitted login form. The authorization request is in the URL's query.
func (p *Provider) handleLogin(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 64<<10)
	if err := r.ParseForm(); err != nil {
		p.renderError(w, "malformed form")
		return
	}
	a, problem := p.parseAuthRequest(r.URL.Query())
	if problem != "" {
		p.renderError(w, problem)
		return
	}
	if code := a.errorCode(); code != "" {
		p.sendAuthResponse(w, a, url.Values{"error": {code}})
		return
	}
	user, ok := p.authenticate(r.PostForm)
	if !ok {
		a.hint = r.PostForm.Get("email")
		p.renderLogin(w, http.StatusUnauthorized, a, "The email address or password is incorrect.")
		return
	}
	p.issueCode(w, a, p.openSession(w, user.Subject))
}

func (p *Provider) authenticate(form url.Values) (User, bool) {
	if subject := form.Get("as"); subject != "" && p.demo {
		return p.findUser(bySubject(subject))
	}
	user, ok := p.findUser(byEmail(form.Get("email")))
	return user, ok && user.Password != "" && user.Password == form.Get("password")
}

func (p *Provider) openSession(w http.ResponseWriter, subject string) *session {
	s := &session{sid: newSecret(), subject: subject, authTime: p.now()}
	id := newSecret()
	p.mu.Lock()
	p.sessions[id] = s
	p.mu.Unlock()
	http.SetCookie(w, &http.Cookie{Name: p.cookie, Value: id, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
	return s
}

func (p *Provider) findSession(r *http.Request) *session {
	c, err := r.Cookie(p.cookie)
	if err != nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sessions[c.Value]
}

// issueCode issues an authorization code for the session and redirects the browser to the client.
func (p *Provider) issueCode(w http.ResponseWriter, a authRequest, s *session) {
	code := newSecret()
	p.mu.Lock()
	p.deleteExpired()
	if !slices.Contains(s.clients, a.client.ID) {
		s.clients = append(s.clients, a.client.ID)
	}
	p.codes[code] = grant{
		client:      a.client.ID,
		redirectURI: a.redirectURI,
		subject:     s.subject,
		sid:         s.sid,
		nonce:       a.query.Get("nonce"),
		scopes:      strings.Fields(a.query.Get("scope")),
		challenge:   a.query.Get("code_challenge"),
		isOffline:   a.query.Get("access_type") == "offline" && slices.Contains(a.prompts, "consent"),
		authTime:    s.authTime,
		expires:     p.now().Add(codeLifetime),
	}
	p.mu.Unlock()
	p.sendAuthResponse(w, a, url.Values{"code": {code}})
}

// deleteExpired removes expired codes and access tokens so that a long-running demo does not leak memory. The caller
// must hold mu.
func (p *Provider) deleteExpired() {
	now := p.now()
	expired := func(_ string, g grant) bool { return now.After(g.expires) }
	maps.DeleteFunc(p.codes, expired)
	maps.DeleteFunc(p.access, expired)
}

// sendAuthResponse sends an authorization response to the client, adding state and iss (RFC 9207) to params.
func (p *Provider) sendAuthResponse(w http.ResponseWriter, a authRequest, params url.Values) {
	if a.state != "" {
		params.Set("state", a.state)
	}
	params.Set("iss", p.issuer)
	if p.shouldInject(ResponseIssMissing) || p.hasFault(IssNotSupported) {
		params.Del("iss")
	}
	if p.shouldInject(ResponseIssWrong) {
		params.Set("iss", p.foreignURL())
	}
	if p.shouldInject(ResponseStateMissing) {
		params.Del("state")
	}
	if p.shouldInject(ResponseStateOther) {
		params.Set("state", newSecret())
	}
	if p.shouldInject(ResponseDuplicate) {
		params["code"] = append(params["code"], newSecret())
		params["state"] = append(params["state"], newSecret())
	}
	if a.mode == "form_post" {
		p.renderFormPost(w, a.redirectURI, params)
		return
	}
	target := a.redirectURI
	separator := "?"
	if strings.Contains(target, "?") {
		separator = "&"
	}
	w.Header().Set("Location", target+separator+params.Encode())
	w.Header().Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(http.StatusSeeOther)
}
