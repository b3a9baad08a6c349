package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

// newAppLogoutEnv returns an appEnv, a signed-in browser, and an ID token for that browser's session. The identity
// provider is configured to redirect back after a logout.
func newAppLogoutEnv(t *testing.T) (env *appEnv, b *oidctest.Browser, hint string) {
	t.Helper()
	env = newAppEnv(t, false)
	env.registerLogoutURIs()
	b = env.newSignedInBrowser(appUserEmail)
	_, hint = env.redeemCode(env.obtainCode(b))
	return env, b, hint
}

// appLogoutPath returns the path of a logout request that has a post-logout redirect URI. The name-value pairs override
// its parameters.
func appLogoutPath(hint string, pairs ...string) string {
	return apps.PathLogout + "?" + withOverrides(url.Values{
		"id_token_hint": {hint}, "post_logout_redirect_uri": {shopLogoutURI}, "state": {"a&b"},
	}, pairs...).Encode()
}

// wantProviderLogoutRedirect checks that the response redirects to the identity provider's logout endpoint, and that the
// browser's session has ended on both nodes. It returns the redirect URL.
func (env *appEnv) wantProviderLogoutRedirect(b *oidctest.Browser, a reply) *url.URL {
	env.testEnv.t.Helper()
	location := mustParseURL(env.testEnv.t, a.header.Get("Location"))
	query := location.Query()
	if a.status != http.StatusSeeOther || !strings.HasPrefix(location.String(), env.provider.Issuer()+"/logout?") ||
		query.Get("post_logout_redirect_uri") != env.server.URL+directory.PathSignedOut ||
		query.Get("client_id") != "client-acme" ||
		strings.Count(query.Get("id_token_hint"), ".") != 2 || len(query.Get("state")) < 43 {
		env.testEnv.t.Fatalf("%d to %s\n%s", a.status, location, a.body)
	}
	env.wantSignedIn(b, false)
	return location
}

// completeProviderLogout signs out at the identity provider, follows its redirect back to the second node, and returns that
// node's response.
func (env *appEnv) completeProviderLogout(b *oidctest.Browser, logoutURL *url.URL) reply {
	env.testEnv.t.Helper()
	b.StopAt = func(u *url.URL) bool { return u.Path == directory.PathSignedOut }
	resp, _, err := b.SignIn(env.testEnv.t.Context(), logoutURL.String(), "", "")
	b.StopAt = nil
	if err != nil {
		env.testEnv.t.Fatal(err)
	}
	env.activeNode.Store(1)
	defer env.activeNode.Store(0)
	return env.get(b, resp.Header.Get("Location"))
}

// A logout started by an application continues at the identity provider. Whichever node the browser then returns to
// must redirect to the application with the original state parameter.
func TestAppLogout_continuesAtIdP(t *testing.T) {
	env, b, hint := newAppLogoutEnv(t)
	a := env.completeProviderLogout(b, env.wantProviderLogoutRedirect(b, env.get(b, appLogoutPath(hint))))
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
		t.Errorf("after the IdP logout: %d to %q", a.status, a.header.Get("Location"))
	}
	for _, name := range []string{"domicile_goodbye", "domicile_logout", "domicile_hint", "domicile_session"} {
		if left := env.cookiesMatching(b, name); len(left) != 0 {
			t.Errorf("cookies were not deleted: %v", left)
		}
	}
	// The IdP session has ended too, so the identity provider asks for the password.
	idpURL, _ := env.startSignIn(b, url.Values{"email": {appUserEmail}})
	if page, _, err := b.SignIn(t.Context(), idpURL, appUserEmail, "wrong"); err != nil ||
		page.StatusCode != http.StatusUnauthorized {
		t.Errorf("the identity provider returned %v, %v", page, err)
	}
}

