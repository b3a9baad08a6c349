package apps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const (
	colleagueEmail  = "alan@acme.example"
	globexUserEmail = "gina@globex.example"

	shopLogin   = "https://shop.example/login"
	shopLoginEU = shopLogin + "?iss=https%3A%2F%2Feu.example.com%2Foidc"
)

// requestAuthorization sends an authorization request from the browser and follows redirects within our own site.
func requestAuthorization(env *regiontest.AppEnv, b *oidctest.Browser, pairs ...string) regiontest.Reply {
	env.Env.T.Helper()
	return env.FollowLocalRedirects(b, env.Get(b, env.AuthorizePath(pairs...)))
}

// wantIdPRedirect checks that the response redirects to the tenant's identity provider, and returns the query
// parameters of the redirect.
func wantIdPRedirect(tn *regiontest.Tenant, a regiontest.Reply) url.Values {
	tn.Env.T.Helper()
	location := a.Header.Get("Location")
	if !strings.HasPrefix(location, tn.Provider.Issuer()+"/") {
		tn.Env.T.Fatalf("want a redirect to the identity provider of %s, got %d to %q\n%s", tn.Slug, a.Status,
			location, a.Body)
	}
	return regiontest.MustParseURL(tn.Env.T, location).Query()
}

// signInAndFollowRedirects follows the redirect to the identity provider and signs in there as the given user. It then follows
// redirects within our own site.
func signInAndFollowRedirects(env *regiontest.AppEnv, b *oidctest.Browser, a regiontest.Reply, email string) regiontest.Reply {
	env.Env.T.Helper()
	return env.FollowLocalRedirects(b, env.Get(b, env.AuthenticateAtIdP(b, a.Header.Get("Location"), email)))
}

// wantCodeForUser checks that the response gives the application an authorization code, and that the code belongs to the
// user with the given email address.
func wantCodeForUser(env *regiontest.AppEnv, a regiontest.Reply, email string) {
	env.Env.T.Helper()
	access, _ := env.RedeemCode(env.AppCallbackParams(a).Get("code"))
	if info := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization",
		"Bearer "+access); !strings.Contains(info.Body, `"email":"`+email+`"`) {
		env.Env.T.Errorf("userinfo = %s, want user %s", info.Body, email)
	}
}

// wantPageContaining checks that the response is a page that contains all of the given strings.
func wantPageContaining(env *regiontest.AppEnv, page regiontest.Reply, texts ...string) {
	env.Env.T.Helper()
	for _, text := range texts {
		if page.Status != http.StatusOK || !strings.Contains(page.Body, text) {
			env.Env.T.Fatalf("page does not contain %q: %d to %q\n%s", text, page.Status, page.Header.Get("Location"),
				page.Body)
		}
	}
}

func addGlobexTenant(env *regiontest.AppEnv) *regiontest.Tenant {
	globex := env.Env.AddTenant("globex", "globex.example")
	globex.AddProvisionedUser("gina", globexUserEmail)
	return globex
}

// If the application passes an email address or an organization, the browser goes directly to the identity provider
// without seeing any of our pages.
func TestDirectSignIn_skipsSignInPage(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	addGlobexTenant(env)
	for _, test := range []struct{ organization, hint, passed string }{
		{"", regiontest.AppUserEmail, regiontest.AppUserEmail},
		{"", " Rosa <rosa@ACME.example> ", regiontest.AppUserEmail},
		{string(env.Tenant.ID), "", ""},
		{"acme", "", ""},
		{" Acme ", "", ""},
		{"ACME.example", "", ""},
		{"acme", regiontest.AppUserEmail, regiontest.AppUserEmail},
	} {
		b := env.NewBrowser()
		a := requestAuthorization(env, b, "organization", test.organization, "login_hint", test.hint)
		if query := wantIdPRedirect(env.Tenant, a); query.Get("login_hint") != test.passed || query.Has("prompt") {
			t.Errorf("%+v: the identity provider received %v", test, query)
		}
		env.ActiveNode.Store(1 - env.ActiveNode.Load())
		wantCodeForUser(env, signInAndFollowRedirects(env, b, a, regiontest.AppUserEmail), regiontest.AppUserEmail)
		wantCodeForUser(env, requestAuthorization(env, b, "organization", test.organization, "login_hint", test.hint, "prompt",
			"none"), regiontest.AppUserEmail)
	}
}

