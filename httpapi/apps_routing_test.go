package httpapi_test

import (
	"html"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

const (
	colleagueEmail  = "alan@acme.example"
	globexUserEmail = "gina@globex.example"

	shopLogin   = "https://shop.example/login"
	shopLoginEU = shopLogin + "?iss=https%3A%2F%2Feu.example.com%2Foidc"
)

// followLocalRedirects follows redirects within our own site. It returns the first response that is either a page or a
// redirect to another site.
func (env *appEnv) followLocalRedirects(b *oidctest.Browser, a reply) reply {
	env.testEnv.t.Helper()
	for range 8 {
		if !strings.HasPrefix(a.header.Get("Location"), "/") {
			return a
		}
		a = env.get(b, a.header.Get("Location"))
	}
	env.testEnv.t.Fatal("too many redirects")
	return a
}

// requestAuthorization sends an authorization request from the browser and follows redirects within our own site.
func (env *appEnv) requestAuthorization(b *oidctest.Browser, pairs ...string) reply {
	env.testEnv.t.Helper()
	return env.followLocalRedirects(b, env.get(b, env.authorizePath(pairs...)))
}

// clickLink finds the link with the given text on the page and follows it.
func (env *appEnv) clickLink(b *oidctest.Browser, page reply, text string) reply {
	env.testEnv.t.Helper()
	return env.followLocalRedirects(b, env.get(b, env.findLink(page, text)))
}

func (env *appEnv) findLink(page reply, text string) string {
	env.testEnv.t.Helper()
	link := regexp.MustCompile(`href="([^"]+)">` + regexp.QuoteMeta(text) + `</a>`).FindStringSubmatch(page.body)
	if link == nil {
		env.testEnv.t.Fatalf("no link %q: %d to %q\n%s", text, page.status, page.header.Get("Location"), page.body)
	}
	return html.UnescapeString(link[1])
}

// wantIdPRedirect checks that the response redirects to the tenant's identity provider, and returns the query
// parameters of the redirect.
func (tn *tenant) wantIdPRedirect(a reply) url.Values {
	tn.env.t.Helper()
	location := a.header.Get("Location")
	if !strings.HasPrefix(location, tn.provider.Issuer()+"/") {
		tn.env.t.Fatalf("want a redirect to the identity provider of %s, got %d to %q\n%s", tn.slug, a.status,
			location, a.body)
	}
	return mustParseURL(tn.env.t, location).Query()
}

// signInAndFollowRedirects follows the redirect to the identity provider and signs in there as the given user. It then follows
// redirects within our own site.
func (env *appEnv) signInAndFollowRedirects(b *oidctest.Browser, a reply, email string) reply {
	env.testEnv.t.Helper()
	return env.followLocalRedirects(b, env.get(b, env.authenticateAtIdP(b, a.header.Get("Location"), email)))
}

// wantCodeForUser checks that the response gives the application an authorization code, and that the code belongs to the
// user with the given email address.
func (env *appEnv) wantCodeForUser(a reply, email string) {
	env.testEnv.t.Helper()
	access, _ := env.redeemCode(env.appCallbackParams(a).Get("code"))
	if info := env.sendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization",
		"Bearer "+access); !strings.Contains(info.body, `"email":"`+email+`"`) {
		env.testEnv.t.Errorf("userinfo = %s, want user %s", info.body, email)
	}
}

// wantPageContaining checks that the response is a page that contains all of the given strings.
func (env *appEnv) wantPageContaining(page reply, texts ...string) {
	env.testEnv.t.Helper()
	for _, text := range texts {
		if page.status != http.StatusOK || !strings.Contains(page.body, text) {
			env.testEnv.t.Fatalf("page does not contain %q: %d to %q\n%s", text, page.status, page.header.Get("Location"),
				page.body)
		}
	}
}

func (env *appEnv) addGlobexTenant() *tenant {
	globex := env.testEnv.addTenant("globex", "globex.example")
	globex.addProvisionedUser("gina", globexUserEmail)
	return globex
}

// moveToOtherRegion records that the organization has moved to the other region.
func (tn *tenant) moveToOtherRegion() {
	tn.env.t.Helper()
	tn.propose(&command.StepMove{
		To: directory.MoveRequested, Destination: directory.Cluster{ID: "cluster-eu", Region: tn.env.parts.Regions[1]},
	})
	tn.propose(&command.StepMove{To: directory.MoveConsented})
	tn.propose(&command.StepMove{To: directory.MoveFrozen})
	tn.propose(&command.StepMove{To: directory.MoveLeft, Slug: tn.slug})
}

