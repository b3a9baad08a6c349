package apps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// newAppLogoutEnv returns an AppEnv, a signed-in browser, and an ID token for that browser's session. The identity
// provider is configured to redirect back after a logout.
func newAppLogoutEnv(t *testing.T) (env *regiontest.AppEnv, b *oidctest.Browser, hint string) {
	t.Helper()
	env = regiontest.NewAppEnv(t, false)
	env.RegisterLogoutURIs()
	b = env.NewSignedInBrowser(regiontest.AppUserEmail)
	_, hint = env.RedeemCode(env.ObtainCode(b))
	return env, b, hint
}

// appLogoutPath returns the path of a logout request that has a post-logout redirect URI. The name-value pairs override
// its parameters.
func appLogoutPath(hint string, pairs ...string) string {
	return apps.PathLogout + "?" + regiontest.WithOverrides(url.Values{
		"id_token_hint": {hint}, "post_logout_redirect_uri": {regiontest.ShopLogoutURI}, "state": {"a&b"},
	}, pairs...).Encode()
}

// wantProviderLogoutRedirect checks that the response redirects to the identity provider's logout endpoint, and that the
// browser's session has ended on both nodes. It returns the redirect URL.
func wantProviderLogoutRedirect(env *regiontest.AppEnv, b *oidctest.Browser, a regiontest.Reply) *url.URL {
	env.Env.T.Helper()
	location := regiontest.MustParseURL(env.Env.T, a.Header.Get("Location"))
	query := location.Query()
	if a.Status != http.StatusSeeOther || !strings.HasPrefix(location.String(), env.Provider.Issuer()+"/logout?") ||
		query.Get("post_logout_redirect_uri") != env.Server.URL+directory.PathSignedOut ||
		query.Get("client_id") != "client-acme" ||
		strings.Count(query.Get("id_token_hint"), ".") != 2 || len(query.Get("state")) < 43 {
		env.Env.T.Fatalf("%d to %s\n%s", a.Status, location, a.Body)
	}
	env.WantSignedIn(b, false)
	return location
}

// completeProviderLogout signs out at the identity provider, follows its redirect back to the second node, and returns that
// node's response.
func completeProviderLogout(env *regiontest.AppEnv, b *oidctest.Browser, logoutURL *url.URL) regiontest.Reply {
	env.Env.T.Helper()
	b.StopAt = func(u *url.URL) bool { return u.Path == directory.PathSignedOut }
	resp, _, err := b.SignIn(env.Env.T.Context(), logoutURL.String(), "", "")
	b.StopAt = nil
	if err != nil {
		env.Env.T.Fatal(err)
	}
	env.ActiveNode.Store(1)
	defer env.ActiveNode.Store(0)
	return env.Get(b, resp.Header.Get("Location"))
}

// A logout started by an application continues at the identity provider. Whichever node the browser then returns to
// must redirect to the application with the original state parameter.
func TestAppLogout_continuesAtIdP(t *testing.T) {
	env, b, hint := newAppLogoutEnv(t)
	a := completeProviderLogout(env, b, wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(hint))))
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != regiontest.ShopLogoutURI+"&state=a%26b" {
		t.Errorf("after the IdP logout: %d to %q", a.Status, a.Header.Get("Location"))
	}
	for _, name := range []string{"domicile_goodbye", "domicile_logout", "domicile_hint", "domicile_session"} {
		if left := env.CookiesMatching(b, name); len(left) != 0 {
			t.Errorf("cookies were not deleted: %v", left)
		}
	}
	// The IdP session has ended too, so the identity provider asks for the password.
	idpURL, _ := env.StartSignIn(b, url.Values{"email": {regiontest.AppUserEmail}})
	if page, _, err := b.SignIn(t.Context(), idpURL, regiontest.AppUserEmail, "wrong"); err != nil ||
		page.StatusCode != http.StatusUnauthorized {
		t.Errorf("the identity provider returned %v, %v", page, err)
	}
}

