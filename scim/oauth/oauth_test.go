package oauth_test

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/seal"
	"domicile/scim/oauth"
)

const (
	verifier = "dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk"
	pkce     = "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM" // RFC 7636 appendix B
)

// authorizeParams returns the parameters of a valid authorization request from the okta client. The given name-value
// pairs override the defaults. An empty value removes a parameter.
func authorizeParams(pairs ...string) url.Values {
	values := formValues("response_type", "code", "client_id", string(okta), "redirect_uri", callback, "state", "a b&c")
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] == "" {
			values.Del(pairs[i])
			continue
		}
		values.Set(pairs[i], pairs[i+1])
	}
	return values
}

// newClientCall returns an api.Call that identifies an organization's OAuth client.
func newClientCall(org directory.OrganizationID, id directory.SCIMClientID) api.Call {
	return api.Call{Organization: string(org), ID: string(id)}
}

// createApprovalCode creates an approval code for the okta client and returns it.
func (h *harness) createApprovalCode() string {
	h.t.Helper()
	approval, err := h.IssueApprovalCode(h.t.Context(), newClientCall(acme, okta), api.None{})
	if err != nil {
		h.t.Fatal(err)
	}
	if lifetime := approval.Expires.Sub(h.Now()); lifetime <= 0 || lifetime > oauth.ApprovalTTL {
		h.t.Errorf("unexpected approval lifetime %s", lifetime)
	}
	return string(approval.Code)
}

// obtainCode submits an approval code on the authorization page and returns the resulting authorization code.
func (h *harness) obtainCode(approval string, pairs ...string) string {
	h.t.Helper()
	location, err := h.CompleteAuthorization(h.t.Context(), authorizeParams(append(pairs, oauth.FieldApproval, approval)...))
	if err != nil {
		h.t.Fatal(err)
	}
	return mustParseURL(h.t, location).Query().Get("code")
}

func (h *harness) exchangeCode(code string, pairs ...string) (oauth.Tokens, error) {
	return h.IssueTokens(h.t.Context(),
		newClientRequest(okta, append(pairs, "grant_type", "authorization_code", "code", code, "redirect_uri", callback)...))
}