// If the application passes an email address or an organization, the browser goes directly to the identity provider
// without seeing any of our pages.
func TestDirectSignIn_skipsSignInPage(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.addGlobexTenant()
	for _, test := range []struct{ organization, hint, passed string }{
		{"", appUserEmail, appUserEmail},
		{"", " Rosa <rosa@ACME.example> ", appUserEmail},
		{string(env.tenant.id), "", ""},
		{"acme", "", ""},
		{" Acme ", "", ""},
		{"ACME.example", "", ""},
		{"acme", appUserEmail, appUserEmail},
	} {
		b := env.newBrowser()
		a := env.requestAuthorization(b, "organization", test.organization, "login_hint", test.hint)
		if query := env.wantIdPRedirect(a); query.Get("login_hint") != test.passed || query.Has("prompt") {
			t.Errorf("%+v: the identity provider received %v", test, query)
		}
		env.activeNode.Store(1 - env.activeNode.Load())
		env.wantCodeForUser(env.signInAndFollowRedirects(b, a, appUserEmail), appUserEmail)
		env.wantCodeForUser(env.requestAuthorization(b, "organization", test.organization, "login_hint", test.hint, "prompt",
			"none"), appUserEmail)
	}
}

// If the organization parameter matches several organizations, the order of precedence is ID, then reference ID, then
// slug or domain.
func TestDirectSignIn_resolvesOrganizationByPrecedence(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	globex := env.addGlobexTenant()
	for _, test := range []struct {
		reference, name string
		want            *tenant
	}{
		{"Customer 7/ä", "Customer 7/ä", globex},
		{"acme", "acme", globex},
		{"acme", "ACME", env.tenant}, // reference IDs are case-sensitive
		{"acme.example", "acme.example", globex},
		{string(env.tenant.id), string(env.tenant.id), env.tenant},
	} {
		globex.updateOrg(func(f *command.OrganizationFields) { f.ReferenceID = test.reference })
		test.want.wantIdPRedirect(env.requestAuthorization(env.newBrowser(), "organization", test.name))
	}
}

// If an organization has several connections, the domain determines which one is used. If the choice is still
// ambiguous, the user sees a sign-in page.
func TestDirectSignIn_showsPageIfAmbiguous(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.updateOrg(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := env.addSecondConnection("sub.example")
	sub.wantIdPRedirect(env.requestAuthorization(env.newBrowser(), "login_hint", "bob@sub.example"))
	sub.wantIdPRedirect(env.requestAuthorization(env.newBrowser(), "organization", "sub.example"))
	sub.wantIdPRedirect(env.requestAuthorization(env.newBrowser(), "organization", "acme.example", "login_hint",
		"bob@sub.example"))
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "organization", "acme"), "Work email")
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "organization", "acme", "login_hint",
		"guest@else.example"), "Sign in to Org acme", "/login/local?organization=acme")
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "organization", "acme.example", "login_hint",
		appUserEmail,
		"prompt", "select_account"), "Sign in to Org acme", "/login/local?organization=acme")
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "login_hint", appUserEmail, "prompt", "select_account"),
		`value="`+appUserEmail+`"`, "/login/local?")

	env.addGlobexTenant().putConnection(false)
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "organization", "globex", "login_hint", globexUserEmail),
		"Send me a code", `value="globex"`, `value="`+globexUserEmail+`"`)
	env.wantPageContaining(env.requestAuthorization(env.newBrowser(), "login_hint", globexUserEmail), "Work email")
}

// An unknown login hint or organization leads to the sign-in page, from which the user can still reach the application.
func TestDirectSignIn_fallsBackToSignInPage(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	for _, pairs := range [][]string{
		{"login_hint", "rosa@acne.example"}, {"login_hint", "<b>rosa</b>"}, {"login_hint", "\xff\x00"},
		{"organization", "acne"}, {"organization", "../<b>"}, {"organization", strings.Repeat("o", 5000)},
		{"organization", "acne", "login_hint", appUserEmail},
	} {
		b := env.newBrowser()
		page := env.requestAuthorization(b, pairs...)
		env.wantPageContaining(page, "Work email", "Back to the application")
		if hasNotice := strings.Contains(page.body, "not in this region"); hasNotice != (pairs[0] == "organization") ||
			strings.Contains(page.body, "<b>") {
			t.Errorf("%.50q:\n%s", pairs, page.body)
		}
		page = env.signInAndFollowRedirects(b, env.submitSignInForm(b, extractReturnTo(page)), appUserEmail)
		env.wantCodeForUser(env.clickLink(b, page, "Continue as "+appUserEmail), appUserEmail)
		if params := env.appCallbackParams(env.requestAuthorization(b,
			append(pairs, "prompt", "none")...)); params.Get("error") != "login_required" {
			t.Errorf("%.50q with prompt=none: %v", pairs, params)
		}
	}
}

