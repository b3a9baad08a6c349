package apps_test

import (
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/apps"
)

const (
	invoices    directory.APIID = "invoices"
	reports     directory.APIID = "reports"
	invoicesURI                 = "https://invoices.example"
	reportsURI                  = "https://reports.example"
)

// newAPIHarness returns a harness with two APIs. Both applications may call invoices, and billing may also call reports.
func newAPIHarness(t testing.TB) *harness {
	h := newRefreshHarness(t)
	h.MustApply("", &command.PutAPI{
		ID: invoices, Identifier: invoicesURI, SecretHash: seal.HashToken("secret of invoices"),
		APIFields: directory.APIFields{
			Name: "Invoices", Scopes: []string{"read", "write", "admin"}, MachineScopes: []string{"read", "write"},
			Applications: []directory.ApplicationID{billing, spa},
		},
	})
	h.MustApply("", &command.PutAPI{
		ID: reports, Identifier: reportsURI, SecretHash: seal.HashToken("secret of reports"),
		APIFields: directory.APIFields{
			Name: "Reports", Scopes: []string{"read", "export"}, MachineScopes: []string{"read"},
			Applications: []directory.ApplicationID{billing},
		},
	})
	return h
}

func (h *harness) updateAPI(id directory.APIID, change func(*directory.APIFields)) {
	h.t.Helper()
	a, _ := h.FSM.View().API(id)
	p := &command.PutAPI{ID: id, ExpectVersion: a.Version, SecretHash: a.SecretHash, APIFields: a.APIFields}
	change(&p.APIFields)
	h.MustApply("", p)
}

// obtainTokensWith signs in to the billing application. The name-value pairs override the authorization request.
func (h *harness) obtainTokensWith(cookie string, pairs ...string) apps.Tokens {
	h.t.Helper()
	tokens, err := h.IssueTokens(h.t.Context(), codeGrantRequest(h.mustAuthorize(cookie, pairs...)))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

func (h *harness) obtainInvoicesTokens(cookie string) apps.Tokens {
	h.t.Helper()
	return h.obtainTokensWith(cookie, "resource", invoicesURI, "scope", "openid email read write export unknown")
}

// audienceOf returns the audience and scopes of an access token, or "opaque".
func (h *harness) audienceOf(tokens apps.Tokens) string {
	h.t.Helper()
	if !strings.Contains(tokens.Access.Reveal(), ".") {
		return "opaque"
	}
	_, claims := h.verifyJWT(tokens.Access.Reveal())
	return fmt.Sprint(claims["aud"], " ", claims["scope"])
}

func TestAccessToken_isJWTForRequestedAPI(t *testing.T) {
	h := newAPIHarness(t)
	h.addGroup("sales", "Sales", rosa)
	h.updateApplication(billing, func(a *directory.ApplicationFields) { a.GroupsClaim = true })
	cookie := h.signIn(rosa, time.Time{})
	tokens := h.obtainInvoicesTokens(cookie)
	typ, claims := h.verifyJWT(tokens.Access.Reveal())
	for name, want := range map[string]any{
		"iss": issuer, "aud": invoicesURI, "sub": string(rosa), "client_id": string(billing), "scope": "read write",
		"organization_role": "member", "sid": string(h.sessionForCookie(cookie).ID),
		"iat": float64(h.Now().Unix()), "exp": float64(h.Now().Unix() + 120), "email": nil, "teams": nil,
	} {
		if claims[name] != want {
			t.Errorf("%s is %v, want %v", name, claims[name], want)
		}
	}
	if typ != "at+jwt" || claims["organization"].(map[string]any)["id"] != string(acme) ||
		!slices.Contains(claims["groups"].([]any), "acme:role:member") {
		t.Errorf("type %s, claims %v", typ, claims)
	}
	if _, next := h.verifyJWT(h.mustRefresh(billing, tokens.Refresh).Access.Reveal()); next["jti"] == claims["jti"] {
		t.Errorf("two tokens have the ID %v", claims["jti"])
	}
	if got := strings.Join(tokens.Scopes, " "); got != "openid email read write" {
		t.Errorf("the response has the scopes %q", got)
	}
	if _, id := h.verifyJWT(tokens.ID.Reveal()); id["at_hash"] != accessTokenHash(tokens.Access.Reveal()) {
		t.Errorf("at_hash is %v", id["at_hash"])
	}
	if info, err := h.UserInfo(t.Context(), tokens.Access.Reveal()); err != nil || info.Email != "rosa@acme.example" {
		t.Errorf("userinfo: %+v, %v", info, err)
	}
}

func TestAccessToken_audienceFollowsRequestThenGrantThenDefault(t *testing.T) {
	h := newAPIHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	refresh := func(tokens apps.Tokens, pairs ...string) apps.Tokens {
		t.Helper()
		next, err := h.IssueTokens(t.Context(), newRefreshRequest(billing, tokens.Refresh, pairs...))
		if err != nil {
			t.Fatal(err)
		}
		return next
	}
	assert := func(tokens apps.Tokens, want string) {
		t.Helper()
		if got := h.audienceOf(tokens); got != want {
			t.Errorf("the token is for %q, want %q", got, want)
		}
	}
	plain, named := h.obtainTokensWith(cookie, "scope", "openid export"), h.obtainInvoicesTokens(cookie)
	assert(plain, "opaque")
	assert(refresh(named, "scope", "read"), invoicesURI+" read")
	other := refresh(named, "resource", reportsURI)
	assert(other, reportsURI+" read export")
	assert(refresh(other), invoicesURI+" read write")

	late, err := h.IssueTokens(t.Context(), codeGrantRequest(h.mustAuthorize(cookie), "resource", invoicesURI))
	if err != nil {
		t.Fatal(err)
	}
	h.updateAPI(reports, func(a *directory.APIFields) { a.DefaultFor = a.Applications })
	assert(refresh(plain), reportsURI+" export")
	assert(refresh(late), invoicesURI+" ")

	h.updateAPI(invoices, func(a *directory.APIFields) { a.Scopes, a.MachineScopes = []string{"read"}, nil })
	assert(refresh(named), invoicesURI+" read")
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Applications = nil })
	h.assertRefreshRejected(t, billing, named.Refresh)
}