func mustParseURL(t testing.TB, rawURL string) *url.URL {
	t.Helper()
	u, err := url.Parse(rawURL)
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// requireOAuthError fails the test unless err is an OAuth error with the given code, and returns that error.
func requireOAuthError(t testing.TB, err error, code authserver.Code) *authserver.Error {
	t.Helper()
	oauthErr, ok := errors.AsType[*authserver.Error](err)
	if !ok || oauthErr.Code != code {
		t.Fatalf("got %v, want %s", err, code)
	}
	return oauthErr
}

func TestClientCredentials(t *testing.T) {
	h := newHarness(t)
	tokens, err := h.IssueTokens(t.Context(), newClientRequest(daemon, "grant_type", "client_credentials"))
	if err != nil {
		t.Fatal(err)
	}
	if !tokens.Refresh.IsZero() {
		t.Error("the client credentials grant returned a refresh token")
	}
	if text := tokens.Access.Reveal(); !strings.HasPrefix(text, "dom_eu_") {
		t.Errorf("token %q does not have the region's prefix", text)
	}
	row, _ := h.FSM.View().TokenByHash(seal.HashToken(tokens.Access.Reveal()))
	if row.Organization != acme || row.Kind != directory.TokenAccess || row.Client != daemon || row.Hint == "" {
		t.Errorf("row %+v", row)
	}
	if !h.isValidSCIMToken(tokens.Access) {
		t.Error("the new token is not accepted")
	}
	h.Advance(oauth.AccessTokenTTL + time.Second)
	if h.isValidSCIMToken(tokens.Access) {
		t.Error("the token is still accepted after it expired")
	}
}

func TestClientAuthentication(t *testing.T) {
	h := newHarness(t)
	basic := func(text string) string { return "Basic " + base64.StdEncoding.EncodeToString([]byte(text)) }
	grant := []string{"grant_type", "client_credentials"}
	for name, c := range map[string]struct {
		request authserver.Request
		want    authserver.Code
	}{
		"post": {newClientRequest(daemon, grant...), ""},
		"basic": {
			authserver.Request{Authorization: basic("daemon:" + secret), Form: formValues(grant...)}, "",
		},
		"encoded basic": {
			authserver.Request{Authorization: basic("%64aemon:s3cre%74"), Form: formValues(grant...)}, "",
		},
		"mixed-case scheme": {
			authserver.Request{Authorization: "bAsIc" + basic("daemon:" + secret)[5:], Form: formValues(grant...)}, "",
		},
		"basic with matching client_id": {
			authserver.Request{
				Authorization: basic("daemon:" + secret), Form: formValues(append(grant, "client_id", "daemon")...),
			}, "",
		},
		"basic with different client_id": {
			authserver.Request{
				Authorization: basic("daemon:" + secret), Form: formValues(append(grant, "client_id", "okta")...),
			}, authserver.CodeInvalidRequest,
		},
		"basic and post together": {
			authserver.Request{Authorization: basic("daemon:" + secret), Form: newClientRequest(daemon, grant...).Form},
			authserver.CodeInvalidRequest,
		},
		"nobody": {authserver.Request{Form: formValues(grant...)}, authserver.CodeInvalidClient},
		"no secret": {
			authserver.Request{Form: formValues(append(grant, "client_id", "daemon")...)}, authserver.CodeInvalidClient,
		},
		"wrong secret": {
			authserver.Request{Authorization: basic("daemon:" + secret + "x"), Form: formValues(grant...)},
			authserver.CodeInvalidClient,
		},
		"unknown": {newClientRequest("nobody", grant...), authserver.CodeInvalidClient},
		"no colon": {
			authserver.Request{Authorization: basic("daemon"), Form: formValues(grant...)}, authserver.CodeInvalidClient,
		},
		"no base64": {
			authserver.Request{Authorization: "Basic ?", Form: formValues(grant...)}, authserver.CodeInvalidClient,
		},
		"bad escape": {
			authserver.Request{Authorization: basic("daemon:%zz"), Form: formValues(grant...)}, authserver.CodeInvalidClient,
		},
		"bearer": {
			authserver.Request{Authorization: "Bearer abc", Form: formValues(grant...)}, authserver.CodeInvalidClient,
		},
		"twice": {
			newClientRequest(daemon, append(grant, "scope", "a", "scope", "b")...), authserver.CodeInvalidRequest,
		},
		"no grant":      {newClientRequest(daemon), authserver.CodeUnsupportedGrant},
		"unknown grant": {newClientRequest(daemon, "grant_type", "password"), authserver.CodeUnsupportedGrant},
		"client is authenticated before the grant type is checked": {
			authserver.Request{
				Form: formValues("grant_type", "password", "client_id", "daemon", "client_secret", "no"),
			}, authserver.CodeInvalidClient,
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.IssueTokens(t.Context(), c.request)
			if c.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			requireOAuthError(t, err, c.want)
		})
	}
}

// Tokens are issued only if SCIM is enabled for the organization and included in its plan. They are still issued while
// SCIM is paused.
func TestService_requiresSCIMToBeEnabled(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*command.OrganizationFields)
		plans  []directory.Plan
		want   string
	}{
		"active": {change: func(*command.OrganizationFields) {}},
		"paused": {change: func(f *command.OrganizationFields) { f.SCIMPaused = true }},
		"off":    {change: func(f *command.OrganizationFields) { f.SCIM = directory.SCIMOff }, want: "(status: off)"},
		"plan without SCIM": {
			change: func(f *command.OrganizationFields) { f.Plan = "free" }, plans: []directory.Plan{{Name: "free"}},
			want: "plan",
		},
		"plan with SCIM": {
			change: func(f *command.OrganizationFields) { f.Plan = "pro" }, plans: []directory.Plan{{Name: "pro", SCIM: true}},
		},
		"no plan assigned": {
			change: func(*command.OrganizationFields) {}, plans: []directory.Plan{{Name: "pro", SCIM: true}}, want: "plan",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			if c.plans != nil {
				h.MustApply("", &command.PutSettings{SettingsFields: command.SettingsFields{Plans: c.plans}})
			}
			h.putOrganization(acme, c.change, false)
			_, tokenErr := h.IssueTokens(t.Context(), newClientRequest(daemon, "grant_type", "client_credentials"))
			_, pageErr := h.Authorize(t.Context(), authorizeParams())
			_, approvalErr := h.IssueApprovalCode(t.Context(), newClientCall(acme, okta), api.None{})
			if c.want == "" {
				if err := errors.Join(tokenErr, pageErr, approvalErr); err != nil {
					t.Error(err)
				}
				return
			}
			for _, err := range []error{tokenErr, pageErr} {
				if oauthErr := requireOAuthError(t, err,
					authserver.CodeUnauthorizedClient); !strings.Contains(oauthErr.Detail, c.want) {
					t.Errorf("detail %q does not contain %q", oauthErr.Detail, c.want)
				}
			}
			if directory.KindOf(approvalErr) != directory.KindConflict {
				t.Errorf("approval: %v", approvalErr)
			}
		})
	}
}

