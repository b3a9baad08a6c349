package httpapi_test

import (
	"cmp"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/directory"
	"domicile/oidc/apps"
	"domicile/oidc/oidctest"
)

// startPendingRequest sends an authorization request that requires a new sign-in, and returns the URL that resumes the
// request afterward.
func (env *appEnv) startPendingRequest(b *oidctest.Browser, pairs ...string) string {
	env.testEnv.t.Helper()
	a := env.get(b, env.authorizePath(pairs...))
	return env.wantSignInRedirect(a)
}

// wantSignInRedirect checks that the response redirects to the sign-in page, and returns the URL that resumes the
// pending authorization request.
func (env *appEnv) wantSignInRedirect(a reply) string {
	env.testEnv.t.Helper()
	location := mustParseURL(env.testEnv.t, a.header.Get("Location"))
	returnTo := cmp.Or(location.Query().Get("return_to"), location.Query().Get("target_link_uri"))
	if a.status != http.StatusSeeOther || !strings.HasPrefix(location.Path, "/login") ||
		!strings.HasPrefix(returnTo, apps.PathAuthorize+"?resume=") {
		env.testEnv.t.Fatalf("%d to %s\n%s", a.status, location, a.body)
	}
	return returnTo
}

// startSignInWithReturnURL starts a sign-in with the given return URL, and returns the identity provider's authorization
// URL.
func (env *appEnv) startSignInWithReturnURL(b *oidctest.Browser, returnTo string) *url.URL {
	env.testEnv.t.Helper()
	idpURL, page := env.startSignIn(b, url.Values{"email": {appUserEmail}, "return_to": {returnTo}})
	if idpURL == "" {
		env.testEnv.t.Fatalf("%d\n%s", page.status, page.body)
	}
	return mustParseURL(env.testEnv.t, idpURL)
}

// signInAndResume signs in at the identity provider and then opens returnTo to resume the pending authorization
// request. It returns the response.
func (env *appEnv) signInAndResume(b *oidctest.Browser, idpURL *url.URL, returnTo string) reply {
	env.testEnv.t.Helper()
	resp := env.get(b, env.authenticateAtIdP(b, idpURL.String(), appUserEmail))
	if resp.status != http.StatusSeeOther {
		env.testEnv.t.Fatalf("the sign-in ended with %d\n%s", resp.status, resp.body)
	}
	return env.get(b, returnTo)
}

// redeemCodeForAuthTime redeems an authorization code and returns the auth_time claim of the ID token.
func (env *appEnv) redeemCodeForAuthTime(code string) time.Time {
	env.testEnv.t.Helper()
	_, token := env.redeemCode(code)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	if err != nil {
		env.testEnv.t.Fatal(err)
	}
	var claims struct {
		AuthTime int64 `json:"auth_time"`
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		env.testEnv.t.Fatal(err)
	}
	return time.Unix(claims.AuthTime, 0)
}

func (env *appEnv) checkRecentAuthTime(code string) {
	env.testEnv.t.Helper()
	if age := env.ledger.Now().Sub(env.redeemCodeForAuthTime(code)); age > 5*time.Second || age < -5*time.Second {
		env.testEnv.t.Errorf("the auth_time of the ID token is %s old", age)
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
			env := newAppEnv(t, false)
			test.connSettings.AuthMethod = directory.AuthBasic
			env.settings = test.connSettings
			env.putConnection(true)
			b := env.newSignedInBrowser(appUserEmail)
			env.ledger.Advance(time.Hour)
			if name == "nothing, to the connection" {
				// The signed-in browser gets a code right away, but a new browser must sign in.
				env.obtainCode(b, test.pairs...)
				b = env.newBrowser()
			}
			returnTo := env.startPendingRequest(b, test.pairs...)
			env.activeNode.Store(1)
			idpURL := env.startSignInWithReturnURL(b, returnTo)
			if q := idpURL.Query(); q.Get("prompt") != test.prompt || q.Get("max_age") != test.maxAge {
				t.Errorf("the identity provider received prompt %q, max_age %q", q.Get("prompt"), q.Get("max_age"))
			}
			if hint := idpURL.Query().Get("login_hint"); (hint == "") != (strings.Contains(strings.Join(test.pairs,
				" "), "select_account")) {
				t.Errorf("login_hint %q", hint)
			}
			env.activeNode.Store(0)
			env.checkRecentAuthTime(env.appCallbackParams(env.signInAndResume(b, idpURL, returnTo)).Get("code"))
		})
	}
}

