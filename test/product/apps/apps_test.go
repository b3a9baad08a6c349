package apps_test

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"domicile/authserver"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// newStandardClient sets up an application that uses the unmodified go-oidc and oauth2 libraries.
func newStandardClient(env *regiontest.AppEnv, style oauth2.AuthStyle) (context.Context, *oidc.Provider, *oauth2.Config) {
	env.Env.T.Helper()
	ctx := oidc.ClientContext(env.Env.T.Context(), env.Server.Client())
	provider, err := oidc.NewProvider(ctx, env.Server.URL+"/oidc")
	if err != nil {
		env.Env.T.Fatal(err)
	}
	endpoint := provider.Endpoint()
	endpoint.AuthStyle = style
	return ctx, provider, &oauth2.Config{
		ClientID: string(env.App), ClientSecret: regiontest.ShopSecret, RedirectURL: regiontest.ShopCallback, Endpoint: endpoint,
		Scopes: []string{oidc.ScopeOpenID, "profile", "email"},
	}
}

// An application that uses the unmodified go-oidc and oauth2 libraries can sign in a user who has no session yet. The
// application verifies the ID token with the published keys and calls the userinfo endpoint. The requests alternate
// between two nodes.
func TestApps_worksWithStandardClientLibraries(t *testing.T) {
	for name, style := range map[string]oauth2.AuthStyle{"basic": oauth2.AuthStyleInHeader, "post": oauth2.AuthStyleInParams} {
		t.Run(name, func(t *testing.T) {
			env := regiontest.NewAppEnv(t, false)
			ctx, provider, config := newStandardClient(env, style)
			b, verifier := env.NewBrowser(), oauth2.GenerateVerifier()
			page := env.Get(b, config.AuthCodeURL("the state", oauth2.S256ChallengeOption(verifier), oidc.Nonce("the nonce")))
			loginURL, err := url.Parse(page.Header.Get("Location"))
			if err != nil || page.Status != http.StatusSeeOther || loginURL.Path != "/login" {
				t.Fatalf("%d to %v", page.Status, loginURL)
			}
			env.ActiveNode.Store(1)
			back := env.Get(b, env.ObtainCallbackURL(b, regiontest.AppUserEmail, loginURL.Query().Get("return_to")))
			env.ActiveNode.Store(0)
			back = env.Get(b, back.Header.Get("Location"))
			if location := back.Header.Get("Location"); location != loginURL.Query().Get("return_to") {
				t.Fatalf("redirected to %q after sign-in", location)
			}
			params := env.AppCallbackParams(env.Get(b, back.Header.Get("Location")))
			env.ActiveNode.Store(1)
			token, err := config.Exchange(ctx, params.Get("code"), oauth2.VerifierOption(verifier))
			if err != nil {
				t.Fatal(err)
			}
			if left := time.Until(token.Expiry); left > 2*time.Minute || left < 100*time.Second || token.RefreshToken != "" {
				t.Errorf("access token lifetime %s, refresh token %q", left, token.RefreshToken)
			}
			raw, _ := token.Extra("id_token").(string)
			id, err := provider.Verifier(&oidc.Config{ClientID: string(env.App)}).Verify(ctx, raw)
			if err != nil || id.Nonce != "the nonce" || id.Subject != string(env.AppUserID) {
				t.Fatalf("%+v, %v", id, err)
			}
			if err := id.VerifyAccessToken(token.AccessToken); err != nil {
				t.Error(err)
			}
			info, err := provider.UserInfo(ctx, config.TokenSource(ctx, token))
			if err != nil || info.Subject != id.Subject || info.Email != regiontest.AppUserEmail || !info.EmailVerified {
				t.Errorf("%+v, %v", info, err)
			}
			if _, err := config.Exchange(ctx, params.Get("code"), oauth2.VerifierOption(verifier)); err == nil {
				t.Error("the code was redeemed twice")
			}
		})
	}
}

