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

// newAppLogoutEnv is a shop whose provider takes people back, a browser in it, and its ID token.
func newAppLogoutEnv(t *testing.T) (s *appEnv, b *oidctest.Browser, hint string) {
	t.Helper()
	s = newAppEnv(t, false)
	s.registerLogoutURIs()
	b = s.newSignedInBrowser(appUserEmail)
	_, hint = s.redeemCode(s.obtainCode(b))
	return s, b, hint
}

// appLogoutPath is the path of a logout request with a place to go to, but for the pairs.
func appLogoutPath(hint string, pairs ...string) string {
	return apps.PathLogout + "?" + withOverrides(url.Values{
		"id_token_hint": {hint}, "post_logout_redirect_uri": {shopLogoutURI}, "state": {"a&b"},
	}, pairs...).Encode()
}

// wantIdPLogoutRedirect checks that an answer leads to the provider's logout, with the session over here on both nodes.
func (s *appEnv) wantIdPLogoutRedirect(b *oidctest.Browser, a reply) *url.URL {
	s.testEnv.t.Helper()
	location := mustURL(s.testEnv.t, a.header.Get("Location"))
	query := location.Query()
	if a.status != http.StatusSeeOther || !strings.HasPrefix(location.String(), s.provider.Issuer()+"/logout?") ||
		query.Get("post_logout_redirect_uri") != s.server.URL+directory.PathSignedOut || query.Get("client_id") != "client-acme" ||
		strings.Count(query.Get("id_token_hint"), ".") != 2 || len(query.Get("state")) < 43 {
		s.testEnv.t.Fatalf("%d to %s\n%s", a.status, location, a.body)
	}
	s.wantSignedIn(b, false)
	return location
}

// completeIdPLogout walks the provider's logout, and returns what the browser is answered when it is back.
func (s *appEnv) completeIdPLogout(b *oidctest.Browser, logoutURL *url.URL) reply {
	s.testEnv.t.Helper()
	b.StopAt = func(u *url.URL) bool { return u.Path == directory.PathSignedOut }
	resp, _, err := b.SignIn(s.testEnv.t.Context(), logoutURL.String(), "", "")
	b.StopAt = nil
	if err != nil {
		s.testEnv.t.Fatal(err)
	}
	s.activeNode.Store(1)
	defer s.activeNode.Store(0)
	return s.get(b, resp.Header.Get("Location"))
}

// TestApps_logoutContinuesAtIdP: a logout that an application begins goes on to the provider, and comes back, at any node, to the
// application with its state.
func TestApps_logoutContinuesAtIdP(t *testing.T) {
	s, b, hint := newAppLogoutEnv(t)
	a := s.completeIdPLogout(b, s.wantIdPLogoutRedirect(b, s.get(b, appLogoutPath(hint))))
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
		t.Errorf("back: %d to %q", a.status, a.header.Get("Location"))
	}
	for _, name := range []string{"domicile_goodbye", "domicile_logout", "domicile_hint", "domicile_session"} {
		if left := s.cookies(b, name); len(left) != 0 {
			t.Errorf("cookies are left: %v", left)
		}
	}
	// The provider's own session is over: it asks for the password.
	idpURL, _ := s.startSignIn(b, url.Values{"email": {appUserEmail}})
	if page, _, err := b.SignIn(t.Context(), idpURL, appUserEmail, "wrong"); err != nil || page.StatusCode != http.StatusUnauthorized {
		t.Errorf("the provider answers %v, %v", page, err)
	}
}

