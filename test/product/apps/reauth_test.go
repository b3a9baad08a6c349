package apps_test

import (
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// signInAndResume signs in at the identity provider and then opens returnTo to resume the pending authorization
// request. It returns the response.
func signInAndResume(env *regiontest.AppEnv, b *oidctest.Browser, idpURL *url.URL, returnTo string) regiontest.Reply {
	env.Env.T.Helper()
	resp := env.Get(b, env.AuthenticateAtIdP(b, idpURL.String(), regiontest.AppUserEmail))
	if resp.Status != http.StatusSeeOther {
		env.Env.T.Fatalf("the sign-in ended with %d\n%s", resp.Status, resp.Body)
	}
	return env.Get(b, returnTo)
}

// redeemCodeForAuthTime redeems an authorization code and returns the auth_time claim of the ID token.
func redeemCodeForAuthTime(env *regiontest.AppEnv, code string) time.Time {
	env.Env.T.Helper()
	_, token := env.RedeemCode(code)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	if err != nil {
		env.Env.T.Fatal(err)
	}
	var claims struct {
		AuthTime int64 `json:"auth_time"`
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		env.Env.T.Fatal(err)
	}
	return time.Unix(claims.AuthTime, 0)
}

// checkRecentAuthTime checks that the user has just authenticated. The clock must be stopped, so that real time does not count.
func checkRecentAuthTime(env *regiontest.AppEnv, code string) {
	env.Env.T.Helper()
	if age := env.Ledger.Now().Sub(redeemCodeForAuthTime(env, code)); age > 5*time.Second || age < -5*time.Second {
		env.Env.T.Errorf("the auth_time of the ID token is %s old", age)
	}
}

// An application's prompt and max_age parameters are forwarded to the identity provider. The identity provider must ask
// for the password again despite its existing session, and the ID token must have the new auth_time. One node starts
// the sign-in, and the other handles the authorization request and the callback.
func TestApps_forwardsPromptAndMaxAge(t *testing.T) {
	for name, test := range map[string]struct {
		connSettings   directory.ConnectionSettings
		pairs          []string
		prompt, maxAge string
	}{
		"prompt=login": {pairs: []string{"prompt", "login"}, prompt: "login"},
		"max_age":      {pairs: []string{"max_age", "600"}, maxAge: "600"},
		"max_age=0":    {pairs: []string{"max_age", "0"}, prompt: "login"},
		"both": {
			pairs: []string{"prompt", "login", "max_age", "600"}, prompt: "login", maxAge: "600",
		},
		"select_account": {pairs: []string{"prompt", "select_account"}, prompt: "select_account"},
		"stricter than the connection": {
			directory.ConnectionSettings{Prompt: "select_account", MaxAge: 1800},
			[]string{"prompt", "login", "max_age", "60"}, "login", "60",
		},
		"less strict than the connection": {
			directory.ConnectionSettings{Prompt: "login", MaxAge: 30},
			[]string{"prompt", "select_account", "max_age", "600"}, "login", "30",
		},
		"nothing, to the connection": {
			directory.ConnectionSettings{Prompt: "login", MaxAge: 30}, []string{"id_token_hint", ""}, "login", "30",
		},
	} {
		t.Run(name, func(t *testing.T) {
			env := regiontest.NewAppEnv(t, false)
			env.Ledger.Stop(env.Ledger.Now())
			test.connSettings.AuthMethod = directory.AuthBasic
			env.Settings = test.connSettings
			env.PutConnection(true)
			b := env.NewSignedInBrowser(regiontest.AppUserEmail)
			env.Ledger.Advance(time.Hour)
			if name == "nothing, to the connection" {
				// The signed-in browser gets a code right away, but a new browser must sign in.
				env.ObtainCode(b, test.pairs...)
				b = env.NewBrowser()
			}
			returnTo := env.StartPendingRequest(b, test.pairs...)
			env.ActiveNode.Store(1)
			idpURL := env.StartSignInWithReturnURL(b, returnTo)
			if q := idpURL.Query(); q.Get("prompt") != test.prompt || q.Get("max_age") != test.maxAge {
				t.Errorf("the identity provider received prompt %q, max_age %q", q.Get("prompt"), q.Get("max_age"))
			}
			if hint := idpURL.Query().Get("login_hint"); (hint == "") != (strings.Contains(strings.Join(test.pairs,
				" "), "select_account")) {
				t.Errorf("login_hint %q", hint)
			}
			env.ActiveNode.Store(0)
			checkRecentAuthTime(env, env.AppCallbackParams(signInAndResume(env, b, idpURL, returnTo)).Get("code"))
		})
	}
}

// A session that satisfies max_age is reused without a new sign-in.
func TestApps_reusesSessionWithinMaxAge(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewSignedInBrowser(regiontest.AppUserEmail)
	env.Ledger.Advance(time.Hour)
	env.ObtainCode(b, "max_age", "3700")
	env.ObtainCode(b, "max_age", "3700", "prompt", "none")
	for _, pairs := range [][]string{{"max_age", "3500", "prompt", "none"}, {"max_age", "0", "prompt", "none"}} {
		if params := env.AppCallbackParams(env.Get(b, env.AuthorizePath(pairs...))); params.Get("error") != "login_required" {
			t.Errorf("%v: %v", pairs, params)
		}
	}
}

// A user could remove the reauthentication requirement from a URL, a form or the request to the identity provider. The
// sign-in then still creates a session, but the application must not receive an authorization code.
func TestApps_reauthenticationCannotBeBypassed(t *testing.T) {
	for name, test := range map[string]struct {
		fault oidctest.Fault
		run   func(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply
	}{
		"different return URL": {"", func(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply {
			return signInAndResume(env, b, env.StartSignInWithReturnURL(b, "/"), returnTo)
		}},
		"different return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply {
				return signInAndResume(env, b, env.StartSignInWithReturnURL(b, "/"), returnTo)
			},
		},
		"modified return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply {
				return signInAndResume(env, b, env.StartSignInWithReturnURL(b, returnTo+"&x=1"), returnTo)
			},
		},
		"prompt removed from the IdP request": {"",
			func(env *regiontest.AppEnv, b *oidctest.Browser, returnTo string) regiontest.Reply {
				idpURL := env.StartSignInWithReturnURL(b, returnTo)
				q := idpURL.Query()
				q.Del("prompt")
				idpURL.RawQuery = q.Encode()
				return signInAndResume(env, b, idpURL, returnTo)
			}},
	} {
		t.Run(name, func(t *testing.T) {
			env := regiontest.NewAppEnv(t, false)
			b := env.NewSignedInBrowser(regiontest.AppUserEmail)
			env.Ledger.Advance(time.Hour)
			returnTo := env.StartPendingRequest(b, "prompt", "login")
			if test.fault != "" {
				env.ConfigureIdP("", test.fault)
			}
			if params := env.AppCallbackParams(test.run(env, b, returnTo)); params.Get("error") != "login_required" ||
				params.Get("code") != "" {
				t.Errorf("the application received %v", params)
			}
		})
	}
}

