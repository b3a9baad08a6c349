package apps_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"domicile/authserver"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// proxyMethods lists the HTTP methods that a proxy may use for a forward-auth request.
var proxyMethods = []string{
	http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete, http.MethodOptions,
}

// checkIdentity checks that the response has each identity header exactly once, and that the headers contain the given
// user and role.
func checkIdentity(env *regiontest.AppEnv, a regiontest.Reply, user, role string) {
	env.Env.T.Helper()
	for _, name := range apps.IdentityHeaderNames() {
		optional := name == apps.HeaderTeams || name == apps.HeaderPhone || name == apps.HeaderPhoneVerified
		if values, ok := a.Header[name]; !ok || len(values) != 1 || (values[0] != "") != (user != "" && !optional) {
			env.Env.T.Errorf("%s is %q", name, values)
		}
	}
	if a.Header.Get(apps.HeaderUser) != user || a.Header.Get(apps.HeaderRole) != role ||
		a.Header.Get("Cache-Control") != "no-store" {
		env.Env.T.Errorf("headers %v", a.Header)
	}
}

// The forward-auth endpoint identifies the user for every HTTP method. It returns 503 if the node is cut off from the
// cluster.
func TestForwardAuth_identifiesUserForEveryMethod(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for _, method := range proxyMethods {
		a := env.Do(b, method, apps.PathVerify, nil)
		if a.Status != http.StatusOK || a.Body != "" || a.Header.Get(apps.HeaderStart) != "" {
			t.Errorf("%s: %d %q", method, a.Status, a.Body)
		}
		checkIdentity(env, a, string(env.AppUserID), "member")
		if email, err := url.PathUnescape(a.Header.Get(apps.HeaderEmail)); email != regiontest.AppUserEmail || err != nil {
			t.Errorf("email %q, %v", email, err)
		}
		anonymous := env.Do(env.NewBrowser(), method, apps.PathVerify, nil)
		if anonymous.Status != http.StatusUnauthorized ||
			anonymous.Header.Get(apps.HeaderStart) != env.Server.URL+apps.PathStart {
			t.Errorf("%s: status %d, start URL %q", method, anonymous.Status, anonymous.Header.Get(apps.HeaderStart))
		}
		checkIdentity(env, anonymous, "", "")
		if method != http.MethodHead && !strings.Contains(anonymous.Body, env.Server.URL+apps.PathStart) {
			t.Errorf("%s: the page has no sign-in link: %s", method, anonymous.Body)
		}
	}
	env.Ledger.SetUnavailable(true)
	a := env.Get(b, apps.PathVerify)
	if a.Status != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" {
		t.Errorf("cut off: %d", a.Status)
	}
	checkIdentity(env, a, "", "")
	env.Ledger.SetUnavailable(false)
	deactivateAppUser(env)
	if a := env.Get(b, apps.PathVerify); a.Status != http.StatusUnauthorized {
		t.Errorf("deactivated: %d", a.Status)
	}
}

// A break-glass session cannot access applications. This applies to both forward auth and OpenID Connect.
func TestForwardAuth_rejectsBreakGlassSession(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.SetBreakGlassAddresses("fire@acme.example")
	b := env.NewBreakGlassBrowser("fire@acme.example")
	a := env.Get(b, apps.PathVerify)
	if a.Status != http.StatusForbidden {
		t.Errorf("verify: %d", a.Status)
	}
	checkIdentity(env, a, "", "")
	if params := env.AppCallbackParams(env.Get(b,
		env.AuthorizePath())); params.Get("error") != string(authserver.CodeAccessDenied) || params.Has("code") {
		t.Errorf("the application received %v", params)
	}
}

