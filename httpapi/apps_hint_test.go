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

// askedAnonymously opens a logout request, checks that the question names nobody, and returns its form.
func (s *shop) askedAnonymously(b *oidctest.Browser, hint string) url.Values {
	s.world.t.Helper()
	a := s.get(b, farewell(hint))
	if a.status != http.StatusOK || !strings.Contains(a.body, "Other sessions stay open") || strings.Contains(a.body, "this device") ||
		strings.Contains(a.body, "acme.example") || strings.Contains(a.body, hint) {
		s.world.t.Fatalf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	return hidden(a.body)
}

func (s *shop) returnsToApplication(a reply) {
	s.world.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopBye+"&state=a%26b" {
		s.world.t.Errorf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
}

func TestApps_logoutWithoutCookieEndsTheHintsSession(t *testing.T) {
	s := newShop(t, false)
	phone, laptop, bare := s.enter(buyer), s.enter(buyer), s.browser()
	_, hint := s.buy(s.code(phone))
	s.ledger.Advance(10 * time.Minute) // The hint has expired, the session has not.
	access, _ := s.buy(s.code(phone))
	form := s.askedAnonymously(bare, hint)
	for name, header := range map[string][]string{
		"another site": {"Sec-Fetch-Site", "cross-site"}, "a sibling": {"Sec-Fetch-Site", "same-site"}, "an old browser": {"Sec-Fetch-Site", "", "Origin", "https://shop.example"},
	} {
		if a := s.do(bare, http.MethodPost, apps.PathLogout, form, header...); a.status != http.StatusForbidden {
			t.Errorf("a post of %s: %d", name, a.status)
		}
	}
	if a := s.do(bare, http.MethodPost, apps.PathLogout, with(form, "session", "made-up")); a.status != http.StatusBadRequest {
		t.Errorf("a damaged form: %d", a.status)
	}
	s.get(bare, apps.PathLogout+"?"+form.Encode())
	s.holds(phone, true)

	s.returnsToApplication(s.do(bare, http.MethodPost, apps.PathLogout, form))
	s.holds(phone, false)
	s.holds(laptop, true)
	if a := s.backend(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+access); a.status != http.StatusUnauthorized {
		t.Errorf("userinfo after the logout: %d", a.status)
	}
	s.returnsToApplication(s.get(bare, farewell(hint))) // There is nothing left to ask about.
}

func TestApps_logoutKeepsAnotherPersonsSession(t *testing.T) {
	s, phone, hint := leaving(t)
	s.both("sam", "sam@acme.example")
	sam := s.enter("sam@acme.example")
	form := s.askedAnonymously(sam, hint)
	for range 2 { // a double click
		s.returnsToApplication(s.do(sam, http.MethodPost, apps.PathLogout, form))
		s.holds(phone, false)
		s.holds(sam, true)
	}
}

func TestApps_logoutDoesNotClaimThatTheBrowserIsSignedOut(t *testing.T) {
	s, phone, hint := leaving(t)
	s.both("sam", "sam@acme.example")
	sam := s.enter("sam@acme.example")
	form := s.askedAnonymously(sam, hint)
	form.Del("post_logout_redirect_uri")
	a := s.do(sam, http.MethodPost, apps.PathLogout, form)
	if a.status != http.StatusOK || strings.Contains(a.body, "You are signed out") || !strings.Contains(a.body, "stays signed in") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
	s.holds(phone, false)
	s.holds(sam, true)
}

func TestApps_logoutEndsBothSessionsOfOnePerson(t *testing.T) {
	s, phone, hint := leaving(t)
	b, laptop := s.enter(buyer), s.enter(buyer)
	s.departs(b, s.do(b, http.MethodPost, apps.PathLogout, hidden(s.get(b, farewell(hint)).body)))
	s.holds(phone, false)
	s.holds(laptop, true)
}
