package apps_test

import (
	"errors"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
)

// assertOAuthError checks that err is an OAuth error with the given code. It also checks whether the error is redirected
// to the application.
func assertOAuthError(t *testing.T, err error, code authserver.Code, redirected bool) *authserver.Error {
	t.Helper()
	authErr, ok := errors.AsType[*authserver.Error](err)
	if !ok || authErr.Code != code || (authErr.Redirect != "") != redirected || authErr.Detail == "" {
		t.Fatalf("%#v, want %s", err, code)
	}
	for _, r := range authErr.Detail {
		if r < ' ' || r > '~' || r == '"' || r == '\\' {
			t.Errorf("detail %q cannot be an error_description", authErr.Detail)
		}
	}
	if redirected {
		query := parseQuery(t, authErr.Redirect)
		if query.Get("error") != string(code) || query.Get("iss") != issuer || query.Has("code") {
			t.Errorf("unexpected error redirect %s", authErr.Redirect)
		}
	}
	return authErr
}

// With an existing session, the application receives a code immediately. The response includes the issuer (RFC 9207)
// and echoes the state.
func TestAuthorize(t *testing.T) {
	h := newHarness(t)
	next, err := h.Authorize(t.Context(), h.signIn(rosa, time.Time{}), authorizeParams())
	if err != nil || !strings.HasPrefix(next.Location, callback+"&") {
		t.Fatalf("%+v, %v", next, err)
	}
	if query := parseQuery(t, next.Location); query.Get("state") != "a state & more" || query.Get("iss") != issuer ||
		query.Get("tenant") != "1" {
		t.Errorf("unexpected authorization response %s", next.Location)
	}
}

// Errors are never redirected until the client and its redirect URI have been validated.
func TestAuthorize_rejectsUnregisteredRedirectURIs(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	for _, uri := range []string{
		"", "https://billing.example/callback", callback + "&x=1", callback + "#", callback + "/",
		"https://billing.example/callback?tenant=2",
		"https://billing.example/callback?TENANT=1", "HTTPS://billing.example/callback?tenant=1",
		"https://billing.example:443/callback?tenant=1",
		"https://billing.example/a/../callback?tenant=1", "https://billing.example/%63allback?tenant=1",
		"https://evil.example/",
		"https://billing.example@evil.example/callback?tenant=1", "https://billing.example.evil.example/callback?tenant=1",
		"//billing.example/callback?tenant=1", "javascript:alert(1)", callback + "\r\nX: y", callback + " ",
		" " + callback, spaRedirectURI,
		"https://billing.example\\@evil.example/callback?tenant=1",
	} {
		_, err := h.Authorize(t.Context(), cookie, authorizeParams("redirect_uri", uri))
		assertOAuthError(t, err, authserver.CodeInvalidRequest, false)
	}
	_, err := h.Authorize(t.Context(), cookie, authorizeParams("client_id", "nobody"))
	assertOAuthError(t, err, authserver.CodeInvalidClient, false)
	for _, name := range []string{"redirect_uri", "client_id", "state", "nonce"} {
		values := authorizeParams()
		values[name] = append(values[name], "again", "again")
		_, err := h.Authorize(t.Context(), cookie, values)
		assertOAuthError(t, err, authserver.CodeInvalidRequest, false)
	}
}