// The application's request is not lost if the connection is disabled while the browser is being redirected.
func TestDirectSignIn_keepsRequestIfConnectionIsDisabled(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	b := env.newBrowser()
	a := env.get(b, env.authorizePath("login_hint", appUserEmail))
	env.putConnection(false)
	if params := env.appCallbackParams(env.clickLink(b, env.followLocalRedirects(b, a),
		"Back to the application")); params.Get("error") != "access_denied" {
		t.Errorf("the application received %v", params)
	}
}

// If a browser returns from the identity provider without a session, it is not redirected there a second time. This
// prevents a redirect loop.
func TestDirectSignIn_redirectsToIdPOnlyOnce(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	b := env.newBrowser()
	env.wantPageContaining(env.followLocalRedirects(b, env.get(b, env.startPendingRequest(b, "login_hint", appUserEmail))),
		`value="`+appUserEmail+`"`)
}

func TestAccountChooser_appearsOnLoginHintMismatch(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.addProvisionedUser("alan", colleagueEmail)
	b := env.newSignedInBrowser(appUserEmail)
	for _, ownHint := range []string{"ROSA@acme.example", string(env.appUserID)} {
		env.wantCodeForUser(env.requestAuthorization(b, "login_hint", ownHint), appUserEmail)
	}
	if params := env.appCallbackParams(env.requestAuthorization(b, "login_hint", colleagueEmail, "prompt",
		"none")); params.Get("error") != "login_required" || params.Has("code") {
		t.Errorf("with prompt=none: %v", params)
	}
	page := env.requestAuthorization(b, "login_hint", colleagueEmail)
	env.wantPageContaining(page, "<strong>The &lt;shop&gt;</strong> requires you to sign in as <strong>"+colleagueEmail,
		"<strong>"+appUserEmail)
	env.wantCodeForUser(env.clickLink(b, page, "Continue as "+appUserEmail), appUserEmail)
	if params := env.appCallbackParams(env.clickLink(b, page,
		"Back to the application")); params.Get("error") != "access_denied" {
		t.Errorf("returning to the application: %v", params)
	}

	a := env.clickLink(b, page, "Sign in as "+colleagueEmail)
	// Without prompt=login, the IdP would reuse the current user's session.
	if query := env.wantIdPRedirect(a); query.Get("login_hint") != colleagueEmail || query.Get("prompt") != "login" {
		t.Errorf("the identity provider received %v", query)
	}
	env.wantCodeForUser(env.signInAndFollowRedirects(b, a, colleagueEmail), colleagueEmail)
	if params := env.appCallbackParams(env.clickLink(b, page,
		"Continue as "+appUserEmail)); params.Get("error") != "login_required" {
		t.Errorf("continuing as Rosa in Alan's session: %v", params)
	}
}

// If the user who signs in at the identity provider does not match the login hint, we always ask which account to use.
// The sign-in never continues automatically.
func TestAccountChooser_appearsIfIdPReturnsAnotherUser(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	b := env.newBrowser()
	page := env.signInAndFollowRedirects(b, env.requestAuthorization(b, "login_hint", colleagueEmail), appUserEmail)
	page = env.signInAndFollowRedirects(b, env.clickLink(b, page, "Sign in as "+colleagueEmail), appUserEmail)
	env.wantCodeForUser(env.clickLink(b, page, "Continue as "+appUserEmail), appUserEmail)
}

// If an application requests a specific organization, it never receives a user from another organization, no matter
// what the user does.
func TestAccountChooser_excludesOtherOrganizations(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	globex := env.addGlobexTenant()
	b := env.newSignedInBrowser(appUserEmail)
	if params := env.appCallbackParams(env.requestAuthorization(b, "organization", "globex", "prompt",
		"none")); params.Get("error") != "login_required" || params.Has("code") {
		t.Errorf("with prompt=none: %v", params)
	}
	pages := []reply{
		env.requestAuthorization(b, "organization", "globex"),
		env.requestAuthorization(b, "organization", "globex", "login_hint", appUserEmail),
	}
	for _, pairs := range [][]string{{"organization", "globex"}, {"organization", "globex", "prompt", "select_account"}} {
		other := env.newBrowser() // this user enters an Acme email address in the form
		pages = append(pages,
			env.signInAndFollowRedirects(other, env.submitSignInForm(other, env.startPendingRequest(other, pairs...)),
				appUserEmail))
	}
	for _, page := range pages {
		env.wantPageContaining(page, "requires an account in <strong>Org globex")
		if strings.Contains(page.body, "Continue as") {
			t.Errorf("the page offers to continue as Rosa:\n%s", page.body)
		}
	}
	a := env.clickLink(b, pages[0], "Sign in to Org globex")
	if query := globex.wantIdPRedirect(a); query.Has("prompt") {
		t.Errorf("the identity provider received %v", query)
	}
	env.wantCodeForUser(env.signInAndFollowRedirects(b, a, globexUserEmail), globexUserEmail)
}

