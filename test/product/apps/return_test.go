package apps_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// The tests in this file check that users return to the application they came from, even if something expires during
// the sign-in.

// followToExternalURL follows redirects, starting with the given response, and signs in at the identity provider along
// the way. It returns the first URL outside this service and the identity provider. It also checks that each request's
// cookies stay within nginx's header size limit.
func followToExternalURL(env *regiontest.AppEnv, b *oidctest.Browser, a regiontest.Reply) *url.URL {
	env.Env.T.Helper()
	for range 12 {
		location := a.Header.Get("Location")
		switch {
		case a.Status != http.StatusSeeOther && a.Status != http.StatusFound:
			env.Env.T.Fatalf("want a redirect, got %d\n%s", a.Status, a.Body)
		case strings.HasPrefix(location, env.Provider.Issuer()):
			location = env.AuthenticateAtIdP(b, location, regiontest.AppUserEmail)
		case !strings.HasPrefix(location, "/") && !strings.HasPrefix(location, env.Server.URL):
			return regiontest.MustParseURL(env.Env.T, location)
		}
		checkCookieSize(env, b, location)
		a = env.Get(b, location)
	}
	env.Env.T.Fatal("too many redirects")
	return nil
}

// checkCookieSize checks that the browser's Cookie header for the target URL is smaller than 8 KiB.
func checkCookieSize(env *regiontest.AppEnv, b *oidctest.Browser, target string) {
	env.Env.T.Helper()
	to := env.ServerURL().ResolveReference(regiontest.MustParseURL(env.Env.T, target))
	size := len("Cookie: ")
	for _, cookie := range b.Cookies(to) {
		size += len(cookie.Name) + len(cookie.Value) + len("=; ")
	}
	if size >= 8<<10 {
		env.Env.T.Errorf("%d bytes of cookies are sent to %s", size, to.Path)
	}
}

// wantAppCallback checks that location is the application's callback URL, with a code and the given state.
func wantAppCallback(env *regiontest.AppEnv, location *url.URL, state string) {
	env.Env.T.Helper()
	if !strings.HasPrefix(location.String(), regiontest.ShopCallback+"?") || location.Query().Get("code") == "" ||
		location.Query().Get("state") != state {
		env.Env.T.Errorf("want the application's callback with a code, got %s", location)
	}
}