// Once the client and its redirect URI are valid, errors are redirected to the application.
func TestAuthorize_redirectsErrorsToApplication(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	for name, test := range map[string]struct {
		code  authserver.Code
		pairs []string
	}{
		"no PKCE":      {authserver.CodeInvalidRequest, []string{"code_challenge", "", "code_challenge_method", ""}},
		"no challenge": {authserver.CodeInvalidRequest, []string{"code_challenge", ""}},
		"no method":    {authserver.CodeInvalidRequest, []string{"code_challenge_method", ""}},
		"plain": {
			authserver.CodeInvalidRequest, []string{"code_challenge", verifier, "code_challenge_method", "plain"},
		},
		"challenge too short":   {authserver.CodeInvalidRequest, []string{"code_challenge", s256[:42]}},
		"challenge not base64":  {authserver.CodeInvalidRequest, []string{"code_challenge", strings.Repeat("=", 43)}},
		"implicit":              {authserver.CodeUnsupportedResponse, []string{"response_type", "id_token"}},
		"hybrid":                {authserver.CodeUnsupportedResponse, []string{"response_type", "code id_token"}},
		"no type":               {authserver.CodeInvalidRequest, []string{"response_type", ""}},
		"fragment":              {authserver.CodeInvalidRequest, []string{"response_mode", "fragment"}},
		"no openid":             {authserver.CodeInvalidScope, []string{"scope", "profile email"}},
		"no scope":              {authserver.CodeInvalidScope, []string{"scope", ""}},
		"prompt none and login": {authserver.CodeInvalidRequest, []string{"prompt", "none login"}},
		"unknown prompt":        {authserver.CodeInvalidRequest, []string{"prompt", "create"}},
		"max_age":               {authserver.CodeInvalidRequest, []string{"max_age", "-1"}},
		"max_age overflows":     {authserver.CodeInvalidRequest, []string{"max_age", "99999999999999999999"}},
		"request object":        {authserver.CodeNoRequestObject, []string{"request", "eyJ"}},
		"request_uri":           {authserver.CodeNoRequestURI, []string{"request_uri", "https://evil.example"}},
		"state too long":        {authserver.CodeInvalidRequest, []string{"state", strings.Repeat("s", 2001)}},
		"nonce too long":        {authserver.CodeInvalidRequest, []string{"nonce", strings.Repeat("n", 301)}},
		"foreign hint":          {authserver.CodeInvalidRequest, []string{"id_token_hint", "a.b.c"}},
		"huge hint":             {authserver.CodeInvalidRequest, []string{"id_token_hint", strings.Repeat("h", 1<<20)}},
		"hint for another user": {
			authserver.CodeLoginRequired,
			[]string{"prompt", "none", "id_token_hint", h.obtainTokens(h.signIn(addOtherUser(h), time.Time{})).ID.Reveal()},
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.Authorize(t.Context(), cookie, authorizeParams(test.pairs...))
			authErr := assertOAuthError(t, err, test.code, true)
			if state := parseQuery(t, authErr.Redirect).Get("state"); state != "a state & more" && name != "state too long" {
				t.Errorf("state %q", state)
			}
		})
	}
}

// addOtherUser creates a second user and returns its ID.
func addOtherUser(h *harness) directory.ResourceID {
	h.addUser("tom")
	return "tom"
}

// If there is no session, the authorization request is stored in the browser and resumed after the user signs in.
func TestAuthorize_resumesAfterSignIn(t *testing.T) {
	h := newHarness(t)
	long := strings.Repeat("s", 2000)
	next, err := h.Authorize(t.Context(), "nobody", authorizeParams("login_hint", "rosa@acme.example", "state", long))
	if err != nil || next.Location != "" || next.Request == "" || next.Target.Hint != "rosa@acme.example" {
		t.Fatalf("%+v, %v", next, err)
	}
	if len(next.Request) > 4096-300 || strings.Contains(next.Request, "billing") {
		t.Errorf("the sealed request is too long or not encrypted (%d bytes): %s", len(next.Request), next.Request)
	}
	resumed, err := h.ResumeAuthorization(t.Context(), "nobody", next.Request)
	if err != nil || resumed.Location != "" {
		t.Errorf("resume without a session: %+v, %v", resumed, err)
	}
	// resume on another node
	done, err := h.newNode(h.ring).ResumeAuthorization(t.Context(), h.signIn(rosa, time.Time{}), next.Request)
	if err != nil || parseQuery(t, done.Location).Get("state") != long || parseQuery(t, done.Location).Get("code") == "" {
		t.Errorf("%+v, %v", done, err)
	}

	cookie := h.signIn(rosa, time.Time{})
	for name, sealed := range map[string]string{
		"empty": "", "garbage": "garbage", "changed": next.Request[:len(next.Request)-8] + "AAAAAAAA",
		"a code":              h.mustAuthorize(cookie),
		"from another region": sealRequestWithOtherKey(t), "huge": strings.Repeat("A", 1<<20),
	} {
		if _, err := h.ResumeAuthorization(t.Context(), cookie, sealed); !errors.Is(err, apps.ErrRequest) {
			t.Errorf("%s: %v", name, err)
		}
	}
	h.putApplication(&command.PutApplication{
		ID: billing,
		ApplicationFields: directory.ApplicationFields{
			Name: "Billing", RedirectURIs: []string{"https://billing.example/other"},
		},
	})
	_, err = h.ResumeAuthorization(t.Context(), cookie, next.Request) // the redirect URI is no longer registered
	assertOAuthError(t, err, authserver.CodeInvalidRequest, false)
}

func sealRequestWithOtherKey(t *testing.T) string {
	next, err := newHarness(t).Authorize(t.Context(), "", authorizeParams())
	if err != nil {
		t.Fatal(err)
	}
	return next.Request
}

// A request that does not fit in a cookie is rejected rather than truncated.
func TestAuthorize_rejectsOversizedRequest(t *testing.T) {
	h := newHarness(t)
	long := "https://billing.example/" + strings.Repeat("p", 1900)
	h.registerApplication(billing, directory.Hash{1}, long)
	_, err := h.Authorize(t.Context(), "", authorizeParams("redirect_uri", long, "state", strings.Repeat("s", 2000)))
	assertOAuthError(t, err, authserver.CodeInvalidRequest, true)
}