// Only the session cookie affects the forward-auth result. The endpoint ignores the path, the query, and any headers
// that a proxy or health check might send. The response sets every identity header, so a proxy that copies them
// overwrites any values from the client.
func TestAttack50_forwardAuthIgnoresSpoofedInput(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	spoofs := map[string][]string{
		"X-Forwarded-Uri":          {"X-Forwarded-Uri", "/static/style.css"},
		"X-Forwarded-Uri fragment": {"X-Forwarded-Uri", "/admin#/static/"},
		"X-Forwarded-Uri %23":      {"X-Forwarded-Uri", "/admin%23/static/"},
		"X-Forwarded-Uri query":    {"X-Forwarded-Uri", "/admin?/static/style.css"},
		"X-Original-Url":           {"X-Original-Url", "/login"},
		"X-Rewrite-Url":            {"X-Rewrite-Url", "/login"},
		"X-Forwarded-Method":       {"X-Forwarded-Method", "OPTIONS"},
		"X-Http-Method-Override":   {"X-Http-Method-Override", "OPTIONS"},
		"X-Forwarded-Host":         {"X-Forwarded-Host", "evil.example"},
		"X-Forwarded-For":          {"X-Forwarded-For", "127.0.0.1"},
		"X-Real-Ip":                {"X-Real-Ip", "127.0.0.1"},
		"Forwarded":                {"Forwarded", "for=127.0.0.1;host=evil.example"},
		"kube-probe":               {"User-Agent", "kube-probe/1.31"},
		"GoogleHC":                 {"User-Agent", "GoogleHC/1.0"},
		"ELB":                      {"User-Agent", "ELB-HealthChecker/2.0"},
		"X-Forwarded-User":         {"X-Forwarded-User", "root", "X-Forwarded-Email", "root@acme.example"},
		"X_Forwarded_User":         {"X_Forwarded_User", "root"},
		"identity":                 {"X-Auth-User", "root", "X-Auth-Organization-Role", "owner", "X-Auth-Teams", "admins"},
		"identity, underscores":    {"X_Auth_User", "root", "X_Auth_Organization_Role", "owner"},
		"preflight":                {"Origin", "https://evil.example", "Access-Control-Request-Method", "GET"},
		"basic":                    {"Authorization", "Basic cm9vdDpyb290"},
		"operator":                 {"Authorization", "Bearer " + regiontest.OperatorToken},
	}
	paths := []string{
		apps.PathVerify, apps.PathVerify + "/", apps.PathVerify + "/static/style.css", apps.PathVerify + "/healthz?x=/login",
		apps.PathVerify + "/%23/login", apps.PathVerify + "?rd=/static/&allow=1", apps.PathVerify + "/..%2flogin",
		apps.PathVerify + "/a//b",
	}
	for name, header := range spoofs {
		t.Run(name, func(t *testing.T) {
			env.Env.T = t
			for _, method := range proxyMethods {
				a := env.Do(env.NewBrowser(), method, paths[0], nil, header...)
				if a.Status != http.StatusUnauthorized || a.Header.Get(apps.HeaderStart) != env.Server.URL+apps.PathStart {
					t.Errorf("%s: status %d, start URL %s", method, a.Status, a.Header.Get(apps.HeaderStart))
				}
				checkIdentity(env, a, "", "")
			}
			b := env.NewSignedInBrowser(regiontest.AppUserEmail)
			checkIdentity(env, env.Do(b, http.MethodGet, paths[0], nil, header...), string(env.AppUserID), "member")
		})
	}
	env.Env.T = t
	for _, path := range paths {
		for _, method := range proxyMethods {
			a := env.Do(env.NewBrowser(), method, path, nil)
			if a.Status != http.StatusUnauthorized {
				t.Errorf("%s %s: %d", method, path, a.Status)
			}
			checkIdentity(env, a, "", "")
		}
	}
	checkSpoofedCookiesAreIgnored(env)
	checkHeadersBehindProxy(env)
}

// checkSpoofedCookiesAreIgnored checks that the session token is ignored unless the cookie name matches exactly.
func checkSpoofedCookiesAreIgnored(env *regiontest.AppEnv) {
	env.Env.T.Helper()
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	session := env.CookiesMatching(b, "domicile_session")[0]
	for _, name := range []string{
		"domicile_session", "__Host-Domicile_session", "__host-domicile_session", "__Secure-domicile_session",
	} {
		a := env.Do(env.NewBrowser(), http.MethodGet, apps.PathVerify, nil, "Cookie", name+"="+session.Value)
		if a.Status != http.StatusUnauthorized {
			env.Env.T.Errorf("cookie %s: %d", name, a.Status)
		}
	}
	for _, header := range []string{"Authorization", "X-Auth-Session", "X-Session"} {
		a := env.Do(env.NewBrowser(), http.MethodGet, apps.PathVerify, nil, header, "Bearer "+session.Value)
		if a.Status != http.StatusUnauthorized {
			env.Env.T.Errorf("session token in header %s: status %d", header, a.Status)
		}
	}
}