// Every endpoint in the discovery document exists, and scripts on other sites may read the document.
func TestApps_advertisedEndpointsExist(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	a := env.SendBackendRequest(http.MethodGet, apps.PathMetadata, nil)
	var doc map[string]any
	if err := json.Unmarshal([]byte(a.Body), &doc); err != nil || a.Status != http.StatusOK {
		t.Fatalf("%d %s", a.Status, a.Body)
	}
	if doc["issuer"] != env.Server.URL+"/oidc" || a.Header.Get("Access-Control-Allow-Origin") != "*" ||
		!strings.HasPrefix(a.Header.Get("Cache-Control"), "public") {
		t.Errorf("%v %v", doc["issuer"], a.Header)
	}
	for _, field := range []string{
		"authorization_endpoint", "token_endpoint", "userinfo_endpoint", "end_session_endpoint", "jwks_uri",
		"revocation_endpoint", "introspection_endpoint",
	} {
		address, _ := doc[field].(string)
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			if a := env.SendBackendRequest(method, address, url.Values{}); a.Status == http.StatusNotFound || a.Status >= 500 {
				t.Errorf("%s %s: %d", method, address, a.Status)
			}
		}
	}
	for _, path := range []string{apps.PathToken, apps.PathUserinfo, apps.PathRevoke} {
		a := env.SendBackendRequest(http.MethodOptions, path, nil, "Origin", "https://spa.example",
			"Access-Control-Request-Method", "POST")
		if a.Status != http.StatusNoContent || a.Header.Get("Access-Control-Allow-Headers") == "" ||
			a.Header.Get("Access-Control-Allow-Credentials") != "" {
			t.Errorf("%s: %d %v", path, a.Status, a.Header)
		}
	}
	// The OAuth authorization server for SCIM clients has a separate issuer URL.
	if other := env.SendBackendRequest(http.MethodGet, "/.well-known/oauth-authorization-server",
		nil); strings.Contains(other.Body, "/oidc") {
		t.Errorf("the OAuth server metadata refers to the OIDC issuer: %s", other.Body)
	}
}

// An authorization code can be redeemed only once, even by concurrent requests to different nodes.
func TestAuthorizationCode_canBeRedeemedOnlyOnce(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	code := env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail))
	statuses := make([]int, 20)
	var wg sync.WaitGroup
	for i := range statuses {
		wg.Go(func() {
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, env.Server.URL+apps.PathToken,
				strings.NewReader(regiontest.TokenRequestForm(code).Encode()))
			request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			recorder := httptest.NewRecorder()
			env.Nodes[i%2].ServeHTTP(recorder, request)
			statuses[i] = recorder.Code
		})
	}
	wg.Wait()
	slices.Sort(statuses)
	if statuses[0] != http.StatusOK || statuses[1] != http.StatusBadRequest || statuses[19] != http.StatusBadRequest {
		t.Errorf("statuses %v", statuses)
	}
}

// The token endpoint returns JSON errors as defined in RFC 6749 §5.2. These responses must not be cacheable.
func TestApps_tokenEndpointReturnsOAuthErrors(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	env.RegisterApp("other", regiontest.ShopSecret, "", regiontest.ShopCallback)
	for name, test := range map[string]struct {
		form   url.Values
		status int
		code   authserver.Code
	}{
		"replay": {regiontest.TokenRequestForm(newRedeemedCode(env, b)), http.StatusBadRequest, authserver.CodeInvalidGrant},
		"no verifier": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "code_verifier", ""), http.StatusBadRequest,
			authserver.CodeInvalidRequest,
		},
		"wrong verifier": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "code_verifier", regiontest.ShopChallenge),
			http.StatusBadRequest,
			authserver.CodeInvalidGrant,
		},
		"other client": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "client_id", "other"), http.StatusBadRequest,
			authserver.CodeInvalidGrant,
		},
		"other redirect": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "redirect_uri", "https://evil.example/"),
			http.StatusBadRequest,
			authserver.CodeInvalidGrant,
		},
		"wrong secret": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "client_secret", "x"), http.StatusUnauthorized,
			authserver.CodeInvalidClient,
		},
		"unknown client": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "client_id", "x"), http.StatusUnauthorized, authserver.CodeInvalidClient,
		},
		"unknown grant": {
			regiontest.TokenRequestForm(env.ObtainCode(b), "grant_type", "password"),
			http.StatusBadRequest,
			authserver.CodeUnsupportedGrant,
		},
		"empty form": {url.Values{}, http.StatusUnauthorized, authserver.CodeInvalidClient},
		"huge": {
			regiontest.TokenRequestForm(strings.Repeat("x", 70_000)), http.StatusRequestEntityTooLarge,
			authserver.CodeInvalidRequest,
		},
		"unknown code": {regiontest.TokenRequestForm("x"), http.StatusBadRequest, authserver.CodeInvalidGrant},
	} {
		t.Run(name, func(t *testing.T) {
			a := env.SendBackendRequest(http.MethodPost, apps.PathToken, test.form)
			var oauthErr struct{ Error, ErrorDescription string }
			if err := json.Unmarshal([]byte(a.Body), &oauthErr); err != nil || a.Status != test.status ||
				oauthErr.Error != string(test.code) {
				t.Errorf("%d %s, want %d %s", a.Status, a.Body, test.status, test.code)
			}
			if a.Header.Get("Cache-Control") != "no-store" || a.Header.Get("Content-Type") != "application/json" {
				t.Errorf("headers %v", a.Header)
			}
			if challenge := a.Header.Get("WWW-Authenticate"); (challenge != "") != (test.status == http.StatusUnauthorized) {
				t.Errorf("challenge %q", challenge)
			}
		})
	}
	if a := env.SendBackendRequest(http.MethodPost, apps.PathToken, regiontest.TokenRequestForm("x"), "Content-Type",
		"application/json"); a.Status != http.StatusBadRequest {
		t.Errorf("JSON: %d", a.Status)
	}
	if a := env.SendBackendRequest(http.MethodGet, apps.PathToken+"?"+regiontest.TokenRequestForm(env.ObtainCode(b)).Encode(),
		nil); a.Status != http.StatusMethodNotAllowed {
		t.Errorf("GET: %d", a.Status)
	}
	env.Ledger.SetUnavailable(true)
	if a := env.SendBackendRequest(http.MethodPost, apps.PathToken,
		regiontest.TokenRequestForm("x")); a.Status != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" {
		t.Errorf("cut off: %d %v", a.Status, a.Header)
	}
}