func TestAuthorizationCode(t *testing.T) {
	h := newHarness(t)
	q, err := h.Authorize(t.Context(), authorizeParams())
	if err != nil {
		t.Fatal(err)
	}
	if q.Client != "Client okta" || q.Organization != "The acme company" || q.Redirect.Host != "idp.example" ||
		q.Parameters.Get("state") != "a b&c" {
		t.Errorf("unexpected authorization prompt %+v", q)
	}
	values := q.Parameters
	values.Set(oauth.FieldApproval, " "+h.createApprovalCode()+"\n")
	location, err := h.CompleteAuthorization(t.Context(), values)
	if err != nil {
		t.Fatal(err)
	}
	redirect := mustParseURL(t, location)
	query := redirect.Query()
	if redirect.Host != "idp.example" || redirect.Path != "/callback" || query.Get("tenant") != "1" ||
		query.Get("state") != "a b&c" || query.Get("iss") != issuer {
		t.Errorf("unexpected redirect %s", location)
	}
	tokens, err := h.exchangeCode(query.Get("code"))
	if err != nil {
		t.Fatal(err)
	}
	if !h.isValidSCIMToken(tokens.Access) || h.isValidSCIMToken(tokens.Refresh) {
		t.Error("SCIM must accept the access token and reject the refresh token")
	}
	h.Advance(30 * 24 * time.Hour)
	refresh := newClientRequest(okta, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal())
	for range 2 {
		refreshed, err := h.IssueTokens(t.Context(), refresh)
		if err != nil {
			t.Fatal(err)
		}
		if !refreshed.Refresh.IsZero() || !h.isValidSCIMToken(refreshed.Access) {
			t.Errorf("refreshed %v", refreshed)
		}
	}
	_, err = h.IssueTokens(t.Context(),
		newClientRequest(daemon, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal()))
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
	_, err = h.IssueTokens(t.Context(),
		newClientRequest(okta, "grant_type", "refresh_token", "refresh_token", tokens.Access.Reveal()))
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
}

// An authorization code is bound to the client, redirect URI and PKCE challenge of the original request. An expired
// code is rejected.
func TestAuthorizationCode_isBoundToRequest(t *testing.T) {
	h := newHarness(t)
	grant := func(client directory.SCIMClientID, code string, pairs ...string) authserver.Request {
		return newClientRequest(client, append(pairs, "grant_type", "authorization_code", "code", code)...)
	}
	challenge := []string{"code_challenge", pkce, "code_challenge_method", "S256"}
	plain := h.obtainCode(h.createApprovalCode())
	challenged := h.obtainCode(h.createApprovalCode(), challenge...)
	for name, c := range map[string]authserver.Request{
		"client of another organization":        grant(outsider, plain, "redirect_uri", callback),
		"other client of the same organization": grant(daemon, plain, "redirect_uri", callback),
		"another URI":                           grant(okta, plain, "redirect_uri", "https://idp.example/other"),
		"no URI":                                grant(okta, plain),
		"verifier without challenge":            grant(okta, plain, "redirect_uri", callback, "code_verifier", verifier),
		"no verifier":                           grant(okta, challenged, "redirect_uri", callback),
		"wrong verifier": grant(okta, challenged, "redirect_uri", callback, "code_verifier",
			verifier+"x"),
		"challenge as its verifier": grant(okta, challenged, "redirect_uri", callback, "code_verifier", pkce),
		"no code":                   grant(okta, "", "redirect_uri", callback),
		"an approval":               grant(okta, h.createApprovalCode(), "redirect_uri", callback),
		"a changed code":            grant(okta, plain[:len(plain)-8]+"AAAAAAAA", "redirect_uri", callback),
		"a long code":               grant(okta, strings.Repeat("A", 5000), "redirect_uri", callback),
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.IssueTokens(t.Context(), c)
			requireOAuthError(t, err, authserver.CodeInvalidGrant)
		})
	}
	for code, extra := range map[string][]string{plain: nil, challenged: {"code_verifier", verifier}} {
		if _, err := h.exchangeCode(code, extra...); err != nil {
			t.Error("a rejected exchange consumed the code:", err)
		}
	}
	late := h.obtainCode(h.createApprovalCode())
	h.Advance(oauth.CodeTTL + time.Second)
	_, err := h.exchangeCode(late)
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
}

