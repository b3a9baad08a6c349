package apps_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// appClient holds the tokens that an application received in one sign-in.
type appClient struct {
	env     *regiontest.AppEnv
	app     string
	session *directory.Session
	Access  string `json:"access_token"`
	Refresh string `json:"refresh_token"`
	ID      string `json:"id_token"`
}

// newLineageEnv returns an AppEnv with two applications that use refresh tokens and back-channel logout. "wiki" is a public
// client. No leader runs in these tests, so logouts stay in the outbox.
func newLineageEnv(t *testing.T, dev bool) *regiontest.AppEnv {
	env := regiontest.NewAppEnv(t, dev)
	shop, _ := env.Ledger.FSM.View().Application("shop")
	fields := shop.ApplicationFields
	fields.RefreshTokens, fields.BackChannelURI = true, env.Server.URL+"/application-logout"
	env.ProposeForRegion(&command.PutApplication{
		ID: "shop", ExpectVersion: shop.Version, ApplicationFields: fields, SecretHash: shop.SecretHash,
	})
	env.ProposeForRegion(&command.PutApplication{ID: "wiki", ApplicationFields: fields})
	return env
}

// useApp signs in to an application with the browser's session.
func useApp(env *regiontest.AppEnv, b *oidctest.Browser, app string) *appClient {
	env.Env.T.Helper()
	c := &appClient{env: env, app: app}
	c.session, _ = env.Ledger.FSM.View().Session(regiontest.TokenHash(env.CookiesMatching(b, "domicile_session")[0].Value))
	if !c.requestTokens(regiontest.TokenRequestForm(env.ObtainCode(b, "client_id", app))) {
		env.Env.T.Fatalf("%s got no tokens", app)
	}
	return c
}

func (c *appClient) requestTokens(form url.Values) bool {
	form.Set("client_id", c.app)
	form.Del("client_secret")
	if c.app == "shop" {
		form.Set("client_secret", regiontest.ShopSecret)
	}
	a := c.env.SendBackendRequest(http.MethodPost, apps.PathToken, form)
	return a.Status == http.StatusOK && json.Unmarshal([]byte(a.Body), c) == nil
}

// wantAccess checks whether the application's tokens work, and that it is sent exactly one logout if they do not.
func (c *appClient) wantAccess(want bool) {
	t := c.env.Env.T
	t.Helper()
	info := c.env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+c.Access)
	refreshed := c.requestTokens(url.Values{"grant_type": {"refresh_token"}, "refresh_token": {c.Refresh}})
	logouts := slices.DeleteFunc(slices.Collect(c.env.Ledger.FSM.View().Messages()), func(m *directory.Message) bool {
		return m.Kind != directory.MessageLogout || string(m.Application) != c.app || m.Detail != string(c.session.ID)
	})
	if (info.Status == http.StatusOK) != want || refreshed != want || (len(logouts) == 0) != want || len(logouts) > 1 {
		t.Errorf("%s: userinfo %d, refreshed %t, %d logouts; want access: %t", c.app, info.Status, refreshed, len(logouts), want)
	}
}

// reauthenticate completes a request with prompt=login.
func reauthenticate(env *regiontest.AppEnv, b *oidctest.Browser) {
	env.Env.T.Helper()
	returnTo := env.StartPendingRequest(b, "prompt", "login")
	if env.AppCallbackParams(signInAndResume(env, b, env.StartSignInWithReturnURL(b, returnTo), returnTo)).Get("code") == "" {
		env.Env.T.Fatal("no code")
	}
}

func TestReauthentication_keepsOtherApplicationsUntilSignOut(t *testing.T) {
	env := newLineageEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	wiki, oldCookie := useApp(env, b, "wiki"), env.CookiesMatching(b, "domicile_session")[0]
	env.Ledger.Advance(time.Minute)
	reauthenticate(env, b)
	shop := useApp(env, b, "shop")
	wiki.wantAccess(true)

	// The old tokens must not gain the new authentication time (OpenID Connect Core §12.2).
	var claims struct {
		AuthTime int64 `json:"auth_time"`
	}
	info := env.SendBackendRequest(http.MethodGet, apps.PathUserinfo, nil, "Authorization", "Bearer "+wiki.Access)
	if err := json.Unmarshal([]byte(info.Body), &claims); err != nil || claims.AuthTime != wiki.session.AuthTime.UTC().Unix() ||
		shop.session.AuthTime <= wiki.session.AuthTime {
		t.Errorf("userinfo %s; the sessions have %d and %d", info.Body, wiki.session.AuthTime, shop.session.AuthTime)
	}
	if a := env.SendBackendRequest(http.MethodGet, "/api/v1/session", nil, "Cookie", oldCookie.String()); a.Status != 401 {
		t.Errorf("the old cookie got %d", a.Status)
	}
	if list := env.Get(b, "/api/v1/session/sessions"); strings.Count(list.Body, `"id"`) != 1 {
		t.Errorf("the browser is not listed exactly once: %s", list.Body)
	}
	if a := env.Do(b, http.MethodDelete, "/api/v1/session/sessions", nil); a.Status != http.StatusOK {
		t.Errorf("ending other sessions: %d", a.Status)
	}
	wiki.wantAccess(true)
	shop.wantAccess(true)

	env.Do(b, http.MethodPost, "/logout", url.Values{})
	wiki.wantAccess(false)
	shop.wantAccess(false)
}

func TestReauthentication_earlierIDTokenSignsOutWithoutConfirmation(t *testing.T) {
	env := newLineageEnv(t, false)
	env.RegisterLogoutURIs()
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	wiki := useApp(env, b, "wiki")
	reauthenticate(env, b)
	shop := useApp(env, b, "shop")
	wantProviderLogoutRedirect(env, b, env.Get(b, appLogoutPath(wiki.ID)))
	wiki.wantAccess(false)
	shop.wantAccess(false)
}