// newRedeemedCode returns an authorization code that has already been redeemed.
func newRedeemedCode(env *regiontest.AppEnv, b *oidctest.Browser) string {
	code := env.ObtainCode(b)
	env.RedeemCode(code)
	return code
}

// An access token becomes invalid as soon as its user is deactivated. A node that is cut off from the cluster returns
// 503, never 401.
func TestApps_deactivationRevokesAccessToken(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	access, _ := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
	getUserinfo := func(header ...string) regiontest.Reply {
		return env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, header...)
	}
	bearer := []string{"Authorization", "Bearer " + access}
	if a := getUserinfo(bearer...); a.Status != http.StatusOK ||
		!strings.Contains(a.Body, `"sub":"`+string(env.AppUserID)+`"`) {
		t.Errorf("%d %s", a.Status, a.Body)
	}
	env.Ledger.SetUnavailable(true)
	if a := getUserinfo(bearer...); a.Status != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" {
		t.Errorf("cut off: %d", a.Status)
	}
	env.Ledger.SetUnavailable(false)
	deactivateAppUser(env)
	for env.ActiveNode.Store(0); env.ActiveNode.Load() < 2; env.ActiveNode.Add(1) {
		if a := getUserinfo(bearer...); a.Status != http.StatusUnauthorized ||
			!strings.Contains(a.Header.Get("WWW-Authenticate"), `error="invalid_token"`) {
			t.Errorf("node %d: %d %v", env.ActiveNode.Load(), a.Status, a.Header)
		}
	}
	env.ActiveNode.Store(0)
	if a := getUserinfo(); a.Status != http.StatusUnauthorized ||
		a.Header.Get("WWW-Authenticate") != `Bearer realm="domicile"` {
		t.Errorf("without a token: %d %v", a.Status, a.Header)
	}
}

// Errors are sent to the application only after the application and its redirect URI have been validated. Until then,
// the user sees a page with a fixed error message.
func TestApps_sendsErrorsOnlyToValidRedirectURIs(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for name, path := range map[string]string{
		"no application":             env.AuthorizePath("client_id", "nobody"),
		"no redirect":                env.AuthorizePath("redirect_uri", ""),
		"foreign redirect":           env.AuthorizePath("redirect_uri", "https://evil.example/<script>"),
		"duplicate parameter":        env.AuthorizePath() + "&state=2",
		"malformed query":            env.AuthorizePath() + "&%zz=1",
		"no pending request":         apps.PathAuthorize + "?resume=abcdefghijkl",
		"malformed resume parameter": apps.PathAuthorize + "?resume=" + url.QueryEscape(`"; Path=/ <script>`),
	} {
		t.Run(name, func(t *testing.T) {
			a := env.Get(b, path)
			if a.Status != http.StatusBadRequest || a.Header.Get("Location") != "" ||
				!strings.Contains(a.Body, "sent an invalid request") {
				t.Errorf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
			}
			if strings.Contains(a.Body, "evil") || strings.Contains(a.Body, "<script") ||
				a.Header.Get("X-Frame-Options") != "DENY" {
				t.Errorf("page %s", a.Body)
			}
		})
	}
	if params := env.AppCallbackParams(env.Get(b,
		env.AuthorizePath("code_challenge", ""))); params.Get("error") != "invalid_request" || params.Get("code") != "" {
		t.Errorf("without PKCE: %v", params)
	}
	if params := env.AppCallbackParams(env.Get(env.NewBrowser(),
		env.AuthorizePath("prompt", "none"))); params.Get("error") != "login_required" {
		t.Errorf("prompt=none without a session: %v", params)
	}
	env.Ledger.SetUnavailable(true)
	if a := env.Get(b, env.AuthorizePath()); a.Status != http.StatusServiceUnavailable || a.Header.Get("Refresh") == "" {
		t.Errorf("cut off: %d", a.Status)
	}
}