// submitSignInForm submits the sign-in form with the test user's email address.
func submitSignInForm(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply {
	env.Env.T.Helper()
	_, page := env.StartSignIn(b, url.Values{"email": {regiontest.AppUserEmail}, "return_to": {returnTo}})
	return page
}

func TestReturnToApp_supportsMultipleTabs(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	var returnURLs [4]string
	for i := range returnURLs {
		returnURLs[i] = env.StartPendingRequest(b)
	}
	wantAppCallback(env, followToExternalURL(env, b, submitSignInForm(env, b, returnURLs[0])), "the state")
	calls := env.Provider.CountRequests(oidctest.EndpointToken)
	// submit the form
	wantAppCallback(env, followToExternalURL(env, b, submitSignInForm(env, b, returnURLs[1])), "the state")
	// reload the page
	wantAppCallback(env, followToExternalURL(env, b, env.Get(b, "/login?return_to="+url.QueryEscape(returnURLs[2]))), "the state")
	wantAppCallback(env, followToExternalURL(env, b, env.Get(b, returnURLs[3])), "the state")
	if n := env.Provider.CountRequests(oidctest.EndpointToken); n != calls {
		t.Errorf("a signed-in user was sent to the identity provider %d times", n-calls)
	}
	// If the form contains another user's email address, the session from the other tab is not reused.
	if authURL, page := env.StartSignIn(b, url.Values{
		"email": {"other@acme.example"}, "return_to": {env.StartPendingRequest(env.NewBrowser())},
	}); authURL == "" || !strings.HasPrefix(authURL, env.Provider.Issuer()) {
		t.Errorf("another address redirects to %q, %d", authURL, page.Status)
	}
}

func TestReturnToApp_worksAfterLongIdlePeriod(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	returnTo := env.StartPendingRequest(b)
	env.Ledger.Advance(14 * time.Hour)
	wantAppCallback(env, followToExternalURL(env, b, submitSignInForm(env, b, returnTo)), "the state")
}

// setInitiateLoginURI sets the application's initiate_login_uri. It also sets whether this is the default application.
func setInitiateLoginURI(env *regiontest.AppEnv, uri string, isDefault bool) {
	env.Env.T.Helper()
	old, _ := env.Ledger.FSM.View().Application(env.App)
	env.ProposeForRegion(&command.PutApplication{
		ID:            env.App,
		ExpectVersion: old.Version,
		SecretHash:    old.SecretHash,
		ApplicationFields: directory.ApplicationFields{
			Name: old.Name, RedirectURIs: old.RedirectURIs, LogoutURIs: old.LogoutURIs, InitiateURI: uri, Default: isDefault,
		},
	})
}

// A user who starts from a tile on the identity provider's dashboard ends up in the default application. If there is no
// default, the user sees a list of all applications.
func TestIdPInitiatedSignIn_opensDefaultApplication(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	tile := "/login/initiate/" + string(env.Connection)
	b := env.NewBrowser()
	if a := env.Get(b,
		env.AuthenticateAtIdP(b, env.Get(b, tile).Header.Get("Location"),
			regiontest.AppUserEmail)); a.Header.Get("Location") != "/" {
		t.Errorf("without a default: %d to %q", a.Status, a.Header.Get("Location"))
	}
	if home := env.Get(b, "/"); !strings.Contains(home.Body, `<a href="https://shop.example/">The &lt;shop&gt;</a>`) {
		t.Errorf("no application at /:\n%s", home.Body)
	}
	const initiateURI = "https://shop.example/login?from=domicile"
	setInitiateLoginURI(env, initiateURI, true)
	want := initiateURI + "&iss=" + url.QueryEscape(env.Server.URL+"/oidc")
	for _, path := range []string{tile, "/login?iss=" + url.QueryEscape(env.Provider.Issuer())} {
		b := env.NewBrowser()
		if location := followToExternalURL(env, b, env.Get(b, path)); location.String() != want {
			t.Errorf("%s ends at %s, want %s", path, location, want)
		}
	}
	b = env.NewBrowser()
	if location := followToExternalURL(env, b, submitSignInForm(env, b, "/")); location.String() != want {
		t.Errorf("the sign-in page ends at %s", location)
	}
	if a := env.Get(b, env.ObtainCallbackURL(b, regiontest.AppUserEmail,
		"/account/keys")); a.Header.Get("Location") != "/account/keys" {
		t.Errorf("a sign-in for one of our own pages ends at %s", a.Header.Get("Location"))
	}
	// An old authorization request restarts at the application, which has probably discarded its state. However, a
	// request with a prompt parameter is completed normally, so that the user is not prompted twice.
	returnTo := env.StartPendingRequest(env.NewBrowser())
	returnToWithPrompt := env.StartPendingRequest(env.NewBrowser(), "prompt", "select_account")
	env.Ledger.Advance(14 * time.Hour)
	b = env.NewBrowser()
	if location := followToExternalURL(env, b, submitSignInForm(env, b, returnTo)); location.String() != want {
		t.Errorf("an old request ends at %s", location)
	}
	b = env.NewBrowser()
	wantAppCallback(env, followToExternalURL(env, b, submitSignInForm(env, b, returnToWithPrompt)), "the state")
}

// The callback URL still leads to the application if the transaction cookie has expired or was already used, or if all
// cookies were lost.
func TestReturnToApp_worksAfterLateCallback(t *testing.T) {
	for name, state := range map[string]string{"short state": "the state", "long state": strings.Repeat("s", 1900)} {
		t.Run(name, func(t *testing.T) {
			env := regiontest.NewAppEnv(t, false)
			b := env.NewBrowser()
			callback := env.ObtainCallbackURL(b, regiontest.AppUserEmail, env.StartPendingRequest(b, "state", state))
			env.Ledger.Advance(25 * time.Minute) // the user is slow to complete the second factor
			wantAppCallback(env, followToExternalURL(env, b, env.Get(b, callback)), state)

			// The user clicks Back after signing in. The application has already received its response, so the page
			// only offers a link to start over in the application.
			if a := env.Get(b, callback); a.Status != http.StatusSeeOther {
				t.Errorf("back: %d\n%s", a.Status, a.Body)
			} else if a = env.Get(b, a.Header.Get("Location")); !strings.Contains(a.Body, `href="https://shop.example/"`) {
				t.Errorf("back: %d to %s\n%s", a.Status, a.Header.Get("Location"), a.Body)
			}

			// Weeks later, another browser uses a bookmark of the identity provider's sign-in page.
			env.Ledger.Advance(20 * 24 * time.Hour)
			b = env.NewBrowser()
			a := env.Get(b, callback)
			if !strings.HasPrefix(a.Header.Get("Location"), env.Provider.Issuer()) {
				t.Fatalf("%d to %q\n%s", a.Status, a.Header.Get("Location"), a.Body)
			}
			a = env.Get(b, env.AuthenticateAtIdP(b, a.Header.Get("Location"), regiontest.AppUserEmail))
			if a = env.Get(b, a.Header.Get("Location")); !strings.Contains(a.Body, `href="https://shop.example/"`) {
				t.Errorf("a bookmark: %d to %s\n%s", a.Status, a.Header.Get("Location"), a.Body)
			}
		})
	}
}

// Cookies must stay small even if five tabs have pending sign-ins with long state values. Each tab must still return to
// the application.
func TestReturnToApp_keepsCookiesSmall(t *testing.T) {
	for _, length := range []int{1000, 2000} {
		env := regiontest.NewAppEnv(t, false)
		b := env.NewBrowser()
		var callbacks []string
		for range 5 {
			returnTo := env.StartPendingRequest(b, "state", strings.Repeat("s", length))
			callbacks = append(callbacks, env.ObtainCallbackURL(b, regiontest.AppUserEmail, returnTo))
			checkCookieSize(env, b, "/login")
			checkCookieSize(env, b, callbacks[0])
		}
		for _, callback := range callbacks {
			wantAppCallback(env, followToExternalURL(env, b, env.Get(b, callback)), strings.Repeat("s", length))
		}
	}
}

// The application's prompt=login still applies after the sign-in transaction has expired.
func TestReturnToApp_keepsPromptAfterTransactionExpires(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.Ledger.Stop(env.Ledger.Now())
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	env.Ledger.Advance(time.Hour)
	callback := env.ObtainCallbackURL(b, regiontest.AppUserEmail, env.StartPendingRequest(b, "prompt", "login"))
	env.Ledger.Advance(11 * time.Minute)
	retry := env.Get(b, callback)
	// The existing session does not satisfy the request, so the browser must be sent to sign in again.
	location := regiontest.MustParseURL(t, retry.Header.Get("Location"))
	for range 3 {
		if strings.HasPrefix(location.String(), env.Provider.Issuer()) || location.Path == "/login" {
			break
		}
		location = regiontest.MustParseURL(t, env.Get(b, location.String()).Header.Get("Location"))
	}
	if location.Path == "/login" {
		location = regiontest.MustParseURL(t, submitSignInForm(env, b, location.Query().Get("return_to")).Header.Get("Location"))
	}
	if location.Query().Get("prompt") != "login" {
		t.Fatalf("the next attempt lacks prompt=login: %s", location)
	}
	end := followToExternalURL(env, b, env.Get(b, env.AuthenticateAtIdP(b, location.String(), regiontest.AppUserEmail)))
	wantAppCallback(env, end, "the state")
	checkRecentAuthTime(env, end.Query().Get("code"))
}

// After a recoverable failure, the sign-in is retried once automatically. The user gets a session without seeing an
// error page or having to click anything.
func TestSignIn_retriesSilently(t *testing.T) {
	t.Run("Keycloak's authentication_expired", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		b := env.NewBrowser()
		callback := regiontest.MustParseURL(t, env.ObtainCallbackURL(b, regiontest.AppUserEmail, env.StartPendingRequest(b)))
		callback.RawQuery = regiontest.WithOverrides(callback.Query(), "code", "", "error", "temporarily_unavailable",
			"error_description", "authentication_expired").Encode()
		wantAppCallback(env, followToExternalURL(env, b, env.Get(b, callback.String())), "the state")
	})
	t.Run("a double click at the provider", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		b := env.NewBrowser()
		callback := env.ObtainCallbackURL(b, regiontest.AppUserEmail, env.StartPendingRequest(b))
		twin := env.CloneBrowser(b) // the clone receives the first response, so the original browser never sees it
		if a := env.Get(twin, callback); a.Status != http.StatusSeeOther {
			t.Fatalf("first callback: %d", a.Status)
		}
		env.ActiveNode.Store(1)
		wantAppCallback(env, followToExternalURL(env, b, env.Get(b, callback)), "the state")
	})
	t.Run("a browser that prefetches", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		b := env.NewBrowser()
		callback := env.ObtainCallbackURL(b, regiontest.AppUserEmail, env.StartPendingRequest(b))
		for _, purpose := range []string{"prefetch", "prefetch;prerender"} {
			a := env.Do(b, http.MethodGet, callback, nil, "Sec-Purpose", purpose)
			if a.Status != http.StatusTooEarly || len(a.Header.Values("Set-Cookie")) != 0 {
				t.Errorf("%s: %d %v", purpose, a.Status, a.Header)
			}
		}
		if n := env.Provider.CountRequests(oidctest.EndpointToken); n != 0 {
			t.Errorf("%d codes were used", n)
		}
		wantAppCallback(env, followToExternalURL(env, b, env.Get(b, callback)), "the state")
	})
	t.Run("once only", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		b := env.NewBrowser()
		expired := func(callback string) regiontest.Reply {
			u := regiontest.MustParseURL(t, callback)
			u.RawQuery = regiontest.WithOverrides(u.Query(), "code", "", "error", "temporarily_unavailable", "error_description",
				"authentication_expired").Encode()
			return env.Get(b, u.String())
		}
		a := expired(env.ObtainCallbackURL(b, regiontest.AppUserEmail, "/"))
		if a.Status != http.StatusSeeOther {
			t.Fatalf("first callback: %d", a.Status)
		}
		a = expired(env.AuthenticateAtIdP(b, a.Header.Get("Location"), regiontest.AppUserEmail))
		env.WantRefusal(b, a, oidc.ReasonProviderExpired)
		if !strings.Contains(a.Body, `action="/login/start"`) {
			t.Errorf("the page offers no retry:\n%s", a.Body)
		}
	})
}

