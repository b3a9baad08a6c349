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
func (s *appEnv) startPendingRequest(b *oidctest.Browser, pairs ...string) string {
	s.testEnv.t.Helper()
	a := s.get(b, s.authorizePath(pairs...))
	return s.wantSignInRedirect(a)
}

// wantSignInRedirect checks that the response redirects to the sign-in page, and returns the URL that resumes the
// pending authorization request.
func (s *appEnv) wantSignInRedirect(a reply) string {
	s.testEnv.t.Helper()
	location := mustURL(s.testEnv.t, a.header.Get("Location"))
	returnTo := cmp.Or(location.Query().Get("return_to"), location.Query().Get("target_link_uri"))
	if a.status != http.StatusSeeOther || !strings.HasPrefix(location.Path, "/login") ||
		!strings.HasPrefix(returnTo, apps.PathAuthorize+"?resume=") {
		s.testEnv.t.Fatalf("%d to %s\n%s", a.status, location, a.body)
	}
	return returnTo
}

// startSignInReturningTo starts a sign-in that ends at returnTo, and returns the URL of the authorization request to
// the identity provider.
func (s *appEnv) startSignInReturningTo(b *oidctest.Browser, returnTo string) *url.URL {
	s.testEnv.t.Helper()
	idpURL, page := s.startSignIn(b, url.Values{"email": {appUserEmail}, "return_to": {returnTo}})
	if idpURL == "" {
		s.testEnv.t.Fatalf("%d\n%s", page.status, page.body)
	}
	return mustURL(s.testEnv.t, idpURL)
}

// signInAndResume signs in at the identity provider, resumes the pending authorization request at returnTo, and returns
// the response.
func (s *appEnv) signInAndResume(b *oidctest.Browser, idpURL *url.URL, returnTo string) reply {
	s.testEnv.t.Helper()
	resp := s.get(b, s.authenticateAtIdP(b, idpURL.String(), appUserEmail))
	if resp.status != http.StatusSeeOther {
		s.testEnv.t.Fatalf("the sign-in ended with %d\n%s", resp.status, resp.body)
	}
	return s.get(b, returnTo)
}

// authTime redeems an authorization code and returns the auth_time claim of the ID token.
func (s *appEnv) authTime(code string) time.Time {
	s.testEnv.t.Helper()
	_, token := s.redeemCode(code)
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(token, ".")[1])
	if err != nil {
		s.testEnv.t.Fatal(err)
	}
	var claims struct {
		AuthTime int64 `json:"auth_time"`
	}
	if err := json.Unmarshal(payload, &claims); err != nil {
		s.testEnv.t.Fatal(err)
	}
	return time.Unix(claims.AuthTime, 0)
}

func (s *appEnv) checkRecentAuthTime(code string) {
	s.testEnv.t.Helper()
	if age := s.ledger.Now().Sub(s.authTime(code)); age > 5*time.Second || age < -5*time.Second {
		s.testEnv.t.Errorf("the auth_time of the ID token is %s old", age)
	}
}

// An application's prompt and max_age parameters are forwarded to the identity provider, which asks for the password
// again even though the user has a session there. The ID token then has the new auth_time. The sign-in starts on a
// different node than the one that handles the authorization request and the callback.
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
			s := newAppEnv(t, false)
			test.connSettings.AuthMethod = directory.AuthBasic
			s.settings = test.connSettings
			s.putConnection(true)
			b := s.newSignedInBrowser(appUserEmail)
			s.ledger.Advance(time.Hour)
			if name == "nothing, to the connection" {
				// the signed-in browser gets a code right away, but a new browser must sign in
				s.obtainCode(b, test.pairs...)
				b = s.browser()
			}
			returnTo := s.startPendingRequest(b, test.pairs...)
			s.activeNode.Store(1)
			idpURL := s.startSignInReturningTo(b, returnTo)
			if q := idpURL.Query(); q.Get("prompt") != test.prompt || q.Get("max_age") != test.maxAge {
				t.Errorf("the identity provider received prompt %q, max_age %q", q.Get("prompt"), q.Get("max_age"))
			}
			if hint := idpURL.Query().Get("login_hint"); (hint == "") != (strings.Contains(strings.Join(test.pairs,
				" "), "select_account")) {
				t.Errorf("login_hint %q", hint)
			}
			s.activeNode.Store(0)
			s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, idpURL, returnTo)).Get("code"))
		})
	}
}