// Redeeming a second code from the same approval fails, and revokes the tokens that were issued for the first code.
func TestAuthorizationCode_replayRevokesTokens(t *testing.T) {
	h := newHarness(t)
	approval := h.createApprovalCode()
	code, secondCode := h.obtainCode(approval), h.obtainCode(approval)
	tokens, err := h.exchangeCode(code)
	if err != nil {
		t.Fatal(err)
	}
	_, err = h.exchangeCode(secondCode)
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
	if h.isValidSCIMToken(tokens.Access) {
		t.Error("the access token is still valid after the replay")
	}
	_, err = h.IssueTokens(t.Context(),
		newClientRequest(okta, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal()))
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
	_, err = h.exchangeCode(code) // the code is still rejected after its refresh token has been revoked
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
	if _, err := h.CompleteAuthorization(t.Context(), authorizeParams(oauth.FieldApproval, approval)); !errors.Is(err,
		oauth.ErrApproval) {
		t.Errorf("reusing an approval: got %v, want ErrApproval", err)
	}
}

func TestAuthorizationCode_needsApprovalFromAfterRepairOfTime(t *testing.T) {
	h := newHarness(t)
	code, values := h.obtainCode(h.createApprovalCode()), authorizeParams()
	values.Set(oauth.FieldApproval, h.createApprovalCode())
	h.JumpAndRepair()
	if _, err := h.exchangeCode(code); err == nil {
		t.Error("a code from before the repair was exchanged for tokens")
	}
	if _, err := h.CompleteAuthorization(t.Context(), values); err != oauth.ErrApproval {
		t.Errorf("an approval from before the repair ended with %v", err)
	}
	if _, err := h.exchangeCode(h.obtainCode(h.createApprovalCode())); err != nil {
		t.Error(err)
	}
}

func TestAuthorizationCode_concurrentUseSucceedsOnce(t *testing.T) {
	h := newHarness(t)
	code := h.obtainCode(h.createApprovalCode())
	var mu sync.Mutex
	var issued []oauth.Tokens
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			if tokens, err := h.exchangeCode(code); err == nil {
				mu.Lock()
				defer mu.Unlock()
				issued = append(issued, tokens)
			}
		})
	}
	group.Wait()
	if len(issued) != 1 || h.isValidSCIMToken(issued[0].Access) {
		t.Errorf("%d exchanges succeeded, want exactly one, whose token is then revoked", len(issued))
	}
}

