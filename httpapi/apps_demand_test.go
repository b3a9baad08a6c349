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

// startPendingRequest asks for a sign-in that the browser's session does not do for, and returns the way back to the request.
func (s *appEnv) startPendingRequest(b *oidctest.Browser, pairs ...string) string {
	s.testEnv.t.Helper()
	a := s.get(b, s.authorizePath(pairs...))
	return s.wantSignInRedirect(a)
}

// wantSignInRedirect checks that an answer leads to a sign-in, and returns the way back to the request that waits.
func (s *appEnv) wantSignInRedirect(a reply) string {
	s.testEnv.t.Helper()
	location := mustURL(s.testEnv.t, a.header.Get("Location"))
	returnTo := cmp.Or(location.Query().Get("return_to"), location.Query().Get("target_link_uri"))
	if a.status != http.StatusSeeOther || !strings.HasPrefix(location.Path, "/login") || !strings.HasPrefix(returnTo, apps.PathAuthorize+"?resume=") {
		s.testEnv.t.Fatalf("%d to %s\n%s", a.status, location, a.body)
	}
	return returnTo
}

// startSignInReturningTo starts the sign-in that leads to way, and returns the request to the provider.
func (s *appEnv) startSignInReturningTo(b *oidctest.Browser, returnTo string) *url.URL {
	s.testEnv.t.Helper()
	idpURL, page := s.startSignIn(b, url.Values{"email": {appUserEmail}, "return_to": {returnTo}})
	if idpURL == "" {
		s.testEnv.t.Fatalf("%d\n%s", page.status, page.body)
	}
	return mustURL(s.testEnv.t, idpURL)
}

// signInAndResume walks through the provider, and then returns what the resumed request answers.
func (s *appEnv) signInAndResume(b *oidctest.Browser, idpURL *url.URL, returnTo string) reply {
	s.testEnv.t.Helper()
	resp := s.get(b, s.authenticateAtIdP(b, idpURL.String(), appUserEmail))
	if resp.status != http.StatusSeeOther {
		s.testEnv.t.Fatalf("the sign-in ended with %d\n%s", resp.status, resp.body)
	}
	return s.get(b, returnTo)
}

// authTime buys a code, and returns when the person authenticated.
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
		s.testEnv.t.Errorf("the ID token says that the person authenticated %s ago", age)
	}
}

// TestApps_forwardsPromptAndMaxAge: what an application demands of a sign-in reaches the provider, which asks for the password again although it
// knows the person, and the ID token has the new time. Request, sign-in and return are on different nodes.
func TestApps_forwardsPromptAndMaxAge(t *testing.T) {
	for name, test := range map[string]struct {
		connSettings   directory.ConnectionSettings
		pairs          []string
		prompt, maxAge string
	}{
		"prompt=login":               {pairs: []string{"prompt", "login"}, prompt: "login"},
		"max_age":                    {pairs: []string{"max_age", "600"}, maxAge: "600"},
		"max_age=0":                  {pairs: []string{"max_age", "0"}, prompt: "login"},
		"both":                       {pairs: []string{"prompt", "login", "max_age", "600"}, prompt: "login", maxAge: "600"},
		"select_account":             {pairs: []string{"prompt", "select_account"}, prompt: "select_account"},
		"more than the connection":   {directory.ConnectionSettings{Prompt: "select_account", MaxAge: 1800}, []string{"prompt", "login", "max_age", "60"}, "login", "60"},
		"less than the connection":   {directory.ConnectionSettings{Prompt: "login", MaxAge: 30}, []string{"prompt", "select_account", "max_age", "600"}, "login", "30"},
		"nothing, to the connection": {directory.ConnectionSettings{Prompt: "login", MaxAge: 30}, []string{"id_token_hint", ""}, "login", "30"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAppEnv(t, false)
			test.connSettings.AuthMethod = directory.AuthBasic
			s.settings = test.connSettings
			s.putConnection(true)
			b := s.newSignedInBrowser(appUserEmail)
			s.ledger.Advance(time.Hour)
			if name == "nothing, to the connection" { // the application is served at once; somebody else's browser is not
				s.obtainCode(b, test.pairs...)
				b = s.browser()
			}
			returnTo := s.startPendingRequest(b, test.pairs...)
			s.activeNode.Store(1)
			idpURL := s.startSignInReturningTo(b, returnTo)
			if q := idpURL.Query(); q.Get("prompt") != test.prompt || q.Get("max_age") != test.maxAge {
				t.Errorf("the provider is asked with prompt %q, max_age %q", q.Get("prompt"), q.Get("max_age"))
			}
			if hint := idpURL.Query().Get("login_hint"); (hint == "") != (strings.Contains(strings.Join(test.pairs, " "), "select_account")) {
				t.Errorf("login_hint %q", hint)
			}
			s.activeNode.Store(0)
			s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, idpURL, returnTo)).Get("code"))
		})
	}
}

// TestApps_reusesSessionWithinMaxAge: a session that does is not ended, and nobody is asked.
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