// A session that satisfies max_age is reused without a new sign-in.
func TestApps_reusesSessionWithinMaxAge(t *testing.T) {
	s := newAppEnv(t, false)
	b := s.newSignedInBrowser(appUserEmail)
	s.ledger.Advance(time.Hour)
	s.obtainCode(b, "max_age", "3700")
	s.obtainCode(b, "max_age", "3700", "prompt", "none")
	for _, pairs := range [][]string{{"max_age", "3500", "prompt", "none"}, {"max_age", "0", "prompt", "none"}} {
		if params := s.appCallbackParams(s.get(b, s.authorizePath(pairs...))); params.Get("error") != "login_required" {
			t.Errorf("%v: %v", pairs, params)
		}
	}
}

// A user who removes the reauthentication requirement from a URL, a form or the request to the identity provider still
// gets a session, but the application gets no code for that session.
func TestApps_reauthenticationCannotBeBypassed(t *testing.T) {
	for name, test := range map[string]struct {
		fault oidctest.Fault
		run   func(s *appEnv, b *oidctest.Browser, returnTo string) reply
	}{
		"different return URL": {"", func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
			return s.signInAndResume(b, s.startSignInReturningTo(b, "/"), returnTo)
		}},
		"different return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
				return s.signInAndResume(b, s.startSignInReturningTo(b, "/"), returnTo)
			},
		},
		"modified return URL, no auth_time": {
			oidctest.AuthTimeMissing,
			func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
				return s.signInAndResume(b, s.startSignInReturningTo(b, returnTo+"&x=1"), returnTo)
			},
		},
		"prompt removed from the IdP request": {"", func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
			idpURL := s.startSignInReturningTo(b, returnTo)
			q := idpURL.Query()
			q.Del("prompt")
			idpURL.RawQuery = q.Encode()
			return s.signInAndResume(b, idpURL, returnTo)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAppEnv(t, false)
			b := s.newSignedInBrowser(appUserEmail)
			s.ledger.Advance(time.Hour)
			returnTo := s.startPendingRequest(b, "prompt", "login")
			if test.fault != "" {
				s.configureIdP("", test.fault)
			}
			if params := s.appCallbackParams(test.run(s, b, returnTo)); params.Get("error") != "login_required" ||
				params.Get("code") != "" {
				t.Errorf("the application received %v", params)
			}
		})
	}
}

// If the identity provider does not return auth_time, it is asked to authenticate the user again with prompt=login. For
// max_age, this takes a second round trip, but never a third.
func TestApps_forcesSignInWhenAuthTimeIsMissing(t *testing.T) {
	t.Run("prompt=login", func(t *testing.T) {
		s := newAppEnv(t, false)
		s.configureIdP("", oidctest.AuthTimeMissing)
		b := s.newSignedInBrowser(appUserEmail)
		s.ledger.Advance(time.Hour)
		returnTo := s.startPendingRequest(b, "prompt", "login")
		s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo),
			returnTo)).Get("code"))
	})
	t.Run("max_age", func(t *testing.T) {
		s := newAppEnv(t, false)
		s.configureIdP("", oidctest.AuthTimeMissing)
		b := s.browser()
		returnTo := s.startPendingRequest(b, "max_age", "600")
		secondReturnTo := s.wantSignInRedirect(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo), returnTo))
		idpURL := s.startSignInReturningTo(b, secondReturnTo)
		if idpURL.Query().Get("prompt") != "login" {
			t.Fatalf("the identity provider received %v", idpURL.Query())
		}
		s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, idpURL, secondReturnTo)).Get("code"))
		s.obtainCode(b, "max_age", "600")
		// A browser that skips the second round trip gets no code.
		b = s.browser()
		returnTo = s.startPendingRequest(b, "max_age", "600")
		secondReturnTo = s.wantSignInRedirect(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo), returnTo))
		if params := s.appCallbackParams(s.signInAndResume(b, s.startSignInReturningTo(b, "/"),
			secondReturnTo)); params.Get("error") != "login_required" {
			t.Errorf("the application received %v", params)
		}
	})
}

