package signin_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/test/product/regiontest"
)

// A sign-in request that arrives at another of our host names is redirected to the sign-in host. The redirect keeps the
// path and any safe query parameters.
func TestSignIn_redirectsToCanonicalHost(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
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
		b := env.NewBrowser()
		a := env.Get(b, env.Server.URL+path)
		if a.Status != http.StatusSeeOther || a.Header.Get("Location") != env.Origin()+want {
			t.Errorf("%s: %d to %q", path, a.Status, a.Header.Get("Location"))
		}
		if a := env.Get(b, env.Origin()+want); a.Status == http.StatusSeeOther {
			t.Errorf("%s: %d to %q", want, a.Status, a.Header.Get("Location"))
		}
	}
	// Behind a proxy that rewrites the Host header, the redirected request still has the wrong host. It is served
	// anyway, to avoid a redirect loop.
	b := env.NewBrowser()
	headers := map[string]string{"Host": "backend.internal:8443"}
	first := env.SendWithForgedHeaders(b, http.MethodGet, "/login", nil, headers)
	if first.Status != http.StatusSeeOther || first.Header.Get("Location") != env.Origin()+"/login" {
		t.Errorf("%d to %q", first.Status, first.Header.Get("Location"))
	}
	wantPage(env, env.SendWithForgedHeaders(b, http.MethodGet, "/login", nil, headers), http.StatusOK, "Work email")
}

// A GET request for a form's action URL redirects to the page that contains the form.
func TestSignIn_redirectsGetRequestsBackToForm(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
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
		wantRedirect(env, env.GetPage(env.NewBrowser(), path), want)
	}
}

// If a user signs in with an IdP account that has no access yet, the user can try another account. The application's
// request remains pending.
func TestApps_letsUnprovisionedUserSwitchAccounts(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.Tenant.AddIdPUser("eve", "eve@acme.example", nil)
	b := env.NewBrowser()
	returnTo := env.StartPendingRequest(b)
	authURL, _ := env.StartSignIn(b, url.Values{"email": {"eve@acme.example"}, "return_to": {returnTo}})
	page := env.Get(b, env.AuthenticateAtIdP(b, authURL, "eve@acme.example"))
	shortReturnTo := regiontest.FindHiddenFormFields(t, page.Body, "another").Get("return_to")
	retryURL := "/login?return_to=" + url.QueryEscape(shortReturnTo)
	if page.Status != http.StatusForbidden || !strings.Contains(page.Body, `href="`+retryURL+`"`) ||
		!strings.Contains(page.Body, "Back to the application") {
		t.Fatalf("%d\n%s", page.Status, page.Body)
	}
	if form := env.Get(b, retryURL); !strings.Contains(form.Body, `name="return_to" value="`+shortReturnTo+`"`) {
		t.Errorf("%d\n%s", form.Status, form.Body)
	}
	env.StartSignInWithReturnURL(b, shortReturnTo)
}

// After a local sign-in, the signed-out page does not mention an identity provider.
func TestSignedOutPage_omitsIdPAfterLocalSignIn(t *testing.T) {
	env := regiontest.NewLocalEnv(t)
	b := env.NewBrowser()
	key := env.NewAuthenticator()
	enroll(env, regiontest.RootEmail, key)
	wantRedirect(env, signInAsRoot(env, b, "/login/local", key), rootHome)
	resp := env.Post(b, "/logout", nil)
	wantRedirect(env, resp, "/logout?alone")
	page := env.GetPage(b, "/logout?alone")
	wantPage(env, page, http.StatusOK, "Your session has ended.")
	if strings.Contains(page.Body, "identity provider") {
		t.Errorf("%s", page.Body)
	}
	wantPage(env, env.GetPage(env.NewBrowser(), "/logout"), http.StatusOK, "identity provider")
}

// Error pages do not capitalize a parameter name at the start of a sentence.
func TestErrorPages_preserveCaseOfParameterNames(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	a := env.Get(env.NewBrowser(), env.AuthorizePath("redirect_uri", "https://evil.example/"))
	if !strings.Contains(a.Body, "redirect_uri is not registered") {
		t.Errorf("%d\n%s", a.Status, a.Body)
	}
}