// If the browser does not store cookies, the sign-in is retried once to rule out other causes. The page then explains
// that cookies are required.
func TestRefusalPage_explainsMissingCookies(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	callback := env.ObtainCallbackURL(env.NewBrowser(), regiontest.AppUserEmail, env.StartPendingRequest(env.NewBrowser()))
	a := env.Get(env.NewBrowser(), callback)
	if a.Status != http.StatusSeeOther {
		t.Fatalf("first callback: %d", a.Status)
	}
	a = env.Get(env.NewBrowser(), env.AuthenticateAtIdP(env.NewBrowser(), a.Header.Get("Location"), regiontest.AppUserEmail))
	env.WantRefusal(env.NewBrowser(), a, oidc.ReasonNoCookies)
	if !strings.Contains(a.Body, "Cookies are required") || !strings.Contains(a.Body, "/login") {
		t.Errorf("%s", a.Body)
	}
	a = env.Do(env.NewBrowser(), http.MethodPost, "/login/local/code", url.Values{"code": {"12345678"}})
	if !strings.Contains(a.Body, "Cookies are required") {
		t.Errorf("with an emailed code: %s", a.Body)
	}
}

// A user who signed in with the wrong account can choose another one and return to the application. If the identity
// provider ignores prompt=select_account, the next attempt uses prompt=login.
func TestRefusalPage_offersToSwitchAccounts(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.Tenant.AddIdPUser("private", "private@acme.example", nil)
	b := env.NewBrowser()
	authURL, _ := env.StartSignIn(b, url.Values{"email": {"private@acme.example"}, "return_to": {env.StartPendingRequest(b)}})
	a := env.Get(b, env.AuthenticateAtIdP(b, authURL, "private@acme.example"))
	env.WantRefusal(b, a, oidc.ReasonNotProvisioned)
	for _, prompt := range []string{"select_account", "login"} {
		form := regiontest.FindHiddenFormFields(t, a.Body, "another")
		a = env.Do(b, http.MethodPost, "/login/start", form)
		if to := regiontest.MustParseURL(t, a.Header.Get("Location")); to.Query().Get("prompt") != prompt ||
			to.Query().Get("login_hint") != "" {
			t.Fatalf("want prompt=%s: %d to %s", prompt, a.Status, to)
		}
		if prompt == "select_account" {
			a = env.Get(b, env.AuthenticateAtIdP(b, a.Header.Get("Location"), "private@acme.example"))
		}
	}
	wantAppCallback(env, followToExternalURL(env, b,
		env.Get(b, env.AuthenticateAtIdP(b, a.Header.Get("Location"), regiontest.AppUserEmail))), "the state")
}