// If the organization parameter matches several organizations, the order of precedence is ID, then reference ID, then
// slug or domain.
func TestDirectSignIn_resolvesOrganizationByPrecedence(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	globex := addGlobexTenant(env)
	for _, test := range []struct {
		reference, name string
		want            *regiontest.Tenant
	}{
		{"Customer 7/ä", "Customer 7/ä", globex},
		{"acme", "acme", globex},
		{"acme", "ACME", env.Tenant}, // reference IDs are case-sensitive
		{"acme.example", "acme.example", globex},
		{string(env.Tenant.ID), string(env.Tenant.ID), env.Tenant},
	} {
		globex.UpdateOrg(func(f *command.OrganizationFields) { f.ReferenceID = test.reference })
		wantIdPRedirect(test.want, requestAuthorization(env, env.NewBrowser(), "organization", test.name))
	}
}

// If an organization has several connections, the domain determines which one is used. If the choice is still
// ambiguous, the user sees a sign-in page.
func TestDirectSignIn_showsPageIfAmbiguous(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	env.UpdateOrg(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := env.AddSecondConnection("sub.example")
	wantIdPRedirect(sub, requestAuthorization(env, env.NewBrowser(), "login_hint", "bob@sub.example"))
	wantIdPRedirect(sub, requestAuthorization(env, env.NewBrowser(), "organization", "sub.example"))
	wantIdPRedirect(sub, requestAuthorization(env, env.NewBrowser(), "organization", "acme.example", "login_hint",
		"bob@sub.example"))
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "organization", "acme"), "Work email")
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "organization", "acme", "login_hint",
		"guest@else.example"), "Sign in to Org acme", "/login/local?organization=acme")
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "organization", "acme.example", "login_hint",
		regiontest.AppUserEmail,
		"prompt", "select_account"), "Sign in to Org acme", "/login/local?organization=acme")
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "login_hint", regiontest.AppUserEmail, "prompt",
		"select_account"),
		`value="`+regiontest.AppUserEmail+`"`, "/login/local?")

	addGlobexTenant(env).PutConnection(false)
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "organization", "globex", "login_hint", globexUserEmail),
		"Send me a code", `value="globex"`, `value="`+globexUserEmail+`"`)
	wantPageContaining(env, requestAuthorization(env, env.NewBrowser(), "login_hint", globexUserEmail), "Work email")
}

// An unknown login hint or organization leads to the sign-in page, from which the user can still reach the application.
func TestDirectSignIn_fallsBackToSignInPage(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	for _, pairs := range [][]string{
		{"login_hint", "rosa@acne.example"}, {"login_hint", "<b>rosa</b>"}, {"login_hint", "\xff\x00"},
		{"organization", "acne"}, {"organization", "../<b>"}, {"organization", strings.Repeat("o", 5000)},
		{"organization", "acne", "login_hint", regiontest.AppUserEmail},
	} {
		b := env.NewBrowser()
		page := requestAuthorization(env, b, pairs...)
		wantPageContaining(env, page, "Work email", "Back to the application")
		if hasNotice := strings.Contains(page.Body, "not in this region"); hasNotice != (pairs[0] == "organization") ||
			strings.Contains(page.Body, "<b>") {
			t.Errorf("%.50q:\n%s", pairs, page.Body)
		}
		page = signInAndFollowRedirects(env, b, submitSignInForm(env, b, regiontest.ExtractReturnTo(page)), regiontest.AppUserEmail)
		wantCodeForUser(env, env.ClickLink(b, page, "Continue as "+regiontest.AppUserEmail), regiontest.AppUserEmail)
		if params := env.AppCallbackParams(requestAuthorization(env, b,
			append(pairs, "prompt", "none")...)); params.Get("error") != "login_required" {
			t.Errorf("%.50q with prompt=none: %v", pairs, params)
		}
	}
}

// The application's request is not lost if the connection is disabled while the browser is being redirected.
func TestDirectSignIn_keepsRequestIfConnectionIsDisabled(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	a := env.Get(b, env.AuthorizePath("login_hint", regiontest.AppUserEmail))
	env.PutConnection(false)
	if params := env.AppCallbackParams(env.ClickLink(b, env.FollowLocalRedirects(b, a),
		"Back to the application")); params.Get("error") != "access_denied" {
		t.Errorf("the application received %v", params)
	}
}

// If a browser returns from the identity provider without a session, it is not redirected there a second time. This
// prevents a redirect loop.
func TestDirectSignIn_redirectsToIdPOnlyOnce(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	wantPageContaining(env, env.FollowLocalRedirects(b,
		env.Get(b, env.StartPendingRequest(b, "login_hint", regiontest.AppUserEmail))),
		`value="`+regiontest.AppUserEmail+`"`)
}

