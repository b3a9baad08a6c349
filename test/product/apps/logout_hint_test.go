package apps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// openAnonymousLogoutPage sends a logout request and checks that the confirmation page does not identify the user. It
// returns the page's hidden form fields.
func openAnonymousLogoutPage(env *regiontest.AppEnv, b *oidctest.Browser, hint string) url.Values {
	env.Env.T.Helper()
	a := env.Get(b, appLogoutPath(hint))
	if a.Status != http.StatusOK || !strings.Contains(a.Body, "Other sessions stay open") ||
		strings.Contains(a.Body, "this device") ||
		strings.Contains(a.Body, "acme.example") || strings.Contains(a.Body, hint) {
		env.Env.T.Fatalf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
	return regiontest.ExtractHiddenFields(a.Body)
}

func wantPostLogoutRedirect(env *regiontest.AppEnv, a regiontest.Reply) {
	env.Env.T.Helper()
	if a.Status != http.StatusSeeOther || a.Header.Get("Location") != regiontest.ShopLogoutURI+"&state=a%26b" {
		env.Env.T.Errorf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
	}
}

func TestAppLogout_usesHintWhenCookieIsMissing(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	phone := env.NewSignedInBrowser(regiontest.AppUserEmail)
	laptop := env.NewSignedInBrowser(regiontest.AppUserEmail)
	cookieless := env.NewBrowser()
	_, hint := env.RedeemCode(env.ObtainCode(phone))
	env.Ledger.Advance(10 * time.Minute) // The ID token hint has expired, but the session has not.
	access, _ := env.RedeemCode(env.ObtainCode(phone))
	form := openAnonymousLogoutPage(env, cookieless, hint)
	for name, header := range map[string][]string{
		"another site": {"Sec-Fetch-Site", "cross-site"}, "a sibling": {"Sec-Fetch-Site", "same-site"},
		"an old browser": {"Sec-Fetch-Site", "", "Origin", "https://shop.example"},
	} {
		if a := env.Do(cookieless, http.MethodPost, apps.PathLogout, form, header...); a.Status != http.StatusForbidden {
			t.Errorf("POST from %s: status %d", name, a.Status)
		}
	}
	if a := env.Do(cookieless, http.MethodPost, apps.PathLogout,
		regiontest.WithFormValues(form, "session", "made-up")); a.Status != http.StatusBadRequest {
		t.Errorf("tampered form: status %d", a.Status)
	}
	env.Get(cookieless, apps.PathLogout+"?"+form.Encode())
	env.WantSignedIn(phone, true)

	wantPostLogoutRedirect(env, env.Do(cookieless, http.MethodPost, apps.PathLogout, form))
	env.WantSignedIn(phone, false)
	env.WantSignedIn(laptop, true)
	if a := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization",
		"Bearer "+access); a.Status != http.StatusUnauthorized {
		t.Errorf("userinfo after the logout: %d", a.Status)
	}
	wantPostLogoutRedirect(env, env.Get(cookieless, appLogoutPath(hint))) // The session has ended, so no confirmation is needed.
}

func TestAppLogout_keepsOtherUserSignedIn(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	env.AddProvisionedUser("sam", "sam@acme.example")
	sam := env.NewSignedInBrowser("sam@acme.example")
	form := openAnonymousLogoutPage(env, sam, hint)
	for range 2 { // simulate a double click
		wantPostLogoutRedirect(env, env.Do(sam, http.MethodPost, apps.PathLogout, form))
		env.WantSignedIn(phone, false)
		env.WantSignedIn(sam, true)
	}
}

func TestAppLogout_reportsSignOutAccurately(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	env.AddProvisionedUser("sam", "sam@acme.example")
	sam := env.NewSignedInBrowser("sam@acme.example")
	form := openAnonymousLogoutPage(env, sam, hint)
	form.Del("post_logout_redirect_uri")
	a := env.Do(sam, http.MethodPost, apps.PathLogout, form)
	if a.Status != http.StatusOK || strings.Contains(a.Body, "You are signed out") ||
		!strings.Contains(a.Body, "remains signed in") {
		t.Errorf("%d\n%s", a.Status, a.Body)
	}
	env.WantSignedIn(phone, false)
	env.WantSignedIn(sam, true)
}

func TestAppLogout_endsCookieAndHintSessions(t *testing.T) {
	env, phone, hint := newAppLogoutEnv(t)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	laptop := env.NewSignedInBrowser(regiontest.AppUserEmail)
	wantProviderLogoutRedirect(env, b,
		env.Do(b, http.MethodPost, apps.PathLogout, regiontest.ExtractHiddenFields(env.Get(b, appLogoutPath(hint)).Body)))
	env.WantSignedIn(phone, false)
	env.WantSignedIn(laptop, true)
}
