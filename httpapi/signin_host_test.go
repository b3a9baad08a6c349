package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// A sign-in request that arrives at another of our host names is redirected to the sign-in host. The redirect keeps the
// path and any safe query parameters.
func TestSignIn_redirectsToCanonicalHost(t *testing.T) {
	env := newLocalEnv(t)
	for path, want := range map[string]string{
		"/login":                           "/login",
		"/login?return_to=%2Fx":            "/login?return_to=%2Fx",
		"/login?return_to=%2F%2Fevil":      "/login",
		"/login?iss=https%3A%2F%2Fidp&z=1": "/login?iss=https%3A%2F%2Fidp&z=1",
		"/login/acme?login_hint=ada":       "/login/acme?login_hint=ada",
		"/login/%2F%2Fevil.example":        "/login/%2F%2Fevil.example",
		"/login/initiate/nowhere?iss=x":    "/login/initiate/nowhere?iss=x",
		"/login/local?organization=acme":   "/login/local?organization=acme",
		"/login/emergency":                 "/login/emergency",
	} {
		b := env.newBrowser()
		a := env.get(b, env.server.URL+path)
		if a.status != http.StatusSeeOther || a.header.Get("Location") != env.origin()+want {
			t.Errorf("%s: %d to %q", path, a.status, a.header.Get("Location"))
		}
		if a := env.get(b, env.origin()+want); a.status == http.StatusSeeOther {
			t.Errorf("%s: %d to %q", want, a.status, a.header.Get("Location"))
		}
	}
	// Behind a proxy that rewrites the Host header, the redirected request still has the wrong host. It is served
	// anyway, to avoid a redirect loop.
	b := env.newBrowser()
	headers := map[string]string{"Host": "backend.internal:8443"}
	first := env.sendWithForgedHeaders(b, http.MethodGet, "/login", nil, headers)
	if first.status != http.StatusSeeOther || first.header.Get("Location") != env.origin()+"/login" {
		t.Errorf("%d to %q", first.status, first.header.Get("Location"))
	}
	env.wantPage(env.sendWithForgedHeaders(b, http.MethodGet, "/login", nil, headers), http.StatusOK, "Work email")
}

// A GET request for a form's action URL redirects to the page that contains the form.
func TestSignIn_redirectsGetRequestsBackToForm(t *testing.T) {
	env := newLocalEnv(t)
	for path, want := range map[string]string{
		"/login/start?return_to=%2Fx":                       "/login?return_to=%2Fx",
		"/login/local/mail":                                 "/login/local",
		"/login/local/mail?organization=acme&return_to=%2F": "/login/local?organization=acme",
		"/login/local/passkey?return_to=https%3A%2F%2Fevil": "/login/local",
		"/login/emergency/recovery":                         "/login/emergency",
		"/login/emergency/passkey":                          "/login/emergency",
		"/login/setup/token/passkey":                        "/login/setup/token",
		"/login/setup/%2F%2Fevil/codes":                     "/login/setup/%2F%2Fevil",
		"/account/keys/passkey":                             "/account/keys",
		"/account/keys/remove":                              "/account/keys",
		"/account/keys/codes":                               "/account/keys",
	} {
		env.wantRedirect(env.getPage(env.newBrowser(), path), want)
	}
}

// If a user signs in with an IdP account that has no access yet, the user can try another account. The application's
// request remains pending.
func TestApps_letsUnprovisionedUserSwitchAccounts(t *testing.T) {
	env := newAppEnv(t, false)
	env.tenant.addIdPUser("eve", "eve@acme.example", nil)
	b := env.newBrowser()
	returnTo := env.startPendingRequest(b)
	authURL, _ := env.startSignIn(b, url.Values{"email": {"eve@acme.example"}, "return_to": {returnTo}})
	page := env.get(b, env.authenticateAtIdP(b, authURL, "eve@acme.example"))
	shortReturnTo := findHiddenFormFields(t, page.body, "another").Get("return_to")
	retryURL := "/login?return_to=" + url.QueryEscape(shortReturnTo)
	if page.status != http.StatusForbidden || !strings.Contains(page.body, `href="`+retryURL+`"`) ||
		!strings.Contains(page.body, "Back to the application") {
		t.Fatalf("%d\n%s", page.status, page.body)
	}
	if form := env.get(b, retryURL); !strings.Contains(form.body, `name="return_to" value="`+shortReturnTo+`"`) {
		t.Errorf("%d\n%s", form.status, form.body)
	}
	env.startSignInWithReturnURL(b, shortReturnTo)
}

// After a local sign-in, the signed-out page does not mention an identity provider.
func TestSignedOutPage_omitsIdPAfterLocalSignIn(t *testing.T) {
	env := newLocalEnv(t)
	b := env.newBrowser()
	key := env.newAuthenticator()
	env.enroll(rootEmail, key)
	env.wantRedirect(env.signInWithPasskey(b, "/login/local", key), "/")
	resp := env.post(b, "/logout", nil)
	env.wantRedirect(resp, "/logout?alone")
	page := env.getPage(b, "/logout?alone")
	env.wantPage(page, http.StatusOK, "Your session has ended.")
	if strings.Contains(page.body, "identity provider") {
		t.Errorf("%s", page.body)
	}
	env.wantPage(env.getPage(env.newBrowser(), "/logout"), http.StatusOK, "identity provider")
}

// Error pages do not capitalize a parameter name at the start of a sentence.
func TestErrorPages_preserveCaseOfParameterNames(t *testing.T) {
	env := newAppEnv(t, false)
	a := env.get(env.newBrowser(), env.authorizePath("redirect_uri", "https://evil.example/"))
	if !strings.Contains(a.body, "redirect_uri is not registered") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
}