func TestAccountChooser_appearsOnLoginHintMismatch(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	env.AddProvisionedUser("alan", colleagueEmail)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for _, ownHint := range []string{"ROSA@acme.example", string(env.AppUserID)} {
		wantCodeForUser(env, requestAuthorization(env, b, "login_hint", ownHint), regiontest.AppUserEmail)
	}
	if params := env.AppCallbackParams(requestAuthorization(env, b, "login_hint", colleagueEmail, "prompt",
		"none")); params.Get("error") != "login_required" || params.Has("code") {
		t.Errorf("with prompt=none: %v", params)
	}
	page := requestAuthorization(env, b, "login_hint", colleagueEmail)
	wantPageContaining(env, page, "<strong>The &lt;shop&gt;</strong> requires you to sign in as <strong>"+colleagueEmail,
		"<strong>"+regiontest.AppUserEmail)
	wantCodeForUser(env, env.ClickLink(b, page, "Continue as "+regiontest.AppUserEmail), regiontest.AppUserEmail)
	if params := env.AppCallbackParams(env.ClickLink(b, page,
		"Back to the application")); params.Get("error") != "access_denied" {
		t.Errorf("returning to the application: %v", params)
	}

	a := env.ClickLink(b, page, "Sign in as "+colleagueEmail)
	// Without prompt=login, the IdP would reuse the current user's session.
	if query := wantIdPRedirect(env.Tenant, a); query.Get("login_hint") != colleagueEmail || query.Get("prompt") != "login" {
		t.Errorf("the identity provider received %v", query)
	}
	wantCodeForUser(env, signInAndFollowRedirects(env, b, a, colleagueEmail), colleagueEmail)
	if params := env.AppCallbackParams(env.ClickLink(b, page,
		"Continue as "+regiontest.AppUserEmail)); params.Get("error") != "login_required" {
		t.Errorf("continuing as Rosa in Alan's session: %v", params)
	}
}

// If the user who signs in at the identity provider does not match the login hint, we always ask which account to use.
// The sign-in never continues automatically.
func TestAccountChooser_appearsIfIdPReturnsAnotherUser(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	page := signInAndFollowRedirects(env, b, requestAuthorization(env, b, "login_hint", colleagueEmail), regiontest.AppUserEmail)
	page = signInAndFollowRedirects(env, b, env.ClickLink(b, page, "Sign in as "+colleagueEmail), regiontest.AppUserEmail)
	wantCodeForUser(env, env.ClickLink(b, page, "Continue as "+regiontest.AppUserEmail), regiontest.AppUserEmail)
}

// If an application requests a specific organization, it never receives a user from another organization, no matter
// what the user does.
func TestAccountChooser_excludesOtherOrganizations(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	globex := addGlobexTenant(env)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	if params := env.AppCallbackParams(requestAuthorization(env, b, "organization", "globex", "prompt",
		"none")); params.Get("error") != "login_required" || params.Has("code") {
		t.Errorf("with prompt=none: %v", params)
	}
	pages := []regiontest.Reply{
		requestAuthorization(env, b, "organization", "globex"),
		requestAuthorization(env, b, "organization", "globex", "login_hint", regiontest.AppUserEmail),
	}
	for _, pairs := range [][]string{{"organization", "globex"}, {"organization", "globex", "prompt", "select_account"}} {
		other := env.NewBrowser() // this user enters an Acme email address in the form
		pages = append(pages,
			signInAndFollowRedirects(env, other, submitSignInForm(env, other, env.StartPendingRequest(other, pairs...)),
				regiontest.AppUserEmail))
	}
	for _, page := range pages {
		wantPageContaining(env, page, "requires an account in <strong>Org globex")
		if strings.Contains(page.Body, "Continue as") {
			t.Errorf("the page offers to continue as Rosa:\n%s", page.Body)
		}
	}
	a := env.ClickLink(b, pages[0], "Sign in to Org globex")
	if query := wantIdPRedirect(globex, a); query.Has("prompt") {
		t.Errorf("the identity provider received %v", query)
	}
	wantCodeForUser(env, signInAndFollowRedirects(env, b, a, globexUserEmail), globexUserEmail)
}