// After the user confirms a logout, the browser is redirected to the identity provider. If there is no post-logout
// redirect URI, the browser ends up on our signed-out page.
func TestAppLogout_continuesAtIdPAfterConfirmation(t *testing.T) {
	env, b, _ := newAppLogoutEnv(t)
	form := url.Values{"confirm": {"yes"}, "client_id": {"shop"}, "post_logout_redirect_uri": {shopLogoutURI}}
	a := env.completeProviderLogout(b, env.wantProviderLogoutRedirect(b, env.do(b, http.MethodPost, apps.PathLogout, form)))
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI {
		t.Errorf("after the IdP logout: %d to %q", a.status, a.header.Get("Location"))
	}
	env, b, hint := newAppLogoutEnv(t)
	a = env.completeProviderLogout(b,
		env.wantProviderLogoutRedirect(b, env.get(b, appLogoutPath(hint, "post_logout_redirect_uri", ""))))
	if a.status != http.StatusOK || !strings.Contains(a.body, "You are signed out") {
		t.Errorf("after the IdP logout: %d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
}

// The browser is redirected to the application even if the identity provider omits our state parameter. It is not
// redirected if the state belongs to another logout, or if the cookie is forged or left over from an earlier logout.
func TestAppLogout_validatesCallbackFromIdP(t *testing.T) {
	t.Run("no state", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		env.wantProviderLogoutRedirect(b, env.get(b, appLogoutPath(hint)))
		if a := env.get(b, directory.PathSignedOut); a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
		if a := env.get(b, directory.PathSignedOut); a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("again: %d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("other state", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		env.wantProviderLogoutRedirect(b, env.get(b, appLogoutPath(hint)))
		if a := env.get(b, directory.PathSignedOut+"?state=other"); a.status != http.StatusOK ||
			a.header.Get("Location") != "" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("forged cookie", func(t *testing.T) {
		env, b, _ := newAppLogoutEnv(t)
		b.SetCookies(env.serverURL(), []*http.Cookie{
			{Name: "__Host-domicile_goodbye", Value: shopLogoutURI, Path: "/", Secure: true},
		})
		if a := env.get(b, directory.PathSignedOut); a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("stale cookie", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		env.wantProviderLogoutRedirect(b, env.get(b, appLogoutPath(hint))) // the browser never returns from this logout
		idpURL, _ := env.startSignIn(b, url.Values{"email": {appUserEmail}})
		if a := env.get(b, env.authenticateAtIdP(b, idpURL, appUserEmail)); a.status != http.StatusSeeOther {
			t.Fatalf("the next sign-in: %d", a.status)
		}
		a := env.completeProviderLogout(b, env.wantProviderLogoutRedirect(b, env.do(b, http.MethodPost, "/logout", nil)))
		if a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("logout started by the user: %d to %q", a.status, a.header.Get("Location"))
		}
	})
}

// The logout skips the identity provider and redirects straight to the application in three cases: the identity
// provider has no logout endpoint, it is unreachable, or the return URL is too long for a cookie.
func TestAppLogout_skipsUnavailableIdP(t *testing.T) {
	wantDirectRedirect := func(env *appEnv, b *oidctest.Browser, hint string) {
		t.Helper()
		a := env.get(b, appLogoutPath(hint))
		if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
		env.wantSignedIn(b, false)
	}
	env := newAppEnv(t, false)
	env.configureIdP("", oidctest.EndSessionNotAnnounced)
	b := env.newSignedInBrowser(appUserEmail)
	_, hint := env.redeemCode(env.obtainCode(b))
	wantDirectRedirect(env, b, hint)

	env, b, hint = newAppLogoutEnv(t)
	env.provider.Close()
	env.nodes[0] = env.newNode() // a new node has not fetched the discovery document yet
	wantDirectRedirect(env, b, hint)

	env, b, hint = newAppLogoutEnv(t)
	longURI := "https://shop.example/" + strings.Repeat("p", 1900)
	env.registerApp("shop", shopSecret, "", longURI)
	a := env.get(b, appLogoutPath(hint, "post_logout_redirect_uri", longURI, "state", strings.Repeat("s", 2000)))
	if !strings.HasPrefix(a.header.Get("Location"), longURI+"?state=sss") {
		t.Errorf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	env.wantSignedIn(b, false)
}