func TestResource_isIgnoredForApplicationWithoutAPI(t *testing.T) {
	h := newAPIHarness(t)
	for _, id := range []directory.APIID{invoices, reports} {
		h.updateAPI(id, func(a *directory.APIFields) { a.Applications = nil })
	}
	params := authorizeParams("scope", "openid read")
	params["resource"] = []string{invoicesURI, "anything"}
	next, err := h.Authorize(t.Context(), h.signIn(rosa, time.Time{}), params)
	if err != nil {
		t.Fatal(err)
	}
	request := codeGrantRequest(parseQuery(t, next.Location).Get("code"))
	request.Form["resource"] = params["resource"]
	tokens, err := h.IssueTokens(t.Context(), request)
	if err != nil || h.audienceOf(tokens) != "opaque" || !slices.Equal(tokens.Scopes, []string{"openid"}) {
		t.Errorf("%+v, %v", tokens, err)
	}
}

func TestAttack61_resourceMustBeCallableAPI(t *testing.T) {
	h := newAPIHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	for _, resource := range []string{reportsURI, invoicesURI + "/v1", "https://unknown.example"} {
		params := authorizeParams("client_id", string(spa), "redirect_uri", spaRedirectURI)
		params["resource"] = []string{invoicesURI, resource}
		_, err := h.Authorize(t.Context(), cookie, params)
		assertOAuthError(t, err, authserver.CodeInvalidTarget, true)
	}
	// A rejected request consumes neither a code nor a rotating refresh token.
	code, refresh := h.mustAuthorize(cookie), h.obtainRefreshToken(spa, cookie)
	both := codeGrantRequest(code)
	both.Form["resource"] = []string{invoicesURI, reportsURI}
	for _, request := range []authserver.Request{both, newRefreshRequest(spa, refresh, "resource", reportsURI)} {
		_, err := h.IssueTokens(t.Context(), request)
		assertOAuthError(t, err, authserver.CodeInvalidTarget, false)
	}
	if _, err := h.IssueTokens(t.Context(), codeGrantRequest(code)); err != nil {
		t.Error(err)
	}
	h.Advance(2 * time.Minute)
	h.mustRefresh(spa, refresh)
}

func TestAPIScopes_cannotBeWidenedOrExceedLimit(t *testing.T) {
	h := newAPIHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	_, err := h.IssueTokens(t.Context(), newRefreshRequest(billing, h.obtainInvoicesTokens(cookie).Refresh, "scope", "admin"))
	assertOAuthError(t, err, authserver.CodeInvalidScope, false)

	var scopes []string
	for i := range 12 {
		scopes = append(scopes, fmt.Sprintf("%090d", i))
	}
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Scopes, a.MachineScopes = scopes, nil })
	_, err = h.Authorize(t.Context(), cookie, authorizeParams("scope", "openid "+strings.Join(scopes, " ")))
	assertOAuthError(t, err, authserver.CodeInvalidScope, true)
	most := strings.Join(scopes[:11], " ") // exactly the limit
	tokens := h.obtainTokensWith(cookie, "resource", invoicesURI, "scope", "openid "+most, "nonce", strings.Repeat("n", 300))
	if got := h.introspect(invoices, h.mustRefresh(billing, tokens.Refresh).Access); got["scope"] != most {
		t.Errorf("introspection: %v", got)
	}
}

func TestAccessToken_neverOutlastsSession(t *testing.T) {
	h := newAPIHarness(t)
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Lifetime = directory.Time(time.Hour.Microseconds()) })
	assertLifetime := func(tokens apps.Tokens, want int64) {
		t.Helper()
		_, access := h.verifyJWT(tokens.Access.Reveal())
		_, id := h.verifyJWT(tokens.ID.Reveal())
		if now := h.Now().Unix(); tokens.Expires != want || access["exp"] != float64(now+want) || id["exp"] != float64(now+120) {
			t.Errorf("expires_in %d, access token %v, ID token %v at %d; want %d s", tokens.Expires, access["exp"], id["exp"], now, want)
		}
	}
	tokens := h.obtainInvoicesTokens(h.signIn(rosa, time.Time{}))
	assertLifetime(tokens, 3600)
	h.Advance(12*time.Hour - 10*time.Minute)
	assertLifetime(h.mustRefresh(billing, tokens.Refresh), 600)

	h.sessionIdle = 10 * time.Minute
	assertLifetime(h.obtainInvoicesTokens(h.signIn(rosa, time.Time{})), 300)
}