// TestApps_confirmedLogoutContinuesAtIdP: so does one that the person confirms; and without an address of the application it ends here.
func TestApps_confirmedLogoutContinuesAtIdP(t *testing.T) {
	s, b, _ := newAppLogoutEnv(t)
	form := url.Values{"confirm": {"yes"}, "client_id": {"shop"}, "post_logout_redirect_uri": {shopLogoutURI}}
	a := s.completeIdPLogout(b, s.wantIdPLogoutRedirect(b, s.do(b, http.MethodPost, apps.PathLogout, form)))
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI {
		t.Errorf("back: %d to %q", a.status, a.header.Get("Location"))
	}
	s, b, hint := newAppLogoutEnv(t)
	a = s.completeIdPLogout(b, s.wantIdPLogoutRedirect(b, s.get(b, appLogoutPath(hint, "post_logout_redirect_uri", ""))))
	if a.status != http.StatusOK || !strings.Contains(a.body, "You are signed out") {
		t.Errorf("back: %d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
}

// TestApps_logoutValidatesReturnFromIdP: a provider that leaves our state out is no obstacle; the state of another logout, a cookie that is not
// ours, and one that is left from before lead nowhere.
func TestApps_logoutValidatesReturnFromIdP(t *testing.T) {
	t.Run("no state", func(t *testing.T) {
		s, b, hint := newAppLogoutEnv(t)
		s.wantIdPLogoutRedirect(b, s.get(b, appLogoutPath(hint)))
		if a := s.get(b, directory.PathSignedOut); a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
		if a := s.get(b, directory.PathSignedOut); a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("again: %d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("other state", func(t *testing.T) {
		s, b, hint := newAppLogoutEnv(t)
		s.wantIdPLogoutRedirect(b, s.get(b, appLogoutPath(hint)))
		if a := s.get(b, directory.PathSignedOut+"?state=other"); a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("planted", func(t *testing.T) {
		s, b, _ := newAppLogoutEnv(t)
		b.SetCookies(s.serverURL(), []*http.Cookie{{Name: "__Host-domicile_goodbye", Value: shopLogoutURI, Path: "/", Secure: true}})
		if a := s.get(b, directory.PathSignedOut); a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
	})
	t.Run("left from before", func(t *testing.T) {
		s, b, hint := newAppLogoutEnv(t)
		s.wantIdPLogoutRedirect(b, s.get(b, appLogoutPath(hint))) // and never comes back
		idpURL, _ := s.startSignIn(b, url.Values{"email": {appUserEmail}})
		if a := s.get(b, s.authenticateAtIdP(b, idpURL, appUserEmail)); a.status != http.StatusSeeOther {
			t.Fatalf("the next sign-in: %d", a.status)
		}
		a := s.completeIdPLogout(b, s.wantIdPLogoutRedirect(b, s.do(b, http.MethodPost, "/logout", nil)))
		if a.status != http.StatusOK || a.header.Get("Location") != "" {
			t.Errorf("the person's own logout: %d to %q", a.status, a.header.Get("Location"))
		}
	})
}

// TestApps_logoutSkipsIdPIfUnavailable: where the provider has no logout, or cannot be asked, the browser goes to the application at
// once; so does one whose way there fits no cookie.
func TestApps_logoutSkipsIdPIfUnavailable(t *testing.T) {
	wantDirectRedirect := func(s *appEnv, b *oidctest.Browser, hint string) {
		t.Helper()
		a := s.get(b, appLogoutPath(hint))
		if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
			t.Errorf("%d to %q", a.status, a.header.Get("Location"))
		}
		s.wantSignedIn(b, false)
	}
	s := newAppEnv(t, false)
	s.configureIdP("", oidctest.EndSessionNotAnnounced)
	b := s.newSignedInBrowser(appUserEmail)
	_, hint := s.redeemCode(s.obtainCode(b))
	wantDirectRedirect(s, b, hint)

	s, b, hint = newAppLogoutEnv(t)
	s.provider.Close()
	s.nodes[0] = s.newNode() // it has no document yet
	wantDirectRedirect(s, b, hint)

	s, b, hint = newAppLogoutEnv(t)
	longURI := "https://shop.example/" + strings.Repeat("p", 1900)
	s.registerApp("shop", shopSecret, "", longURI)
	a := s.get(b, appLogoutPath(hint, "post_logout_redirect_uri", longURI, "state", strings.Repeat("s", 2000)))
	if !strings.HasPrefix(a.header.Get("Location"), longURI+"?state=sss") {
		t.Errorf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	s.wantSignedIn(b, false)
}