// Unprovisioned and deactivated users see the same message, which must be accurate in both cases.
func TestRefusalPage_hidesWhetherUserExists(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	env.Tenant.AddIdPUser("outsider", "outsider@acme.example", nil)
	deactivateAppUser(env)
	var pages []string
	for email, reason := range map[string]oidc.Reason{
		regiontest.AppUserEmail: oidc.ReasonInactive, "outsider@acme.example": oidc.ReasonNotProvisioned,
	} {
		b := env.NewBrowser()
		a := env.SignIn(b, email)
		env.WantRefusal(b, a, reason)
		text, _, _ := strings.Cut(a.Body, "<form")
		pages = append(pages, strings.ReplaceAll(text, email, "")) // the page names the account that was used
		if strings.Contains(a.Body, "assigned") {
			t.Errorf("%s", a.Body)
		}
	}
	if pages[0] != pages[1] {
		t.Errorf("%s\ndiffers from\n%s", pages[0], pages[1])
	}
}

// Every sign-in page preserves the return URL, even a long one, so that users without an identity provider also return
// to the application.
func TestSignInPages_preserveReturnURL(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	returnTo := env.StartPendingRequest(b, "state", strings.Repeat("s", 1900))
	hiddenInput := `name="return_to" value="` + returnTo + `"`
	page := env.Get(b, "/login?return_to="+url.QueryEscape(returnTo))
	if !strings.Contains(page.Body, hiddenInput) || !strings.Contains(page.Body, "Back to the application") {
		t.Errorf("the sign-in page:\n%s", page.Body)
	}
	for _, path := range []string{"/login/local", "/login/local/code", "/login/emergency", "/login/acme"} {
		page := env.Get(b, path+"?return_to="+url.QueryEscape(returnTo))
		if !strings.Contains(page.Body, hiddenInput) {
			t.Errorf("%s loses the return URL:\n%s", path, page.Body)
		}
		checkCookieSize(env, b, path)
	}
	if a := env.Get(b, returnTo+"&abandon=yes"); regiontest.MustParseURL(t,
		a.Header.Get("Location")).Query().Get("error") != "access_denied" {
		t.Errorf("returning without signing in: %d to %s", a.Status, a.Header.Get("Location"))
	}
}