// A form posted from another site arrives without the session cookie, so the browser is redirected to repeat the
// request with GET.
func TestApps_redirectsAuthorizePostToGet(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	_, query, _ := strings.Cut(env.AuthorizePath(), "?")
	form, _ := url.ParseQuery(query)
	a := env.Do(env.NewBrowser(), http.MethodPost, apps.PathAuthorize, form, "Sec-Fetch-Site", "cross-site", "Origin",
		"https://shop.example")
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != env.AuthorizePath() {
		t.Fatalf("%d to %s", a.Status, a.Header.Get("Location"))
	}
	if env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)) == "" {
		t.Error("no code")
	}
	form.Set("state", strings.Repeat("s", 20_000))
	if a := env.Do(env.NewBrowser(), http.MethodPost, apps.PathAuthorize, form); a.Status != http.StatusBadRequest {
		t.Errorf("too large: %d", a.Status)
	}
}

// If a logout request includes an ID token for the current session, the user is signed out and redirected immediately.
// Otherwise the user must confirm the logout, and the confirmation is accepted only from our own page.
func TestApps_logoutRequiresHintOrConfirmation(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	logoutURL := func(pairs ...string) string {
		return apps.PathLogout + "?" + regiontest.WithOverrides(url.Values{
			"post_logout_redirect_uri": {regiontest.ShopLogoutURI}, "state": {"a&b"},
		}, pairs...).Encode()
	}
	isSignedIn := func(b *oidctest.Browser) bool {
		status, _ := env.FetchSession(b)
		return status == http.StatusOK
	}

	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	_, hint := env.RedeemCode(env.ObtainCode(b))
	wantProviderLogoutRedirect(env, b, env.Get(b, logoutURL("id_token_hint", hint)))

	b = env.NewSignedInBrowser(regiontest.AppUserEmail)
	for _, values := range [][]string{{"client_id", "shop"}, {"id_token_hint", hint}} {
		a := env.Get(b, logoutURL(values...))
		if a.Status != http.StatusOK || !strings.Contains(a.Body, "Sign out?") ||
			!strings.Contains(a.Body, "The &lt;shop&gt;") || !isSignedIn(b) {
			t.Errorf("%v: %d\n%s", values, a.Status, a.Body)
		}
	}
	form := url.Values{"confirm": {"yes"}, "client_id": {"shop"}, "post_logout_redirect_uri": {regiontest.ShopLogoutURI}}
	a := env.Do(b, http.MethodPost, apps.PathLogout, form, "Sec-Fetch-Site", "cross-site")
	if a.Status != http.StatusForbidden || !isSignedIn(b) {
		t.Errorf("cross-site confirmation: status %d", a.Status)
	}
	a = env.Do(b, http.MethodPost, apps.PathLogout, url.Values{"client_id": {"shop"}}, "Sec-Fetch-Site", "cross-site")
	if a.Status != http.StatusSeeOther || !strings.HasPrefix(a.Header.Get("Location"), apps.PathLogout+"?") || !isSignedIn(b) {
		t.Errorf("logout form posted by the application: %d to %s", a.Status, a.Header.Get("Location"))
	}
	form.Set("post_logout_redirect_uri", "https://evil.example/")
	if a = env.Do(b, http.MethodPost, apps.PathLogout, form); a.Status != http.StatusBadRequest || !isSignedIn(b) {
		t.Errorf("unregistered redirect URI: status %d", a.Status)
	}
	form.Set("post_logout_redirect_uri", regiontest.ShopLogoutURI)
	wantProviderLogoutRedirect(env, b, env.Do(b, http.MethodPost, apps.PathLogout, form))
	if a = env.Get(b, apps.PathLogout); a.Status != http.StatusSeeOther || a.Header.Get("Location") != "/logout" {
		t.Errorf("logout without a session: %d to %s", a.Status, a.Header.Get("Location"))
	}
}