// If the identity provider does not return auth_time, we force reauthentication with prompt=login. A max_age request
// then takes two round trips to the identity provider, but never more.
func TestApps_forcesSignInWhenAuthTimeIsMissing(t *testing.T) {
	t.Run("prompt=login", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		env.Ledger.Stop(env.Ledger.Now())
		env.ConfigureIdP("", oidctest.AuthTimeMissing)
		b := env.NewSignedInBrowser(regiontest.AppUserEmail)
		env.Ledger.Advance(time.Hour)
		returnTo := env.StartPendingRequest(b, "prompt", "login")
		checkRecentAuthTime(env, env.AppCallbackParams(signInAndResume(env, b, env.StartSignInWithReturnURL(b, returnTo),
			returnTo)).Get("code"))
	})
	t.Run("max_age", func(t *testing.T) {
		env := regiontest.NewAppEnv(t, false)
		env.Ledger.Stop(env.Ledger.Now())
		env.ConfigureIdP("", oidctest.AuthTimeMissing)
		b := env.NewBrowser()
		returnTo := env.StartPendingRequest(b, "max_age", "600")
		secondReturnTo := env.WantSignInRedirect(signInAndResume(env, b, env.StartSignInWithReturnURL(b, returnTo), returnTo))
		idpURL := env.StartSignInWithReturnURL(b, secondReturnTo)
		if idpURL.Query().Get("prompt") != "login" {
			t.Fatalf("the identity provider received %v", idpURL.Query())
		}
		checkRecentAuthTime(env, env.AppCallbackParams(signInAndResume(env, b, idpURL, secondReturnTo)).Get("code"))
		env.ObtainCode(b, "max_age", "600")
		// A browser that skips the second round trip gets no code.
		b = env.NewBrowser()
		returnTo = env.StartPendingRequest(b, "max_age", "600")
		secondReturnTo = env.WantSignInRedirect(signInAndResume(env, b, env.StartSignInWithReturnURL(b, returnTo), returnTo))
		if params := env.AppCallbackParams(signInAndResume(env, b, env.StartSignInWithReturnURL(b, "/"),
			secondReturnTo)); params.Get("error") != "login_required" {
			t.Errorf("the application received %v", params)
		}
	})
}