// checkHeadersBehindProxy checks which headers an application receives through a proxy. Like the proxies in
// deploy/examples, the test proxy copies our identity headers.
func checkHeadersBehindProxy(env *regiontest.AppEnv) {
	env.Env.T.Helper()
	var received http.Header
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		authReq, _ := http.NewRequestWithContext(r.Context(), http.MethodGet, env.Server.URL+apps.PathVerify, nil)
		authReq.Header = r.Header.Clone()
		authResp, err := env.Server.Client().Do(authReq)
		if err != nil {
			env.Env.T.Error(err)
			return
		}
		authResp.Body.Close()
		for _, name := range apps.IdentityHeaderNames() {
			r.Header[name] = authResp.Header[name]
		}
		received = r.Header
		w.WriteHeader(authResp.StatusCode)
	}))
	defer proxy.Close()
	session := env.CookiesMatching(env.NewSignedInBrowser(regiontest.AppUserEmail), "domicile_session")[0]
	request, err := http.NewRequestWithContext(env.Env.T.Context(), http.MethodGet, proxy.URL+"/app/", nil)
	if err != nil {
		env.Env.T.Fatal(err)
	}
	request.AddCookie(session)
	for _, name := range apps.IdentityHeaderNames() {
		request.Header.Set(name, "spoofed")
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		env.Env.T.Fatal(err)
	}
	resp.Body.Close()
	for _, values := range maps.All(received) {
		if slices.Contains(values, "spoofed") {
			env.Env.T.Errorf("a spoofed header reached the application: %v", received)
		}
	}
	if received.Get(apps.HeaderUser) != string(env.AppUserID) {
		env.Env.T.Errorf("the application received user %q", received.Get(apps.HeaderUser))
	}
}

// After sign-in, the user is redirected to the requested URL only if that URL belongs to us or to a registered
// application. Otherwise the user is redirected to the home page.
func TestForwardAuth_redirectsOnlyToTrustedURLs(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	signedIn := env.NewSignedInBrowser(regiontest.AppUserEmail)
	long := "https://shop.example/" + strings.Repeat("x", 600)
	for rd, want := range map[string]string{
		"rd=/app/x":                                     "/app/x",
		"rd=/app/x?a=1&b=2":                             "/app/x?a=1&b=2", // unescaped, as nginx sends it
		"rd=%2Fapp%2Fx%3Fa%3D1%26b%3D2":                 "/app/x?a=1&b=2",
		"rd=https://shop.example/y?a=1&b":               "https://shop.example/y?a=1&b",
		"rd=" + url.QueryEscape(long):                   long,
		"rd=" + url.QueryEscape(env.Server.URL+"/app/"): env.Server.URL + "/app/",
		"":                                         "/",
		"rd=":                                      "/",
		"rd=//evil.example":                        "/",
		"rd=https://evil.example/":                 "/",
		"rd=http://shop.example/":                  "/",
		"rd=https://shop.example:8443/":            "/",
		"rd=https://shop.example@evil.example":     "/",
		"rd=https://shop.example%2eevil.example":   "/",
		"rd=javascript:alert(1)":                   "/",
		"rd=" + url.QueryEscape("/\\evil.example"): "/",
		"rd=" + url.QueryEscape("https://evil.example\r\nX: y"): "/",
		"to=" + "aHR0cHM6Ly9ldmlsLmV4YW1wbGUv":                  "/", // https://evil.example/
		"rd=https://shop.example/" + strings.Repeat("x", 700):   "/",
		"x=1;rd=https://shop.example/":                          "/",
	} {
		a := env.Get(signedIn, apps.PathStart+"?"+rd)
		if a.Status != http.StatusSeeOther || a.Header.Get("Location") != want {
			t.Errorf("%s: signed in, %d to %q, want %q", rd, a.Status, a.Header.Get("Location"), want)
		}
		b := env.NewBrowser()
		a = env.Get(b, apps.PathStart+"?"+rd)
		location, err := url.Parse(a.Header.Get("Location"))
		if err != nil || a.Status != http.StatusSeeOther || location.Path != "/login" {
			t.Fatalf("%s: %d to %q", rd, a.Status, location)
		}
		if got := followFinalRedirects(env, b,
			env.ObtainCallbackURL(b, regiontest.AppUserEmail, location.Query().Get("return_to"))); got != want {
			t.Errorf("%s: redirected to %q after sign-in, want %q", rd, got, want)
		}
	}
	a := env.Get(env.NewBrowser(), apps.PathVerify+"/app/x?a=1&b=2")
	if start := a.Header.Get(apps.HeaderStart); start != env.Server.URL+apps.PathStart+"?rd="+
		url.QueryEscape("/app/x?a=1&b=2") {
		t.Errorf("with the original path appended to the verify path, start URL = %q", start)
	}
	env.Ledger.SetUnavailable(true)
	if a := env.Get(signedIn, apps.PathStart+"?rd=/app/"); a.Status != http.StatusServiceUnavailable {
		t.Errorf("cut off: %d", a.Status)
	}
}

// followFinalRedirects follows the intermediate redirects at the end of a sign-in, and returns the URL that they lead
// to.
func followFinalRedirects(env *regiontest.AppEnv, b *oidctest.Browser, address string) string {
	env.Env.T.Helper()
	for range 5 {
		location := env.Get(b, address).Header.Get("Location")
		if !strings.HasPrefix(location, apps.PathStart) && !strings.HasPrefix(location, "/login/back/") {
			return location
		}
		address = location
	}
	return "too many redirects"
}