// TestApps_reauthenticationCannotBeBypassed: somebody who takes the demand out of an address, a form or the provider's request gets a session, and the
// application no code for it.
func TestApps_reauthenticationCannotBeBypassed(t *testing.T) {
	for name, test := range map[string]struct {
		fault oidctest.Fault
		run   func(s *appEnv, b *oidctest.Browser, returnTo string) reply
	}{
		"form leads elsewhere": {"", func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
			return s.signInAndResume(b, s.startSignInReturningTo(b, "/"), returnTo)
		}},
		"form leads elsewhere, no time": {oidctest.AuthTimeMissing, func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
			return s.signInAndResume(b, s.startSignInReturningTo(b, "/"), returnTo)
		}},
		"form leads nearly there, no time": {oidctest.AuthTimeMissing, func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
			return s.signInAndResume(b, s.startSignInReturningTo(b, returnTo+"&x=1"), returnTo)
		}},
		"provider's request": {"", func(s *appEnv, b *oidctest.Browser, returnTo string) reply {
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
			if params := s.appCallbackParams(test.run(s, b, returnTo)); params.Get("error") != "login_required" || params.Get("code") != "" {
				t.Errorf("the application is told %v", params)
			}
		})
	}
}

// TestApps_forcesSignInWhenAuthTimeIsMissing: a provider that does not say when people authenticate is told to do it now; for max_age in a second
// round, and in no third one.
func TestApps_forcesSignInWhenAuthTimeIsMissing(t *testing.T) {
	t.Run("prompt=login", func(t *testing.T) {
		s := newAppEnv(t, false)
		s.configureIdP("", oidctest.AuthTimeMissing)
		b := s.newSignedInBrowser(appUserEmail)
		s.ledger.Advance(time.Hour)
		returnTo := s.startPendingRequest(b, "prompt", "login")
		s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo), returnTo)).Get("code"))
	})
	t.Run("max_age", func(t *testing.T) {
		s := newAppEnv(t, false)
		s.configureIdP("", oidctest.AuthTimeMissing)
		b := s.browser()
		returnTo := s.startPendingRequest(b, "max_age", "600")
		secondReturnTo := s.wantSignInRedirect(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo), returnTo))
		idpURL := s.startSignInReturningTo(b, secondReturnTo)
		if idpURL.Query().Get("prompt") != "login" {
			t.Fatalf("the provider is asked with %v", idpURL.Query())
		}
		s.checkRecentAuthTime(s.appCallbackParams(s.signInAndResume(b, idpURL, secondReturnTo)).Get("code"))
		s.obtainCode(b, "max_age", "600")
		// And a browser that leaves the second round out.
		b = s.browser()
		returnTo = s.startPendingRequest(b, "max_age", "600")
		secondReturnTo = s.wantSignInRedirect(s.signInAndResume(b, s.startSignInReturningTo(b, returnTo), returnTo))
		if params := s.appCallbackParams(s.signInAndResume(b, s.startSignInReturningTo(b, "/"), secondReturnTo)); params.Get("error") != "login_required" {
			t.Errorf("the application is told %v", params)
		}
	})
}

// TestApps_reportsThatGoogleCannotReauthenticate: Google takes no prompt=login, and does not say when people authenticate. It is asked for the account
// instead, which is no new authentication: the application is told so, and nobody ends on a page of Google's.
func TestApps_reportsThatGoogleCannotReauthenticate(t *testing.T) {
	for name, test := range map[string]struct {
		connPrompt string // the connection's prompt
		pairs      []string
		prompts    []string // that the provider is asked with, round by round
	}{
		"prompt=login":           {"", []string{"prompt", "login"}, []string{"select_account"}},
		"max_age":                {"", []string{"max_age", "600"}, []string{"", "select_account"}},
		"max_age=0":              {"consent", []string{"max_age", "0"}, []string{"select_account"}},
		"of the connection, too": {"login", []string{"max_age", "600"}, []string{"select_account", "select_account"}},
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
					t.Errorf("the provider is asked with prompt %q, want %q", got, prompt)
				}
				last = s.signInAndResume(b, idpURL, returnTo)
			}
			if params := s.appCallbackParams(last); params.Get("error") != "login_required" || params.Get("code") != "" {
				t.Errorf("the application is told %v", params)
			}
			s.obtainCode(b) // the sign-in itself is good
		})
	}
}

// TestApps_offersRetryAfterRefusedReauthentication: a provider that refuses ends in a page with two ways: to try again, for the same application and with
// the same demand, and back to the application. The old session stays.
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
	if page.status != http.StatusForbidden || !strings.Contains(page.body, strings.ReplaceAll(`<a href="`+abandonURL+`">`, "&", "&amp;")) {
		t.Fatalf("%d\n%s", page.status, page.body)
	}
	idpURL, _ := s.startSignIn(b, form)
	if query := mustURL(t, idpURL).Query(); query.Get("prompt") != "login" {
		t.Errorf("the second try asks with %v", query)
	}
	if params := s.appCallbackParams(s.get(b, s.get(b, abandonURL).header.Get("Location"))); params.Get("error") != "access_denied" || params.Get("code") != "" {
		t.Errorf("the application is told %v", params)
	}
	if a := s.get(b, abandonURL); !strings.Contains(a.body, `href="https://shop.example/"`) {
		t.Errorf("twice: %d to %s", a.status, a.header.Get("Location"))
	}
	s.obtainCode(b)
}

// TestApps_keepsRequestAfterMistypedEmail: an address that leads nowhere does not lose the application's request.
func TestApps_keepsRequestAfterMistypedEmail(t *testing.T) {
	s := newAppEnv(t, false)
	b := s.browser()
	returnTo := s.startPendingRequest(b)
	_, page := s.startSignIn(b, url.Values{"email": {"rosa@acne.example"}, "return_to": {returnTo}})
	if page.status != http.StatusNotFound || !strings.Contains(page.body, `name="return_to" value="`+returnTo+`"`) {
		t.Errorf("%d\n%s", page.status, page.body)
	}
}