// With prompt=none, the result is always a code, login_required or temporarily_unavailable.
func TestAuthorize_promptNoneNeverShowsPage(t *testing.T) {
	h := newHarness(t)
	_, err := h.Authorize(t.Context(), "", authorizeParams("prompt", "none"))
	assertOAuthError(t, err, authserver.CodeLoginRequired, true)
	cookie := h.signIn(rosa, h.Now().Add(-time.Hour))
	h.mustAuthorize(cookie, "prompt", "none")
	h.mustAuthorize(cookie, "prompt", "none", "max_age", "3700")
	h.mustAuthorize(cookie, "prompt", "none", "id_token_hint", h.obtainTokens(cookie).ID.Reveal())
	_, err = h.Authorize(t.Context(), cookie, authorizeParams("prompt", "none", "max_age", "3500"))
	assertOAuthError(t, err, authserver.CodeLoginRequired, true)
}

// Both prompt=login and max_age require a recent authentication, and this requirement is passed on to the sign-in. A
// new session is rejected if the IdP did not reauthenticate the user. With prompt=login, the session is also rejected
// if its authentication time is unknown.
func TestAuthorize_enforcesReauthentication(t *testing.T) {
	for name, test := range map[string]struct {
		want  apps.AuthRequirements
		pairs []string
	}{
		"login":     {apps.AuthRequirements{ForceLogin: true}, []string{"prompt", "login"}},
		"max_age 0": {apps.AuthRequirements{ForceLogin: true}, []string{"max_age", "0"}},
		"max_age":   {apps.AuthRequirements{MaxAge: 600}, []string{"max_age", "600"}},
		"login and max_age": {
			apps.AuthRequirements{ForceLogin: true, MaxAge: 600}, []string{"prompt", "login", "max_age", "600"},
		},
		"login and account": {
			apps.AuthRequirements{ForceLogin: true, Select: true}, []string{"prompt", "login select_account"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			old := h.signIn(rosa, h.Now().Add(-time.Hour))
			next, err := h.Authorize(t.Context(), old, authorizeParams(test.pairs...))
			if err != nil || next.Request == "" {
				t.Fatalf("%+v, %v", next, err)
			}
			if got := h.authRequirements(next.Request); got != test.want {
				t.Errorf("unexpected sign-in requirements %+v", got)
			}
			if resumed, err := h.ResumeAuthorization(t.Context(), old, next.Request); err != nil || resumed.Location != "" {
				t.Errorf("with the old session: %+v, %v", resumed, err)
			}
			_, err = h.ResumeAuthorization(t.Context(), h.signIn(rosa, h.Now().Add(-time.Hour)), next.Request)
			assertOAuthError(t, err, authserver.CodeLoginRequired, true)
			if test.want.ForceLogin {
				_, err = h.ResumeAuthorization(t.Context(), h.signIn(rosa, time.Time{}), next.Request)
				assertOAuthError(t, err, authserver.CodeLoginRequired, true)
			}
			skewed := h.Now().Add(-30 * time.Second) // the IdP's clock is slightly behind
			done, err := h.ResumeAuthorization(t.Context(), h.signIn(rosa, skewed), next.Request)
			if err != nil || parseQuery(t, done.Location).Get("code") == "" {
				t.Errorf("%+v, %v", done, err)
			}
		})
	}
}

// If the IdP omits auth_time, it is asked once to reauthenticate the user. If the authentication time is still unknown,
// the request fails.
func TestAuthorize_reauthenticatesIfAuthTimeIsMissing(t *testing.T) {
	h := newHarness(t)
	next, err := h.Authorize(t.Context(), "", authorizeParams("max_age", "600"))
	if err != nil || h.authRequirements(next.Request) != (apps.AuthRequirements{MaxAge: 600}) {
		t.Fatalf("%+v, %v", next, err)
	}
	noAuthTime := h.signIn(rosa, time.Time{})
	for range 3 { // resuming with the same session does not count as another attempt
		next, err = h.ResumeAuthorization(t.Context(), noAuthTime, next.Request)
		if err != nil || h.authRequirements(next.Request) != (apps.AuthRequirements{ForceLogin: true, MaxAge: 600}) {
			t.Fatalf("%+v, %v", next, err)
		}
	}
	_, err = h.ResumeAuthorization(t.Context(), h.signIn(rosa, time.Time{}), next.Request)
	assertOAuthError(t, err, authserver.CodeLoginRequired, true)
	done, err := h.ResumeAuthorization(t.Context(), h.signIn(rosa, h.Now()), next.Request)
	if err != nil || parseQuery(t, done.Location).Get("code") == "" {
		t.Errorf("%+v, %v", done, err)
	}
	_, err = h.Authorize(t.Context(), noAuthTime, authorizeParams("max_age", "600", "prompt", "none"))
	assertOAuthError(t, err, authserver.CodeLoginRequired, true)
	root := h.signInLocally("root@acme.example") // a local sign-in has a known authentication time
	h.mustAuthorize(root, "max_age", "600")
}