// A signed-in user reauthenticates at the same identity provider as before, without seeing any of our pages.
func TestDirectSignIn_reauthenticatesAtSameIdP(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.updateOrg(func(f *command.OrganizationFields) { f.Domains = []string{"acme.example", "sub.example"} })
	sub := env.addSecondConnection("sub.example")
	sub.addProvisionedUser("bob", "bob@sub.example")
	b := env.newSignedInBrowser("bob@sub.example")
	for _, test := range []struct {
		pairs          []string
		prompt, maxAge string
	}{
		{[]string{"prompt", "login"}, "login", ""},
		{[]string{"max_age", "0"}, "login", ""},
		{[]string{"max_age", "60"}, "", "60"},
		{[]string{"prompt", "login", "organization", "acme"}, "login", ""},
	} {
		env.ledger.Advance(10 * time.Minute)
		a := env.requestAuthorization(b, test.pairs...)
		if query := sub.wantIdPRedirect(a); query.Get("prompt") != test.prompt || query.Get("max_age") != test.maxAge ||
			query.Get("login_hint") != "bob@sub.example" {
			t.Errorf("%v: the identity provider received %v", test.pairs, query)
		}
		env.checkRecentAuthTime(env.appCallbackParams(env.signInAndFollowRedirects(b, a, "bob@sub.example")).Get("code"))
	}
	// prompt=select_account shows the sign-in page, because the user may choose an account in any organization.
	env.wantPageContaining(env.requestAuthorization(b, "prompt", "select_account"), "Work email")
}

// A sign-in from a tile on the identity provider's dashboard can redirect to any registered application, but not to
// other sites.
func TestIdPInitiatedSignIn_ignoresUnregisteredTargets(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.setInitiateLoginURI("https://www.shop.example/login", false)
	for target, allowed := range map[string]bool{
		"https://shop.example/reports?year=2026&of=a%20b": true, "https://www.shop.example/login": true,
		"https://shop.example/" + strings.Repeat("p", 600): true, "https://shop.example/" + strings.Repeat("p", 700): false,
		"https://shop.example.else.example/": false, "http://shop.example/": false, "https://shop.example@else.example/": false,
	} {
		b := env.newBrowser()
		started := env.sendCrossSiteRequest(b, http.MethodGet, "/login/initiate/"+string(env.connection),
			url.Values{"target_link_uri": {target}})
		if end := env.signInAndFollowRedirects(b, started, appUserEmail); allowed && end.header.Get("Location") != target ||
			!allowed && end.status != http.StatusOK {
			t.Errorf("%.60s: %d to %.60q", target, end.status, end.header.Get("Location"))
		}
	}
}

// If a user selects another region, the sign-in restarts through the application. The application receives that
// region's issuer, but no information about the user.
func TestRegionSwitch_restartsSignInThroughApplication(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	b := env.newBrowser()
	choose := func(returnTo string) string {
		location, _ := env.startSignIn(b, url.Values{"region": {"eu"}, "email": {"rosa@eu.example"}, "return_to": {returnTo}})
		return location
	}
	returnTo := env.startPendingRequest(b, "login_hint", "rosa@eu.example")
	if location := choose(returnTo); !strings.HasPrefix(location, "https://eu.example.com/login?") {
		t.Errorf("without an initiate_login_uri: %s", location)
	}
	env.setInitiateLoginURI(shopLogin, false)
	for _, candidate := range []string{returnTo, "/login/back/x?app=shop"} {
		// the second candidate is the return URL that is used after a refused sign-in
		if location := choose(candidate); location != shopLoginEU {
			t.Errorf("%.30s: %s", candidate, location)
		}
	}
	env.wantPageContaining(env.get(b, "/login/acme?return_to="+url.QueryEscape(returnTo)), `href="`+shopLoginEU+`"`)
}

// If an organization has moved, its users see a link to the application, which restarts the sign-in in the new region.
func TestMovedOrganization_showsLinkToNewRegion(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	env.setInitiateLoginURI(shopLogin, false)
	env.moveToOtherRegion()
	b := env.newBrowser()
	for _, page := range []reply{
		env.requestAuthorization(b, "organization", "acme.example"),
		env.submitSignInForm(b, env.startPendingRequest(b, "login_hint", appUserEmail)),
	} {
		if link := env.findLink(page, "Go to sign-in"); link != shopLoginEU {
			t.Errorf("the link is %s", link)
		}
	}
}

func TestOrganizationLoginPage_keepsAddressWhenLanguageChanges(t *testing.T) {
	t.Parallel()
	env := newAppEnv(t, false)
	const path = "/login/acme?login_hint=bob%40sub.example"
	env.wantPageContaining(env.get(env.newBrowser(), path), `value="`+path+`"`)
}
