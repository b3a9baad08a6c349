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

// openAnonymousLogoutPage sends a logout request and checks that the confirmation page does not identify the user. It
// returns the page's hidden form fields.
func (env *appEnv) openAnonymousLogoutPage(b *oidctest.Browser, hint string) url.Values {
	env.testEnv.t.Helper()
	a := env.get(b, appLogoutPath(hint))
	if a.status != http.StatusOK || !strings.Contains(a.body, "Other sessions stay open") ||
		strings.Contains(a.body, "this device") ||
		strings.Contains(a.body, "acme.example") || strings.Contains(a.body, hint) {
		env.testEnv.t.Fatalf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
	return extractHiddenFields(a.body)
}

func (env *appEnv) wantPostLogoutRedirect(a reply) {
	env.testEnv.t.Helper()
	if a.status != http.StatusSeeOther || a.header.Get("Location") != shopLogoutURI+"&state=a%26b" {
		env.testEnv.t.Errorf("%d to %q\n%s", a.status, a.header.Get("Location"), a.body)
	}
}

func TestAppLogout_usesHintWhenCookieIsMissing(t *testing.T) {
	env := newAppEnv(t, false)
	phone := env.newSignedInBrowser(appUserEmail)
	laptop := env.newSignedInBrowser(appUserEmail)
	cookieless := env.newBrowser()
	_, hint := env.redeemCode(env.obtainCode(phone))
	env.ledger.Advance(10 * time.Minute) // The ID token hint has expired, but the session has not.
	access, _ := env.redeemCode(env.obtainCode(phone))
	form := env.openAnonymousLogoutPage(cookieless, hint)
	for name, header := range map[string][]string{
		"another site": {"Sec-Fetch-Site", "cross-site"}, "a sibling": {"Sec-Fetch-Site", "same-site"},
		"an old browser": {"Sec-Fetch-Site", "", "Origin", "https://shop.example"},
	} {
		if a := env.do(cookieless, http.MethodPost, apps.PathLogout, form, header...); a.status != http.StatusForbidden {
			t.Errorf("POST from %s: status %d", name, a.status)
		}
	}
	if a := env.do(cookieless, http.MethodPost, apps.PathLogout,
		withFormValues(form, "session", "made-up")); a.status != http.StatusBadRequest {
		t.Errorf("tampered form: status %d", a.status)
	}
	env.get(cookieless, apps.PathLogout+"?"+form.Encode())
	env.wantSignedIn(phone, true)

	env.wantPostLogoutRedirect(env.do(cookieless, http.MethodPost, apps.PathLogout, form))
	env.wantSignedIn(phone, false)
	env.wantSignedIn(laptop, true)
	if a := env.sendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization",
		"Bearer "+access); a.status != http.StatusUnauthorized {
		t.Errorf("userinfo after the logout: %d", a.status)
	}
	env.wantPostLogoutRedirect(env.get(cookieless, appLogoutPath(hint))) // The session has ended, so no confirmation is needed.
}

func TestAppLogout_keepsOtherUserSignedIn(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	env.addProvisionedUser("sam", "sam@acme.example")
	sam := env.newSignedInBrowser("sam@acme.example")
	form := env.openAnonymousLogoutPage(sam, hint)
	for range 2 { // simulate a double click
		env.wantPostLogoutRedirect(env.do(sam, http.MethodPost, apps.PathLogout, form))
		env.wantSignedIn(phone, false)
		env.wantSignedIn(sam, true)
	}
}

func TestAppLogout_reportsSignOutAccurately(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	env.addProvisionedUser("sam", "sam@acme.example")
	sam := env.newSignedInBrowser("sam@acme.example")
	form := env.openAnonymousLogoutPage(sam, hint)
	form.Del("post_logout_redirect_uri")
	a := env.do(sam, http.MethodPost, apps.PathLogout, form)
	if a.status != http.StatusOK || strings.Contains(a.body, "You are signed out") ||
		!strings.Contains(a.body, "remains signed in") {
		t.Errorf("%d\n%s", a.status, a.body)
	}
	env.wantSignedIn(phone, false)
	env.wantSignedIn(sam, true)
}

func TestAppLogout_endsCookieAndHintSessions(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	b := env.newSignedInBrowser(appUserEmail)
	laptop := env.newSignedInBrowser(appUserEmail)
	env.wantProviderLogoutRedirect(b,
		env.do(b, http.MethodPost, apps.PathLogout, extractHiddenFields(env.get(b, appLogoutPath(hint)).body)))
	env.wantSignedIn(phone, false)
	env.wantSignedIn(laptop, true)
}