// A signed-in user reauthenticates at the same identity provider as before, without seeing any of our pages.
func TestDirectSignIn_reauthenticatesAtSameIdP(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	env.Ledger.Stop(env.Ledger.Now())
	env.UpdateOrg(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := env.AddSecondConnection("sub.example")
	sub.AddProvisionedUser("bob", "bob@sub.example")
	b := env.NewSignedInBrowser("bob@sub.example")
	for _, test := range []struct {
		pairs          []string
		prompt, maxAge string
	}{
		{[]string{"prompt", "login"}, "login", ""},
		{[]string{"max_age", "0"}, "login", ""},
		{[]string{"max_age", "60"}, "", "60"},
		{[]string{"prompt", "login", "organization", "acme"}, "login", ""},
	} {
		env.Ledger.Advance(10 * time.Minute)
		a := requestAuthorization(env, b, test.pairs...)
		if query := wantIdPRedirect(sub, a); query.Get("prompt") != test.prompt || query.Get("max_age") != test.maxAge ||
			query.Get("login_hint") != "bob@sub.example" {
			t.Errorf("%v: the identity provider received %v", test.pairs, query)
		}
		checkRecentAuthTime(env, env.AppCallbackParams(signInAndFollowRedirects(env, b, a, "bob@sub.example")).Get("code"))
	}
	// prompt=select_account shows the sign-in page, because the user may choose an account in any organization.
	wantPageContaining(env, requestAuthorization(env, b, "prompt", "select_account"), "Work email")
}

// A sign-in from a tile on the identity provider's dashboard can redirect to any registered application, but not to
// other sites.
func TestIdPInitiatedSignIn_ignoresUnregisteredTargets(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	setInitiateLoginURI(env, "https://www.shop.example/login", false)
	for target, allowed := range map[string]bool{
		"https://shop.example/reports?year=2026&of=a%20b": true, "https://www.shop.example/login": true,
		"https://shop.example/" + strings.Repeat("p", 600): true, "https://shop.example/" + strings.Repeat("p", 700): false,
		"https://shop.example.else.example/": false, "http://shop.example/": false, "https://shop.example@else.example/": false,
	} {
		b := env.NewBrowser()
		started := env.SendCrossSiteRequest(b, http.MethodGet, "/login/initiate/"+string(env.Connection),
			url.Values{"target_link_uri": {target}})
		if end := signInAndFollowRedirects(env, b, started, regiontest.AppUserEmail); allowed &&
			end.Header.Get("Location") != target ||
			!allowed && end.Status != http.StatusOK {
			t.Errorf("%.60s: %d to %.60q", target, end.Status, end.Header.Get("Location"))
		}
	}
}

// If a user selects another region, the sign-in restarts through the application. The application receives that
// region's issuer, but no information about the user.
func TestRegionSwitch_restartsSignInThroughApplication(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	choose := func(returnTo string) string {
		_, page := env.StartSignIn(b, url.Values{"email": {"rosa@eu.example"}, "return_to": {returnTo}})
		_, link, _ := strings.Cut(page.Body, `<a class="region" href="`)
		link, _, _ = strings.Cut(link, `"`)
		return link
	}
	returnTo := env.StartPendingRequest(b, "login_hint", "rosa@eu.example")
	if location := choose(returnTo); !strings.HasPrefix(location, "https://eu.example.com/login?") {
		t.Errorf("without an initiate_login_uri: %s", location)
	}
	setInitiateLoginURI(env, shopLogin, false)
	for _, candidate := range []string{returnTo, "/login/back/x?app=shop"} {
		// the second candidate is the return URL that is used after a refused sign-in
		if location := choose(candidate); location != shopLoginEU {
			t.Errorf("%.30s: %s", candidate, location)
		}
	}
	wantPageContaining(env, env.Get(b, "/login/acme?return_to="+url.QueryEscape(returnTo)), `href="`+shopLoginEU+`"`)
}

// If an organization has moved, its users see a link to the application, which restarts the sign-in in the new region.
func TestMovedOrganization_showsLinkToNewRegion(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	setInitiateLoginURI(env, shopLogin, false)
	env.MoveToOtherRegion()
	b := env.NewBrowser()
	for _, page := range []regiontest.Reply{
		requestAuthorization(env, b, "organization", "acme.example"),
		submitSignInForm(env, b, env.StartPendingRequest(b, "login_hint", regiontest.AppUserEmail)),
	} {
		if link := env.FindLink(page, "Go to sign-in"); link != shopLoginEU {
			t.Errorf("the link is %s", link)
		}
	}
}

func TestOrganizationLoginPage_keepsAddressWhenLanguageChanges(t *testing.T) {
	t.Parallel()
	env := regiontest.NewAppEnv(t, false)
	const path = "/login/acme?login_hint=bob%40sub.example"
	wantPageContaining(env, env.Get(env.NewBrowser(), path), `value="`+path+`"`)
}