// A session that satisfies max_age is reused without a new sign-in.
func TestApps_reusesSessionWithinMaxAge(t *testing.T) {
	env := newAppEnv(t, false)
	b := env.newSignedInBrowser(appUserEmail)
	env.ledger.Advance(time.Hour)
	env.obtainCode(b, "max_age", "3700")
	env.obtainCode(b, "max_age", "3700", "prompt", "none")
	for _, pairs := range [][]string{{"max_age", "3500", "prompt", "none"}, {"max_age", "0", "prompt", "none"}} {
		if params := env.appCallbackParams(env.get(b, env.authorizePath(pairs...))); params.Get("error") != "login_required" {
			t.Errorf("%v: %v", pairs, params)
		}
	}
}

// A user could remove the reauthentication requirement from a URL, a form or the request to the identity provider. The
// sign-in then still creates a session, but the application must not receive an authorization code.
func TestApps_reauthenticationCannotBeBypassed(t *testing.T) {
	for name, test := range map[string]struct {
		fault oidctest.Fault
		run   func(env *appEnv, b *oidctest.Browser, returnTo string) reply
	}{
		"different return URL": {"", func(env *appEnv, b *oidctest.Browser, returnTo string) reply {
			return env.signInAndResume(b, env.startSignInWithReturnURL(b, "/"), returnTo)
		}},
		"different return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(env *appEnv, b *oidctest.Browser, returnTo string) reply {
				return env.signInAndResume(b, env.startSignInWithReturnURL(b, "/"), returnTo)
			},
		},
		"modified return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(env *appEnv, b *oidctest.Browser, returnTo string) reply {
				return env.signInAndResume(b, env.startSignInWithReturnURL(b, returnTo+"&x=1"), returnTo)
			},
		},
		"prompt removed from the IdP request": {"", func(env *appEnv, b *oidctest.Browser, returnTo string) reply {
			idpURL := env.startSignInWithReturnURL(b, returnTo)
			q := idpURL.Query()
			q.Del("prompt")
			idpURL.RawQuery = q.Encode()
			return env.signInAndResume(b, idpURL, returnTo)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			env := newAppEnv(t, false)
			b := env.newSignedInBrowser(appUserEmail)
			env.ledger.Advance(time.Hour)
			returnTo := env.startPendingRequest(b, "prompt", "login")
			if test.fault != "" {
				env.configureIdP("", test.fault)
			}
			if params := env.appCallbackParams(test.run(env, b, returnTo)); params.Get("error") != "login_required" ||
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
		env := newAppEnv(t, false)
		env.configureIdP("", oidctest.AuthTimeMissing)
		b := env.newSignedInBrowser(appUserEmail)
		env.ledger.Advance(time.Hour)
		returnTo := env.startPendingRequest(b, "prompt", "login")
		env.checkRecentAuthTime(env.appCallbackParams(env.signInAndResume(b, env.startSignInWithReturnURL(b, returnTo),
			returnTo)).Get("code"))
	})
	t.Run("max_age", func(t *testing.T) {
		env := newAppEnv(t, false)
		env.configureIdP("", oidctest.AuthTimeMissing)
		b := env.newBrowser()
		returnTo := env.startPendingRequest(b, "max_age", "600")
		secondReturnTo := env.wantSignInRedirect(env.signInAndResume(b, env.startSignInWithReturnURL(b, returnTo), returnTo))
		idpURL := env.startSignInWithReturnURL(b, secondReturnTo)
		if idpURL.Query().Get("prompt") != "login" {
			t.Fatalf("the identity provider received %v", idpURL.Query())
		}
		env.checkRecentAuthTime(env.appCallbackParams(env.signInAndResume(b, idpURL, secondReturnTo)).Get("code"))
		env.obtainCode(b, "max_age", "600")
		// A browser that skips the second round trip gets no code.
		b = env.newBrowser()
		returnTo = env.startPendingRequest(b, "max_age", "600")
		secondReturnTo = env.wantSignInRedirect(env.signInAndResume(b, env.startSignInWithReturnURL(b, returnTo), returnTo))
		if params := env.appCallbackParams(env.signInAndResume(b, env.startSignInWithReturnURL(b, "/"),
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
			p := newKnownIdPEnv(t, "https://accounts.google.com", "acme.example")
			p.settings.Prompt = test.connPrompt
			p.putConnection(true)
			p.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.AuthTimeMissing, oidctest.IssNotSupported}})
			p.addUser(directory.SourceSCIM, appUserEmail, appUserEmail)
			p.addIdPUser("sub", appUserEmail, map[string]any{"hd": "acme.example"})
			env := &appEnv{testEnv: p.testEnv, tenant: p.tenant, app: "shop"}
			env.addSigningKey()
			env.registerApp("shop", shopSecret, "", shopCallback)

			b := p.newBrowser()
			returnTo := env.startPendingRequest(b, test.pairs...)
			var last reply
			for round, prompt := range test.prompts {
				if round > 0 {
					returnTo = env.wantSignInRedirect(last)
				}
				idpURL := env.startSignInWithReturnURL(b, returnTo)
				if got := idpURL.Query().Get("prompt"); got != prompt {
					t.Errorf("the identity provider received prompt %q, want %q", got, prompt)
				}
				last = env.signInAndResume(b, idpURL, returnTo)
			}
			if params := env.appCallbackParams(last); params.Get("error") != "login_required" || params.Get("code") != "" {
				t.Errorf("the application received %v", params)
			}
			env.obtainCode(b) // the sign-in itself succeeded
		})
	}
}