func TestAccessToken_usesAlgorithmOfAPI(t *testing.T) {
	h := newAPIHarness(t)
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Algorithm = directory.AlgorithmRSA })
	request := codeGrantRequest(h.mustAuthorize(h.signIn(rosa, time.Time{}), "resource", invoicesURI))
	if _, err := h.IssueTokens(t.Context(), request); directory.KindOf(err) != directory.KindUnavailable {
		t.Fatalf("without an RSA key: %v", err)
	}
	h.addSigningKeyFor(directory.KeyIDTokenRSA)
	tokens, err := h.IssueTokens(t.Context(), request)
	if err != nil {
		t.Fatal(err)
	}
	signature := tokens.Access.Reveal()[strings.LastIndex(tokens.Access.Reveal(), "."):]
	if h.audienceOf(tokens) != invoicesURI+" " || len(signature) < 256 {
		t.Errorf("the token has no valid RSA signature: %s", tokens.Access.Reveal())
	}
	h.assertActive(invoices, tokens.Access, true)
}

func TestAccessToken_repeatedRefreshOfPublicClientReturnsSameJWT(t *testing.T) {
	h := newAPIHarness(t)
	request := newRefreshRequest(spa, h.obtainRefreshToken(spa, h.signIn(rosa, time.Time{})), "resource", invoicesURI)
	first, err := h.IssueTokens(t.Context(), request)
	h.Advance(time.Second)
	second, secondErr := h.newNode(h.ring).IssueTokens(t.Context(), request)
	if err != nil || secondErr != nil || first.Access.Reveal() != second.Access.Reveal() || h.audienceOf(first) == "opaque" {
		t.Errorf("%s, %v\n%s, %v", first.Access.Reveal(), err, second.Access.Reveal(), secondErr)
	}
}

func TestAccessToken_repeatedRefreshReplacesExpiredJWT(t *testing.T) {
	h := newAPIHarness(t)
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Lifetime = directory.Time((30 * time.Second).Microseconds()) })
	token := h.obtainRefreshToken(spa, h.signIn(rosa, time.Time{}))
	first := h.mustRefresh(spa, token, "resource", invoicesURI)
	h.Advance(45 * time.Second)
	second := h.mustRefresh(spa, token, "resource", invoicesURI)
	if second.Expires != 30 || second.Refresh.Reveal() != first.Refresh.Reveal() {
		t.Errorf("the response expires in %d s; want 30 s and the same refresh token", second.Expires)
	}
	h.assertActive(invoices, second.Access, true)
}

func TestAccessToken_endsWhenItsRefreshTokenIsReused(t *testing.T) {
	h := newAPIHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	otherTab := h.mustRefresh(spa, h.obtainRefreshToken(spa, cookie), "resource", invoicesURI)
	token := h.obtainRefreshToken(spa, cookie)
	stolen := h.mustRefresh(spa, token, "resource", invoicesURI)
	h.Advance(70 * time.Second)
	h.assertActive(invoices, stolen.Access, true)
	if _, err := h.IssueTokens(t.Context(), newRefreshRequest(spa, token)); err == nil {
		t.Fatal("the refresh token was accepted again")
	}
	if h.AwaitedSeq() != h.FSM.View().Seq() {
		t.Error("the response did not wait until all nodes reject the access token")
	}
	h.assertActive(invoices, stolen.Access, false)
	if _, err := h.UserInfo(t.Context(), stolen.Access.Reveal()); err == nil {
		t.Error("userinfo accepts the access token")
	}
	h.assertActive(invoices, otherTab.Access, true)
}

func introspectionRequest(id directory.APIID, token string) authserver.Request {
	return authserver.Request{Form: url.Values{
		"client_id": {string(id)}, "client_secret": {"secret of " + string(id)}, "token": {token},
	}}
}

// introspect returns the JSON response that an API gets for a token.
func (h *harness) introspect(id directory.APIID, token seal.Secret) (response map[string]any) {
	h.t.Helper()
	result, err := h.Introspect(h.t.Context(), introspectionRequest(id, token.Reveal()))
	if err != nil {
		h.t.Fatal(err)
	}
	encoded, _ := json.Marshal(result)
	if err := json.Unmarshal(encoded, &response); err != nil {
		h.t.Fatal(err)
	}
	return response
}

func (h *harness) assertActive(id directory.APIID, token seal.Secret, want bool) {
	h.t.Helper()
	if got := h.introspect(id, token); got["active"] != want || !want && len(got) > 1 {
		h.t.Errorf("%s got %v, want active = %v", id, got, want)
	}
}