func TestApproval_rejectsInvalidCodesAndClients(t *testing.T) {
	h := newHarness(t)
	foreign, err := h.IssueApprovalCode(t.Context(), newClientCall(globex, outsider), api.None{})
	if err != nil {
		t.Fatal(err)
	}
	old := h.createApprovalCode()
	h.Advance(oauth.ApprovalTTL)
	otherNode := h.newNode(seal.GenerateKeyring())
	other, err := otherNode.IssueApprovalCode(t.Context(), newClientCall(acme, okta), api.None{})
	if err != nil {
		t.Fatal(err)
	}
	for name, approval := range map[string]string{
		"none": "", "nonsense": "abc", "no base64": "###", "another client's": string(foreign.Code), "expired": old,
		"sealed with another keyring": string(other.Code), "a code": h.obtainCode(h.createApprovalCode()),
	} {
		if _, err := h.CompleteAuthorization(t.Context(),
			authorizeParams(oauth.FieldApproval, approval)); !errors.Is(err, oauth.ErrApproval) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, c := range map[string]struct {
		org    directory.OrganizationID
		client directory.SCIMClientID
		want   directory.Kind
	}{
		"another organization's":   {acme, outsider, directory.KindNotFound},
		"unknown":                  {acme, "nobody", directory.KindNotFound},
		"client needs no approval": {acme, daemon, directory.KindConflict},
	} {
		if _, err := h.IssueApprovalCode(t.Context(), newClientCall(c.org, c.client),
			api.None{}); directory.KindOf(err) != c.want {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// An error is sent to the redirect URI only if that URI is known to belong to the client.
func TestAuthorize_neverRedirectsToUnregisteredURI(t *testing.T) {
	h := newHarness(t)
	short := base64.RawURLEncoding.EncodeToString(make([]byte, sha256.Size-1))
	for name, c := range map[string]struct {
		values     url.Values
		want       authserver.Code
		redirected bool
	}{
		"no client":      {authorizeParams("client_id", ""), authserver.CodeInvalidClient, false},
		"unknown client": {authorizeParams("client_id", "nobody"), authserver.CodeInvalidClient, false},
		"unknown URI":    {authorizeParams("redirect_uri", callback+"&x=1"), authserver.CodeInvalidRequest, false},
		"path traversal": {
			authorizeParams("redirect_uri", "https://idp.example/callback/../evil"), authserver.CodeInvalidRequest, false,
		},
		"no URI with two registered": {authorizeParams("redirect_uri", ""), authserver.CodeInvalidRequest, false},
		"client without URIs":        {authorizeParams("client_id", string(daemon)), authserver.CodeInvalidRequest, false},
		"twice":                      {url.Values{"client_id": {"okta", "okta"}}, authserver.CodeInvalidRequest, false},
		"no response type":           {authorizeParams("response_type", ""), authserver.CodeUnsupportedResponse, true},
		"implicit":                   {authorizeParams("response_type", "token"), authserver.CodeUnsupportedResponse, true},
		"plain challenge": {
			authorizeParams("code_challenge", verifier, "code_challenge_method", "plain"), authserver.CodeInvalidRequest, true,
		},
		"challenge without method": {authorizeParams("code_challenge", pkce), authserver.CodeInvalidRequest, true},
		"method alone":             {authorizeParams("code_challenge_method", "S256"), authserver.CodeInvalidRequest, true},
		"short challenge": {
			authorizeParams("code_challenge", short, "code_challenge_method", "S256"), authserver.CodeInvalidRequest, true,
		},
		"state too long": {
			authorizeParams("state", strings.Repeat("x", 5000)), authserver.CodeInvalidRequest, true,
		},
		"denied": {
			authorizeParams(oauth.FieldDeny, "1", oauth.FieldApproval, h.createApprovalCode()),
			authserver.CodeAccessDenied,
			true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.CompleteAuthorization(t.Context(), c.values)
			oauthErr := requireOAuthError(t, err, c.want)
			if (oauthErr.Redirect != "") != c.redirected {
				t.Fatalf("redirect %q", oauthErr.Redirect)
			}
			if !c.redirected {
				return
			}
			query := mustParseURL(t, oauthErr.Redirect).Query()
			if query.Get("error") != string(c.want) || query.Get("iss") != issuer || query.Get("code") != "" ||
				query.Get("error_description") == "" {
				t.Errorf("unexpected redirect %s", oauthErr.Redirect)
			}
		})
	}
	only, err := h.Authorize(t.Context(), formValues("response_type", "code", "client_id", string(outsider)))
	if err != nil || only.Redirect.String() != callback {
		t.Errorf("redirect_uri must be optional for a client with only one: %v", err)
	}
}

func TestRevoke(t *testing.T) {
	h := newHarness(t)
	tokens, err := h.exchangeCode(h.obtainCode(h.createApprovalCode()))
	if err != nil {
		t.Fatal(err)
	}
	refreshed, err := h.IssueTokens(t.Context(),
		newClientRequest(okta, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal()))
	if err != nil {
		t.Fatal(err)
	}
	bearer, hash := seal.MintToken("dom_eu_")
	h.MustApply(acme, &command.CreateToken{Tokens: []command.NewToken{{ID: "bearer", Hash: hash, Name: "by hand"}}})

	requireOAuthError(t, h.Revoke(t.Context(), newClientRequest(okta)), authserver.CodeInvalidRequest)
	requireOAuthError(t, h.Revoke(t.Context(), authserver.Request{Form: formValues("token", tokens.Access.Reveal())}),
		authserver.CodeInvalidClient)
	requireOAuthError(t, h.Revoke(t.Context(), newClientRequest(okta, "token", bearer.Reveal())),
		authserver.CodeUnsupportedToken)
	requireOAuthError(t, h.Revoke(t.Context(), newClientRequest(daemon, "token", tokens.Access.Reveal())),
		authserver.CodeInvalidGrant)
	requireOAuthError(t, h.Revoke(t.Context(), newClientRequest(outsider, "token", tokens.Refresh.Reveal())),
		authserver.CodeInvalidGrant)
	if !h.isValidSCIMToken(tokens.Access) || !h.isValidSCIMToken(bearer) {
		t.Error("a rejected request revoked a token")
	}
	for range 2 {
		if err := h.Revoke(t.Context(), newClientRequest(okta, "token", tokens.Access.Reveal())); err != nil {
			t.Error(err)
		}
	}
	if h.isValidSCIMToken(tokens.Access) || !h.isValidSCIMToken(refreshed.Access) {
		t.Error("revoking an access token must revoke only that token")
	}
	if err := h.Revoke(t.Context(),
		newClientRequest(okta, "token", tokens.Refresh.Reveal(), "token_type_hint", "access_token")); err != nil {
		t.Error(err)
	}
	if h.isValidSCIMToken(refreshed.Access) {
		t.Error("revoking a refresh token must also revoke its access tokens")
	}
	_, err = h.IssueTokens(t.Context(),
		newClientRequest(okta, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal()))
	requireOAuthError(t, err, authserver.CodeInvalidGrant)
	if !h.isValidSCIMToken(bearer) {
		t.Error("an unrelated bearer token was revoked")
	}
}

// A node that is cut off from the cluster reports that it is unavailable, instead of rejecting the client.
func TestService_isUnavailableWhenPartitioned(t *testing.T) {
	h := newHarness(t)
	h.SetUnavailable(true)
	_, token := h.IssueTokens(t.Context(), newClientRequest(daemon, "grant_type", "client_credentials"))
	_, page := h.Authorize(t.Context(), authorizeParams())
	_, decision := h.CompleteAuthorization(t.Context(), authorizeParams())
	_, approval := h.IssueApprovalCode(t.Context(), newClientCall(acme, okta), api.None{})
	revocation := h.Revoke(t.Context(), newClientRequest(daemon, "token", "x"))
	for _, err := range []error{token, page, decision, approval, revocation} {
		if directory.KindOf(err) != directory.KindUnavailable {
			t.Error(err)
		}
	}
}

// An error description contains only the characters that RFC 6749 allows.
func TestErrorDescription_usesOnlyAllowedCharacters(t *testing.T) {
	h := newHarness(t)
	_, err := h.IssueTokens(t.Context(), newClientRequest(daemon, "ü\"\\\n", "1", "ü\"\\\n", "2"))
	if oauthErr := requireOAuthError(t, err, authserver.CodeInvalidRequest); strings.ContainsFunc(oauthErr.Detail,
		func(r rune) bool {
			return r < ' ' || r > '~' || r == '"' || r == '\\'
		}) {
		t.Errorf("%q", oauthErr.Detail)
	}
}

// FuzzRequest checks that a request cannot obtain or revoke a token without the client secret.
func FuzzRequest(f *testing.F) {
	h := newHarness(f)
	for _, seed := range [][2]string{
		{"", "grant_type=client_credentials&client_id=daemon&client_secret=x"},
		{"Basic ZGFlbW9uOg==", "grant_type=client_credentials"},
		{"Basic OjpA", "grant_type=refresh_token&refresh_token=&client_id="},
		{"basic JTY0YWVtb246JXp6", "grant_type=authorization_code&code=AAAA&code_verifier=" + verifier},
		{"Bearer x", "token=x&token=y"},
	} {
		f.Add(seed[0], seed[1])
	}
	f.Fuzz(func(t *testing.T, authorization, body string) {
		values, _ := url.ParseQuery(body)
		if strings.Contains(authorization+body, secret) || values.Get("client_secret") == secret {
			return
		}
		request := authserver.Request{Authorization: authorization, Form: values}
		if tokens, err := h.IssueTokens(t.Context(), request); err == nil || !tokens.Access.IsZero() {
			t.Errorf("%q with %q obtained a token", authorization, body)
		}
		if err := h.Revoke(t.Context(), request); err == nil {
			t.Errorf("%q with %q was accepted by Revoke", authorization, body)
		}
		if _, err := h.Authorize(t.Context(), values); err == nil && values.Get("response_type") != "code" {
			t.Errorf("%q was accepted as an authorization request", body)
		}
	})
}