// If the identity provider refuses the sign-in, the error page lets the user retry or return to the application. A
// retry uses the same application and prompt. The existing session stays valid.
func TestApps_offersRetryAfterRefusedReauthentication(t *testing.T) {
	for _, mode := range []directory.ResponseMode{directory.ResponseQuery, directory.ResponseFormPost} {
		t.Run(string(mode), func(t *testing.T) {
			env := newAppEnv(t, false)
			b := env.newSignedInBrowser(appUserEmail)
			env.settings.ResponseMode = mode
			env.putConnection(true)
			checkRefusedReauthentication(t, env, b)
		})
	}
}

func checkRefusedReauthentication(t *testing.T, env *appEnv, b *oidctest.Browser) {
	t.Helper()
	returnTo := env.startPendingRequest(b, "prompt", "login")
	env.provider.SetFaults(oidctest.Faults{Once: []oidctest.Fault{oidctest.ResponseError}})
	page := env.testEnv.completeSignIn(b, env.startSignInWithReturnURL(b, returnTo).String(), appUserEmail)
	form := findHiddenFormFields(t, page.body, "connection")
	abandonURL := form.Get("return_to") + "&abandon=yes"
	if page.status != http.StatusForbidden ||
		!strings.Contains(page.body, strings.ReplaceAll(`<a href="`+abandonURL+`">`, "&", "&amp;")) {
		t.Fatalf("%d\n%s", page.status, page.body)
	}
	idpURL, _ := env.startSignIn(b, form)
	if query := mustParseURL(t, idpURL).Query(); query.Get("prompt") != "login" {
		t.Errorf("on the retry, the identity provider received %v", query)
	}
	if params := env.appCallbackParams(env.get(b,
		env.get(b, abandonURL).header.Get("Location"))); params.Get("error") != "access_denied" || params.Get("code") != "" {
		t.Errorf("the application received %v", params)
	}
	if a := env.get(b, abandonURL); !strings.Contains(a.body, `href="https://shop.example/"`) {
		t.Errorf("abandoning the request again: %d to %s", a.status, a.header.Get("Location"))
	}
	env.obtainCode(b)
}

// A mistyped email address does not discard the application's pending request.
func TestApps_keepsRequestAfterMistypedEmail(t *testing.T) {
	env := newAppEnv(t, false)
	b := env.newBrowser()
	returnTo := env.startPendingRequest(b)
	_, page := env.startSignIn(b, url.Values{"email": {"rosa@acne.example"}, "return_to": {returnTo}})
	if page.status != http.StatusNotFound || !strings.Contains(page.body, `name="return_to" value="`+returnTo+`"`) {
		t.Errorf("%d\n%s", page.status, page.body)
	}
}