// Google supports neither prompt=login nor auth_time, so we send prompt=select_account instead. Selecting an account
// does not count as reauthentication, so the application must receive a login_required error. The user must not be left
// on a Google page.
func TestApps_cannotForceGoogleReauthentication(t *testing.T) {
	for name, test := range map[string]struct {
		connPrompt string // the connection's prompt setting
		pairs      []string
		prompts    []string // prompt that the identity provider receives in each round trip
	}{
		"prompt=login":                 {"", []string{"prompt", "login"}, []string{"select_account"}},
		"max_age":                      {"", []string{"max_age", "600"}, []string{"", "select_account"}},
		"max_age=0":                    {"consent", []string{"max_age", "0"}, []string{"select_account"}},
		"connection with prompt=login": {"login", []string{"max_age", "600"}, []string{"select_account", "select_account"}},
	} {
		t.Run(name, func(t *testing.T) {
			p := regiontest.NewKnownIdPEnv(t, "https://accounts.google.com", "acme.example")
			p.Settings.Prompt = test.connPrompt
			p.PutConnection(true)
			p.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.AuthTimeMissing, oidctest.IssNotSupported}})
			p.AddUser(directory.SourceSCIM, regiontest.AppUserEmail, regiontest.AppUserEmail)
			p.AddIdPUser("sub", regiontest.AppUserEmail, map[string]any{"hd": "acme.example"})
			env := &regiontest.AppEnv{Env: p.Env, Tenant: p.Tenant, App: "shop"}
			env.AddSigningKey()
			env.RegisterApp("shop", regiontest.ShopSecret, "", regiontest.ShopCallback)

			b := p.NewBrowser()
			returnTo := env.StartPendingRequest(b, test.pairs...)
			var last regiontest.Reply
			for round, prompt := range test.prompts {
				if round > 0 {
					returnTo = env.WantSignInRedirect(last)
				}
				idpURL := env.StartSignInWithReturnURL(b, returnTo)
				if got := idpURL.Query().Get("prompt"); got != prompt {
					t.Errorf("the identity provider received prompt %q, want %q", got, prompt)
				}
				last = signInAndResume(env, b, idpURL, returnTo)
			}
			if params := env.AppCallbackParams(last); params.Get("error") != "login_required" || params.Get("code") != "" {
				t.Errorf("the application received %v", params)
			}
			env.ObtainCode(b) // the sign-in itself succeeded
		})
	}
}

// If the identity provider refuses the sign-in, the error page lets the user retry or return to the application. A
// retry uses the same application and prompt. The existing session stays valid.
func TestApps_offersRetryAfterRefusedReauthentication(t *testing.T) {
	for _, mode := range []directory.ResponseMode{directory.ResponseQuery, directory.ResponseFormPost} {
		t.Run(string(mode), func(t *testing.T) {
			env := regiontest.NewAppEnv(t, false)
			b := env.NewSignedInBrowser(regiontest.AppUserEmail)
			env.Settings.ResponseMode = mode
			env.PutConnection(true)
			checkRefusedReauthentication(t, env, b)
		})
	}
}

func checkRefusedReauthentication(t *testing.T, env *regiontest.AppEnv, b *oidctest.Browser) {
	t.Helper()
	returnTo := env.StartPendingRequest(b, "prompt", "login")
	env.Provider.SetFaults(oidctest.Faults{Once: []oidctest.Fault{oidctest.ResponseError}})
	page := env.Env.CompleteSignIn(b, env.StartSignInWithReturnURL(b, returnTo).String(), regiontest.AppUserEmail)
	form := regiontest.FindHiddenFormFields(t, page.Body, "connection")
	abandonURL := form.Get("return_to") + "&abandon=yes"
	if page.Status != http.StatusForbidden ||
		!strings.Contains(page.Body, strings.ReplaceAll(`<a href="`+abandonURL+`">`, "&", "&amp;")) {
		t.Fatalf("%d\n%s", page.Status, page.Body)
	}
	idpURL, _ := env.StartSignIn(b, form)
	if query := regiontest.MustParseURL(t, idpURL).Query(); query.Get("prompt") != "login" {
		t.Errorf("on the retry, the identity provider received %v", query)
	}
	if params := env.AppCallbackParams(env.Get(b,
		env.Get(b, abandonURL).Header.Get("Location"))); params.Get("error") != "access_denied" || params.Get("code") != "" {
		t.Errorf("the application received %v", params)
	}
	if a := env.Get(b, abandonURL); !strings.Contains(a.Body, `href="https://shop.example/"`) {
		t.Errorf("abandoning the request again: %d to %s", a.Status, a.Header.Get("Location"))
	}
	env.ObtainCode(b)
}

// A mistyped email address does not discard the application's pending request.
func TestApps_keepsRequestAfterMistypedEmail(t *testing.T) {
	env := regiontest.NewAppEnv(t, false)
	b := env.NewBrowser()
	returnTo := env.StartPendingRequest(b)
	_, page := env.StartSignIn(b, url.Values{"email": {"rosa@acne.example"}, "return_to": {returnTo}})
	if page.Status != http.StatusNotFound || !strings.Contains(page.Body, `name="return_to" value="`+returnTo+`"`) {
		t.Errorf("%d\n%s", page.Status, page.Body)
	}
}