// A forged or malformed return URL never leads to another site.
func TestReturnToApp_ignoresForgedReturnURLs(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	for _, path := range []string{
		"/login/back/x", "/login/back/x?app=nobody", "/login/back/x?app=%3Cscript%3E&max_age=-1",
		"/login/back/" + strings.Repeat("x", 3000),
		"/login/back/x?%zz",
	} {
		if a := env.Get(b, path); a.Status != http.StatusSeeOther || a.Header.Get("Location") != "/" {
			t.Errorf("%s: %d to %q", path, a.Status, a.Header.Get("Location"))
		}
	}
	u := env.ServerURL().JoinPath("/login/back/x")
	for _, planted := range []string{"https://evil.example/", "//evil.example", "/%2fevil.example", ""} {
		b.SetCookies(u, []*http.Cookie{{Name: "__Secure-domicile_way", Value: planted, Path: "/login/back/x", Secure: true}})
		if a := env.Get(b, "/login/back/x"); a.Header.Get("Location") != "/" {
			t.Errorf("%q redirects to %q", planted, a.Header.Get("Location"))
		}
	}
	for _, resume := range []string{"", "x", strings.Repeat("x", 5000)} {
		if a := env.Get(b, apps.PathAuthorize+"?resume="+resume); a.Status != http.StatusBadRequest ||
			!strings.Contains(a.Body, `href="/"`) {
			t.Errorf("%d\n%s", a.Status, a.Body)
		}
	}
}

// Email addresses that are typed or pasted in common formats lead to the correct identity provider. A mistyped address
// stays in the form, so that the user can correct it.
func TestSignIn_acceptsPastedEmailAddresses(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	e.AddTenant("acme", "acme.example", "xn--bcher-kva.example")
	for _, input := range []string{
		"alice@bücher.example", "Alice <alice@acme.example>", "mailto:alice@acme.example", "alice@acme.example.",
		"alice@acme.example,",
		"alice＠acme.example", " alice@acme.example ",
	} {
		authURL, page := e.StartSignIn(e.NewBrowser(), url.Values{"email": {input}})
		if hint := regiontest.MustParseURL(t, authURL).Query().Get("login_hint"); directory.EmailDomain(hint) == "" ||
			!strings.HasPrefix(hint, "alice@") {
			t.Errorf("%q: %d to %q", input, page.Status, authURL)
		}
	}
	if authURL, _ := e.StartSignIn(e.NewBrowser(), url.Values{"organization": {e.Server.URL + "/login/Acme/"}}); authURL == "" {
		t.Error("a sign-in URL entered as the organization's name did not start a sign-in")
	}
	_, page := e.StartSignIn(e.NewBrowser(), url.Values{"email": {`al"ice@acne.example`}})
	if page.Status != http.StatusNotFound || !strings.Contains(page.Body, `value="al&#34;ice@acne.example"`) {
		t.Errorf("the address is lost: %d\n%s", page.Status, page.Body)
	}
	if page := e.Get(e.NewBrowser(), "/login?login_hint=alice%40acme.example"); !strings.Contains(page.Body,
		`value="alice@acme.example"`) {
		t.Errorf("the login hint from another region is lost:\n%s", page.Body)
	}
}