// After the user confirms a logout, the browser is redirected to the identity provider. If there is no post-logout
// redirect URI, the browser ends up on our signed-out page.
func TestAppLogout_continuesAtIdPAfterConfirmation(t *testing.T) {
	env, b, _ := newAppLogoutEnv(t)
	form := url.Values{"confirm": {"yes"}, "client_id": {"shop"}, "post_logout_redirect_uri": {regiontest.ShopLogoutURI}}
	a := completeProviderLogout(env, b, wantProviderLogoutRedirect(env, b, env.Do(b, http.MethodPost, apps.PathLogout, form)))
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != regiontest.ShopLogoutURI {
		t.Errorf("after the IdP logout: %d to %q", a.Status, a.Header.Get("Location"))
	}
	env, b, hint := newAppLogoutEnv(t)
	a = completeProviderLogout(env, b,
		wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(hint, "post_logout_redirect_uri", ""))))
	if a.Status != http.StatusOK || !strings.Contains(a.Body, "You are signed out") {
		t.Errorf("after the IdP logout: %d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
}

// The browser is redirected to the application even if the identity provider omits our state parameter. It is not
// redirected if the state belongs to another logout, or if the cookie is forged or left over from an earlier logout.
func TestAppLogout_validatesCallbackFromIdP(t *testing.T) {
	t.Run("no state", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(hint)))
		if a := env.Get(b, directory.PathSignedOut); a.Header.Get("Location") != regiontest.ShopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.Status, a.Header.Get("Location"))
		}
		if a := env.Get(b, directory.PathSignedOut); a.Status != http.StatusOK || a.Header.Get("Location") != "" {
			t.Errorf("again: %d to %q", a.Status, a.Header.Get("Location"))
		}
	})
	t.Run("other state", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(hint)))
		if a := env.Get(b, directory.PathSignedOut+"?state=other"); a.Status != http.StatusOK ||
			a.Header.Get("Location") != "" {
			t.Errorf("%d to %q", a.Status, a.Header.Get("Location"))
		}
	})
	t.Run("forged cookie", func(t *testing.T) {
		env, b, _ := newAppLogoutEnv(t)
		b.SetCookies(env.ServerURL(), []*http.Cookie{
			{Name: "__Host-domicile_goodbye", Value: regiontest.ShopLogoutURI, Path: "/", Secure: true},
		})
		if a := env.Get(b, directory.PathSignedOut); a.Status != http.StatusOK || a.Header.Get("Location") != "" {
			t.Errorf("%d to %q", a.Status, a.Header.Get("Location"))
		}
	})
	t.Run("stale cookie", func(t *testing.T) {
		env, b, hint := newAppLogoutEnv(t)
		wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(hint))) // the browser never returns from this logout
		idpURL, _ := env.StartSignIn(b, url.Values{"email": {regiontest.AppUserEmail}})
		if a := env.Get(b, env.AuthenticateAtIdP(b, idpURL, regiontest.AppUserEmail)); a.Status != http.StatusSeeOther {
			t.Fatalf("the next sign-in: %d", a.Status)
		}
		a := completeProviderLogout(env, b, wantProviderLogoutRedirect(env, b, env.Do(b, http.MethodPost, "/logout", nil)))
		if a.Status != http.StatusOK || a.Header.Get("Location") != "" {
			t.Errorf("logout started by the user: %d to %q", a.Status, a.Header.Get("Location"))
		}
	})
}

// The logout skips the identity provider and redirects straight to the application in three cases: the identity
// provider has no logout endpoint, it is unreachable, or the return URL is too long for a cookie.
func TestAppLogout_skipsUnavailableIdP(t *testing.T) {
	wantDirectRedirect := func(env *regiontest.AppEnv, b *oidctest.Browser, hint string) {
		t.Helper()
		a := env.Get(b, appLogoutPath(hint))
		if a.Status != http.StatusSeeOther || a.Header.Get("Location") != regiontest.ShopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.Status, a.Header.Get("Location"))
		}
		env.WantSignedIn(b, false)
	}
	env := regiontest.NewAppEnv(t, false)
	env.ConfigureIdP("", oidctest.EndSessionNotAnnounced)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	_, hint := env.RedeemCode(env.ObtainCode(b))
	wantDirectRedirect(env, b, hint)

	env, b, hint = newAppLogoutEnv(t)
	env.Provider.Close()
	env.Nodes[0] = env.NewNode() // a new node has not fetched the discovery document yet
	wantDirectRedirect(env, b, hint)

	env, b, hint = newAppLogoutEnv(t)
	longURI := "https://shop.example/" + strings.Repeat("p", 1900)
	env.RegisterApp("shop", regiontest.ShopSecret, "", longURI)
	a := env.Get(b, appLogoutPath(hint, "post_logout_redirect_uri", longURI, "state", strings.Repeat("s", 2000)))
	if !strings.HasPrefix(a.Header.Get("Location"), longURI+"?state=sss") {
		t.Errorf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
	env.WantSignedIn(b, false)
}