func TestReauthentication_withEmailCodeKeepsApplicationsOfSameUserOnly(t *testing.T) {
	const colleague = "colleague@contractor.org"
	for name, next := range map[string][2]string{
		"another user": {colleague, "acme"}, "another organization": {regiontest.InvitedEmail, "globex"},
	} {
		t.Run(name, func(t *testing.T) {
			env := newLineageEnv(t, true)
			local := &regiontest.LocalEnv{Env: env.Env, Tenant: env.Tenant}
			env.AddUser(directory.SourceInvited, regiontest.InvitedEmail, regiontest.InvitedEmail)
			env.AddUser(directory.SourceInvited, colleague, colleague)
			env.AddTenant("globex", "globex.example").AddUser(directory.SourceInvited, regiontest.InvitedEmail,
				regiontest.InvitedEmail)
			b := env.NewBrowser()
			local.EnterEmailCode(b, regiontest.InvitedEmail, "acme", "")
			wiki := useApp(env, b, "wiki")
			local.EnterEmailCode(b, regiontest.InvitedEmail, "acme", "")
			shop := useApp(env, b, "shop")
			wiki.wantAccess(true)
			local.EnterEmailCode(b, next[0], next[1], "")
			wiki.wantAccess(false)
			shop.wantAccess(false)
			env.WantSignedIn(b, true)
		})
	}
}

func TestReauthentication_asAnotherUserEndsAllSessions(t *testing.T) {
	env := newLineageEnv(t, false)
	env.AddProvisionedUser("ben", "ben@acme.example")
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	wiki := useApp(env, b, "wiki")
	reauthenticate(env, b)
	shop := useApp(env, b, "shop")
	idpURL, _ := env.StartSignIn(b, url.Values{"email": {"ben@acme.example"}, "another": {"login"}})
	env.Get(b, env.AuthenticateAtIdP(b, idpURL, "ben@acme.example"))
	wiki.wantAccess(false)
	shop.wantAccess(false)
	env.WantSignedIn(b, true)
}

// copyBrowser returns a browser with the same cookies, as another tab has them before the next response arrives.
func copyBrowser(env *regiontest.AppEnv, b *oidctest.Browser) *oidctest.Browser {
	tab := env.NewBrowser()
	tab.SetCookies(regiontest.MustParseURL(env.Env.T, env.Server.URL), env.CookiesMatching(b, "domicile_"))
	return tab
}

// Both tabs send the same previous cookie, and the browser keeps the cookie of whichever response arrives last.
func TestReauthentication_inTwoTabsLeavesNoSessionAfterSignOut(t *testing.T) {
	for _, last := range []int{0, 1} {
		env := newLineageEnv(t, false)
		b := env.NewSignedInBrowser(regiontest.AppUserEmail)
		wiki := useApp(env, b, "wiki")
		reauthenticate(env, b) // no application uses this session
		tabs := []*oidctest.Browser{copyBrowser(env, b), copyBrowser(env, b)}
		for _, tab := range tabs {
			idpURL, _ := env.StartSignIn(tab, url.Values{"email": {regiontest.AppUserEmail}, "another": {"login"}})
			env.Get(tab, env.AuthenticateAtIdP(tab, idpURL, regiontest.AppUserEmail))
		}
		wiki.wantAccess(true)
		env.Do(tabs[last], http.MethodPost, "/logout", url.Values{})
		wiki.wantAccess(false)
		if n := env.Ledger.FSM.View().SessionCount(); n != 0 {
			t.Errorf("%d sessions are left after a sign-out with the cookie of tab %d", n, last)
		}
	}
}

func TestReauthentication_inAnotherTabKeepsPendingCodeValid(t *testing.T) {
	env := newLineageEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	useApp(env, b, "wiki")
	tab := copyBrowser(env, b)
	reauthenticate(env, b)
	code := env.ObtainCode(b)
	reauthenticate(env, tab)
	env.RedeemCode(code)
}

// reauthenticateWithFormPost signs in again through a cross-site form post, from which browsers omit the session cookie. It
// returns a browser that has only the new cookie.
func reauthenticateWithFormPost(env *regiontest.AppEnv, b *oidctest.Browser) *oidctest.Browser {
	env.Env.T.Helper()
	env.Settings.ResponseMode = directory.ResponseFormPost
	env.PutConnection(true)
	idpURL := env.StartSignInWithReturnURL(b, env.StartPendingRequest(b, "prompt", "login"))
	query := idpURL.Query()
	query.Del("response_mode") // get the response as a URL, and post it below
	idpURL.RawQuery = query.Encode()
	callback := regiontest.MustParseURL(env.Env.T, env.AuthenticateAtIdP(b, idpURL.String(), regiontest.AppUserEmail))
	crossSite := env.NewBrowser()
	env.Do(crossSite, http.MethodPost, callback.Path, callback.Query(), "Cookie", env.CookiesMatching(b, "_tx_")[0].String())
	env.WantSignedIn(crossSite, true)
	return crossSite
}

func TestReauthentication_findsSessionWithoutCookieInFormPost(t *testing.T) {
	env := newLineageEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	wiki := useApp(env, b, "wiki")
	crossSite := reauthenticateWithFormPost(env, b)
	env.WantSignedIn(b, false)
	wiki.wantAccess(true)
	env.Do(crossSite, http.MethodPost, "/logout", url.Values{})
	wiki.wantAccess(false)
}