// A new signing key is published before it is used. An application can therefore verify every signature, even if it
// caches the key set for as long as allowed.
func TestApps_publishesSigningKeyBeforeUse(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	ctx, provider, _ := newStandardClient(env, oauth2.AuthStyleInParams)
	check := func(verifier *oidc.IDTokenVerifier) string {
		t.Helper()
		_, raw := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
		if _, err := verifier.Verify(ctx, raw); err != nil {
			t.Error(err)
		}
		header, _, _ := strings.Cut(raw, ".")
		return header
	}
	config := &oidc.Config{ClientID: string(env.App), Now: env.Ledger.Now}
	old := check(provider.Verifier(config))
	env.Ledger.Advance(30 * 24 * time.Hour)
	env.AddSigningKey()
	if check(provider.Verifier(config)) != old {
		t.Error("the new key was used for signing immediately")
	}
	fetched := provider.Verifier(config) // this verifier's key set contains both keys
	env.Ledger.Advance(time.Hour + time.Minute)
	if check(fetched) == old {
		t.Error("the old key is still used for signing")
	}
}

// The logs contain no authorization code, token, secret or email address.
func TestAttack57_keepsSensitiveDataOutOfLogs(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	code := env.AppCallbackParams(env.ClickLink(b, requestAuthorization(env, b, "login_hint", "canary@acme.example"),
		"Continue as "+regiontest.AppUserEmail)).Get("code")
	access, id := env.RedeemCode(code)
	env.SendBackendRequest(http.MethodPost, apps.PathToken, regiontest.TokenRequestForm(code))
	env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access)
	env.Get(b, apps.PathLogout+"?id_token_hint="+id)
	env.Get(b, apps.PathVerify)
	for name, canary := range map[string]string{
		"code": code, "access token": access, "ID token": id, "secret": regiontest.ShopSecret, "address": regiontest.AppUserEmail,
		"hint":     "canary@acme.example",
		"verifier": regiontest.ShopVerifier, "name": "Person <",
	} {
		if strings.Contains(env.Logs.String(), canary) {
			t.Errorf("the %s is in the logs", name)
		}
	}
}

func TestApps_servesDiscoveryDocumentAtOAuthPath(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	want := env.SendBackendRequest(http.MethodGet, apps.PathMetadata, nil)
	got := env.SendBackendRequest(http.MethodGet, "/.well-known/oauth-authorization-server/oidc", nil)
	if got.Status != http.StatusOK || got.Body != want.Body || got.Header.Get("Access-Control-Allow-Origin") != "*" {
		t.Errorf("%d %v %s", got.Status, got.Header, got.Body)
	}
}

func TestApps_revokedTokenIsRejected(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	access, _ := env.RedeemCode(env.ObtainCode(env.NewSignedInBrowser(regiontest.AppUserEmail)))
	for _, test := range []struct {
		secret, token    string
		revoke, userinfo int
	}{
		{"wrong", access, http.StatusUnauthorized, http.StatusOK},
		{regiontest.ShopSecret, "", http.StatusBadRequest, http.StatusOK},
		{regiontest.ShopSecret, strings.Repeat("A", 100_000), http.StatusRequestEntityTooLarge, http.StatusOK},
		{regiontest.ShopSecret, "unknown", http.StatusOK, http.StatusOK},
		{regiontest.ShopSecret, access, http.StatusOK, http.StatusUnauthorized},
		{regiontest.ShopSecret, access, http.StatusOK, http.StatusUnauthorized},
	} {
		form := url.Values{"client_id": {"shop"}, "client_secret": {test.secret}, "token": {test.token}}
		revoke := env.SendBackendRequest(http.MethodPost, apps.PathRevoke, form)
		userinfo := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access)
		if revoke.Status != test.revoke || userinfo.Status != test.userinfo {
			t.Errorf("token %.20q: status %d, then %d from userinfo; want %d and %d", test.token, revoke.Status,
				userinfo.Status, test.revoke, test.userinfo)
		}
	}
}