// With prompt=select_account, a new sign-in is required, but reauthentication is not. The value prompt=consent has no
// effect.
func TestAuthorize_selectAccountRequiresNewSession(t *testing.T) {
	h := newHarness(t)
	old := h.signIn(rosa, h.Now().Add(-time.Hour))
	h.mustAuthorize(old, "prompt", "consent")
	next, err := h.Authorize(t.Context(), old, authorizeParams("prompt", "select_account"))
	if err != nil || h.authRequirements(next.Request) != (apps.AuthRequirements{Select: true}) {
		t.Fatalf("%+v, %v", next, err)
	}
	if resumed, err := h.ResumeAuthorization(t.Context(), old, next.Request); err != nil || resumed.Location != "" {
		t.Errorf("with the old session: %+v, %v", resumed, err)
	}
	done, err := h.ResumeAuthorization(t.Context(), h.signIn(rosa, time.Time{}), next.Request)
	if err != nil || parseQuery(t, done.Location).Get("code") == "" {
		t.Errorf("%+v, %v", done, err)
	}
}

// A user who cancels the sign-in is sent back to the application with an access_denied error.
func TestCancelAuthorization(t *testing.T) {
	h := newHarness(t)
	next, err := h.Authorize(t.Context(), "", authorizeParams("prompt", "login"))
	if err != nil {
		t.Fatal(err)
	}
	assertOAuthError(t, h.CancelAuthorization(t.Context(), next.Request), authserver.CodeAccessDenied, true)
	if err := h.CancelAuthorization(t.Context(), "garbage"); !errors.Is(err, apps.ErrRequest) {
		t.Errorf("garbage: %v", err)
	}
	if got := h.authRequirements("garbage"); got != (apps.AuthRequirements{}) {
		t.Errorf("an invalid request has requirements %+v", got)
	}
	h.Advance(12 * time.Hour) // the sign-in page was open overnight
	assertOAuthError(t, h.CancelAuthorization(t.Context(), next.Request), authserver.CodeAccessDenied, true)
}

// authRequirements returns the sign-in requirements of a sealed request.
func (h *harness) authRequirements(sealed string) apps.AuthRequirements {
	_, requirements := h.InspectRequest(sealed)
	return requirements
}

// A break-glass session cannot be used with applications, but the root user's session can.
func TestAuthorize_deniesBreakGlassSession(t *testing.T) {
	h := newHarness(t)
	_, err := h.Authorize(t.Context(), h.signInLocally("fire@acme.example"), authorizeParams())
	assertOAuthError(t, err, authserver.CodeAccessDenied, true)
	h.mustAuthorize(h.signInLocally("root@acme.example"))
}

// A partitioned node returns an unavailable error. It does not report the user as signed out.
func TestAuthorize_isUnavailableWhenPartitioned(t *testing.T) {
	h := newHarness(t)
	cookie := h.signIn(rosa, time.Time{})
	h.SetUnavailable(true)
	for _, prompt := range []string{"", "none"} {
		if _, err := h.Authorize(t.Context(), cookie,
			authorizeParams("prompt", prompt)); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("prompt %q: %v", prompt, err)
		}
	}
}

// FuzzAuthorize checks that every failure is an OAuth error and that redirects go only to registered URIs.
func FuzzAuthorize(f *testing.F) {
	f.Add(authorizeParams().Encode())
	f.Add("client_id=billing&redirect_uri=" + url.QueryEscape(callback) + "&state=%0d%0a")
	f.Add(authorizeParams("max_age", "1", "prompt", "login", "id_token_hint", "e30.e30.e30").Encode())
	h := newHarness(f)
	f.Fuzz(func(t *testing.T, query string) {
		values, _ := url.ParseQuery(query)
		next, err := h.Authorize(t.Context(), "", values)
		if err == nil {
			if next.Location != "" || next.Request == "" {
				t.Errorf("%+v without a session", next)
			}
			return
		}
		authErr, ok := errors.AsType[*authserver.Error](err)
		if !ok {
			t.Fatal(err)
		}
		target, _, _ := strings.Cut(authErr.Redirect, "?")
		if target != "" && target != "https://billing.example/callback" && target != "https://billing.example/other" &&
			target != spaRedirectURI {
			t.Errorf("sent to %s", authErr.Redirect)
		}
		if strings.ContainsAny(authErr.Redirect, "\r\n \"<>") {
			t.Errorf("invalid redirect URL %q", authErr.Redirect)
		}
	})
}
