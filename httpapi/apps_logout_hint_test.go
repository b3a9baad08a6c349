package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

// openAnonymousLogoutPage sends a logout request, checks that the confirmation page does not identify the user, and
// returns the page's hidden form fields.
func (s *appEnv) openAnonymousLogoutPage(b *oidctest.Browser, hint string) url.Values {
	s.testEnv.t.Helper()
	a := s.get(b, appLogoutPath(hint))
	if a.status != http.StatusOK || !strings.Contains(a.body, "Other sessions stay open") ||
		strings.Contains(a.body, "this device") ||
		strings.Contains(a.body, "acme.example") || strings.Contains(a.body, hint) {
		s.testEnv.t.Fatalf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	return hiddenFields(a.body)
}

func (s *appEnv) wantPostLogoutRedirect(a reply) {
	s.testEnv.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
		s.testEnv.t.Errorf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
}

func TestApps_logoutWithoutCookieEndsHintedSession(t *testing.T) {
	s := newAppEnv(t, false)
	phone := s.newSignedInBrowser(appUserEmail)
	laptop := s.newSignedInBrowser(appUserEmail)
	cookieless := s.browser()
	_, hint := s.redeemCode(s.obtainCode(phone))
	s.ledger.Advance(10 * time.Minute) // The ID token hint has expired, but the session has not.
	access, _ := s.redeemCode(s.obtainCode(phone))
	form := s.openAnonymousLogoutPage(cookieless, hint)
	for name, header := range map[string][]string{
		"another site": {"Sec-Fetch-Site", "cross-site"}, "a sibling": {"Sec-Fetch-Site", "same-site"},
		"an old browser": {"Sec-Fetch-Site", "", "Origin", "https://shop.example"},
	} {
		if a := s.do(cookieless, http.MethodPost, apps.PathLogout, form, header...); a.status != http.StatusForbidden {
			t.Errorf("POST from %s: status %d", name, a.status)
		}
	}
	if a := s.do(cookieless, http.MethodPost, apps.PathLogout,
		withFormValues(form, "session", "made-up")); a.status != http.StatusBadRequest {
		t.Errorf("tampered form: status %d", a.status)
	}
	s.get(cookieless, apps.PathLogout+"?"+form.Encode())
	s.wantSignedIn(phone, true)

	s.wantPostLogoutRedirect(s.do(cookieless, http.MethodPost, apps.PathLogout, form))
	s.wantSignedIn(phone, false)
	s.wantSignedIn(laptop, true)
	if a := s.doFromBackend(http.MethodGet, apps.PathUserinfo, nil, "Authorization",
		"Bearer "+access); a.status != http.StatusUnauthorized {
		t.Errorf("userinfo after the logout: %d", a.status)
	}
	s.wantPostLogoutRedirect(s.get(cookieless, appLogoutPath(hint))) // The session has ended, so no confirmation is needed.
}

func TestApps_logoutKeepsAnotherUsersSession(t *testing.T) {
	s, phone, hint := newAppLogoutEnv(t)
	s.addProvisionedUser("sam", "sam@acme.example")
	sam := s.newSignedInBrowser("sam@acme.example")
	form := s.openAnonymousLogoutPage(sam, hint)
	for range 2 { // a double click
		s.wantPostLogoutRedirect(s.do(sam, http.MethodPost, apps.PathLogout, form))
		s.wantSignedIn(phone, false)
		s.wantSignedIn(sam, true)
	}
}

func TestApps_logoutDoesNotClaimThatTheBrowserIsSignedOut(t *testing.T) {
	s, phone, hint := newAppLogoutEnv(t)
	s.addProvisionedUser("sam", "sam@acme.example")
	sam := s.newSignedInBrowser("sam@acme.example")
	form := s.openAnonymousLogoutPage(sam, hint)
	form.Del("post_logout_redirect_uri")
	a := s.do(sam, http.MethodPost, apps.PathLogout, form)
	if a.status != http.StatusOK || strings.Contains(a.body, "You are signed out") ||
		!strings.Contains(a.body, "remains signed in") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
	s.wantSignedIn(phone, false)
	s.wantSignedIn(sam, true)
}

func TestApps_logoutEndsHintedAndCurrentSessionOfSameUser(t *testing.T) {
	s, phone, hint := newAppLogoutEnv(t)
	b := s.newSignedInBrowser(appUserEmail)
	laptop := s.newSignedInBrowser(appUserEmail)
	s.wantIdPLogoutRedirect(b, s.do(b, http.MethodPost, apps.PathLogout, hiddenFields(s.get(b, appLogoutPath(hint)).body)))
	s.wantSignedIn(phone, false)
	s.wantSignedIn(laptop, true)
}