// Google supports neither prompt=login nor auth_time, so it receives prompt=select_account instead. Selecting an
// account does not count as reauthentication. The application therefore gets login_required, and the user is not left
// on a Google page.
func TestApps_reportsThatGoogleCannotReauthenticate(t *testing.T) {
	for name, test := range map[string]struct {
		connPrompt string // prompt setting of the connection
		pairs      []string
		prompts    []string // prompt that the identity provider receives in each round trip
	}{
		"prompt=login":                 {"", []string{"prompt", "login"}, []string{"select_account"}},
		"max_age":                      {"", []string{"max_age", "600"}, []string{"", "select_account"}},
		"max_age=0":                    {"consent", []string{"max_age", "0"}, []string{"select_account"}},
		"connection with prompt=login": {"login", []string{"max_age", "600"}, []string{"select_account", "select_account"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newKnownIdPEnv(t, "https://accounts.google.com", "acme.example")
			c.settings.Prompt = test.connPrompt
			c.putConnection(true)
			c.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.AuthTimeMissing, oidctest.IssNotSupported}})
			c.addUser(directory.SourceSCIM, appUserEmail, appUserEmail)
			c.addIdPUser("sub", appUserEmail, map[string]any{"hd": "acme.example"})
			s := &appEnv{testEnv: c.testEnv, tenant: c.tenant, app: "shop"}
			s.addSigningKey()
			s.registerApp("shop", shopSecret, "", shopCallback)

			b := c.browser()
			returnTo := s.startPendingRequest(b, test.pairs...)
			var last reply
			for round, prompt := range test.prompts {
				if round > 0 {
					returnTo = s.wantSignInRedirect(last)
				}
				idpURL := s.startSignInReturningTo(b, returnTo)
				if got := idpURL.Query().Get("prompt"); got != prompt {
					t.Errorf("the identity provider received prompt %q, want %q", got, prompt)
				}
				last = s.signInAndResume(b, idpURL, returnTo)
			}
			if params := s.appCallbackParams(last); params.Get("error") != "login_required" || params.Get("code") != "" {
				t.Errorf("the application received %v", params)
			}
			s.obtainCode(b) // the sign-in itself succeeded
		})
	}
}

// If the identity provider refuses the sign-in, the error page offers two options: to retry for the same application
// with the same prompt, or to return to the application. The existing session stays valid.
func TestApps_offersRetryAfterRefusedReauthentication(t *testing.T) {
	for _, mode := range []directory.ResponseMode{directory.ResponseQuery, directory.ResponseFormPost} {
		t.Run(string(mode), func(t *testing.T) {
			s := newAppEnv(t, false)
			b := s.newSignedInBrowser(appUserEmail)
			s.settings.ResponseMode = mode
			s.putConnection(true)
			checkRefusedReauthentication(t, s, b)
		})
	}
}

func checkRefusedReauthentication(t *testing.T, s *appEnv, b *oidctest.Browser) {
	t.Helper()
	returnTo := s.startPendingRequest(b, "prompt", "login")
	s.provider.Script(oidctest.Faults{Once: []oidctest.Fault{oidctest.ResponseError}})
	page := s.testEnv.completeSignIn(b, s.startSignInReturningTo(b, returnTo).String(), appUserEmail)
	form := hiddenFieldsOfForm(t, page.body, "connection")
	abandonURL := form.Get("return_to") + "&abandon=yes"
	if page.status != http.StatusForbidden ||
		!strings.Contains(page.body, strings.ReplaceAll(`<a href="`+abandonURL+`">`, "&", "&amp;")) {
		t.Fatalf("%d\n%s", page.status, page.body)
	}
	idpURL, _ := s.startSignIn(b, form)
	if query := mustURL(t, idpURL).Query(); query.Get("prompt") != "login" {
		t.Errorf("on the retry, the identity provider received %v", query)
	}
	if params := s.appCallbackParams(s.get(b,
		s.get(b, abandonURL).header.Get("Location"))); params.Get("error") != "access_denied" || params.Get("code") != "" {
		t.Errorf("the application received %v", params)
	}
	if a := s.get(b, abandonURL); !strings.Contains(a.body, `href="https://shop.example/"`) {
		t.Errorf("abandoning the request again: %d to %s", a.status, a.header.Get("Location"))
	}
	s.obtainCode(b)
}

// A mistyped email address does not discard the application's pending request.
func TestApps_keepsRequestAfterMistypedEmail(t *testing.T) {
	s := newAppEnv(t, false)
	b := s.browser()
	returnTo := s.startPendingRequest(b)
	_, page := s.startSignIn(b, url.Values{"email": {"rosa@acne.example"}, "return_to": {returnTo}})
	if page.status != http.StatusNotFound || !strings.Contains(page.body, `name="return_to" value="`+returnTo+`"`) {
		t.Errorf("%d\n%s", page.status, page.body)
	}
}
