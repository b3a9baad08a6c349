package httpapi_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// With response_mode=form_post, the callback is a cross-site POST, so the transaction cookie needs SameSite=None. Other
// cookies keep their SameSite setting.
func TestSignIn_supportsFormPost(t *testing.T) {
	for name, dev := range map[string]bool{"https": false, "dev": true} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t, dev)
			acme := e.addTenant("acme", "acme.example")
			acme.settings.ResponseMode = directory.ResponseFormPost
			acme.putConnection(true)
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			b := e.newBrowser()
			authURL, page := e.startSignIn(b, url.Values{"email": {"alice@acme.example"}})
			for _, header := range page.header.Values("Set-Cookie") {
				transaction := strings.Contains(header, "domicile_tx_")
				if none := strings.Contains(header, "SameSite=None"); none != (transaction && !dev) {
					t.Errorf("cookie %s", header)
				}
			}
			resp, trail, err := b.SignIn(t.Context(), authURL, "alice@acme.example", password)
			if err != nil || resp.StatusCode != http.StatusOK {
				t.Fatalf("%v after %v", err, trail)
			}
			if status, _ := e.fetchSession(b); status != http.StatusOK {
				t.Errorf("session: %d", status)
			}
			acme.configureIdP("", oidctest.ResponseError)
			authURL, _ = e.startSignIn(b, url.Values{"email": {"alice@acme.example"}})
			if resp, _, err := b.SignIn(t.Context(), authURL, "alice@acme.example", password); err != nil ||
				resp.StatusCode != http.StatusForbidden {
				t.Errorf("error response by form post: %v, %v", resp.StatusCode, err)
			}
		})
	}
}

// A tile on the identity provider's dashboard can start a sign-in at each of the supported URLs.
func TestSignIn_canBeInitiatedByIdP(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	issuer := acme.provider.Issuer()
	initiatePath := "/login/initiate/" + string(acme.connection)
	for _, test := range []struct {
		name, method, target string
		form                 url.Values
		wantLocation         string
	}{
		{"by connection", http.MethodGet, initiatePath, nil, "/"},
		{
			"by connection and issuer", http.MethodGet, initiatePath,
			url.Values{"iss": {issuer}, "target_link_uri": {"/deep?x=1"}}, "/deep?x=1",
		},
		{
			"posted", http.MethodPost, initiatePath,
			url.Values{"iss": {issuer}, "target_link_uri": {e.server.URL + "/deep"}}, "/deep",
		},
		{"by issuer", http.MethodGet, "/login", url.Values{"iss": {issuer}}, "/"},
		{"by issuer, posted", http.MethodPost, "/login", url.Values{"iss": {issuer}, "login_hint": {"00u1"}}, "/"},
		{"target on another site", http.MethodGet, initiatePath, url.Values{"target_link_uri": {"https://evil.example/"}}, "/"},
		{
			"target with our URL as a prefix", http.MethodGet, initiatePath,
			url.Values{"target_link_uri": {e.server.URL + ".evil.example/"}}, "/",
		},
		{"user info", http.MethodGet, initiatePath, url.Values{"target_link_uri": {e.server.URL + "@evil.example/"}}, "/"},
		{"two slashes", http.MethodGet, initiatePath, url.Values{"target_link_uri": {e.server.URL + "//evil.example/"}}, "/"},
	} {
		t.Run(test.name, func(t *testing.T) {
			e.t = t
			b := e.newBrowser()
			page := e.sendCrossSiteRequest(b, test.method, test.target, test.form)
			authURL := page.header.Get("Location")
			if page.status != http.StatusSeeOther || !strings.HasPrefix(authURL, issuer) {
				t.Fatalf("%d to %q", page.status, authURL)
			}
			if u, _ := url.Parse(authURL); u.Query().Get("login_hint") != test.form.Get("login_hint") {
				t.Errorf("login_hint in %q", authURL)
			}
			done := e.get(b, e.authenticateAtIdP(b, authURL, "alice@acme.example"))
			if done.status != http.StatusSeeOther || done.header.Get("Location") != test.wantLocation {
				t.Errorf("%d to %q", done.status, done.header.Get("Location"))
			}
		})
	}
}

// sendCrossSiteRequest sends a cross-site request, as a browser does when it comes from the identity provider's site.
func (e *testEnv) sendCrossSiteRequest(b *oidctest.Browser, method, target string, form url.Values) reply {
	e.t.Helper()
	if method == http.MethodGet && len(form) > 0 {
		target += "?" + form.Encode()
		form = nil
	}
	return e.do(b, method, target, form, "Sec-Fetch-Site", "cross-site", "Origin", "https://idp.example")
}

// The generic sign-in page is shown if the issuer or connection is unknown, or if several connections share the issuer.
func TestAttack53_unknownIssuerShowsGenericSignInPage(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	other := e.addTenant("other", "other.example")
	initiatePath := "/login/initiate/" + string(acme.connection)
	for name, test := range map[string]struct {
		target string
		form   url.Values
	}{
		"foreign issuer":                 {"/login", url.Values{"iss": {"https://evil.example"}}},
		"empty issuer":                   {"/login", url.Values{"iss": {""}}},
		"issuer with a slash":            {"/login", url.Values{"iss": {acme.provider.Issuer() + "/"}}},
		"connection of another issuer":   {initiatePath, url.Values{"iss": {other.provider.Issuer()}}},
		"unknown connection":             {"/login/initiate/nobody", nil},
		"markup instead of a connection": {"/login/initiate/%3Cscript%3E", url.Values{"login_hint": {"<script>"}}},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			page := e.sendCrossSiteRequest(e.newBrowser(), method, test.target, test.form)
			if page.header.Get("Location") != "" || page.status != http.StatusNotFound && page.status != http.StatusOK ||
				!strings.Contains(page.body, `action="/login/start"`) || strings.Contains(page.body, "evil") ||
				strings.Contains(page.body, "<script") {
				t.Errorf("%s by %s: %d\n%s", name, method, page.status, page.body)
			}
			if len(page.header.Values("Set-Cookie")) != 0 {
				t.Errorf("%s by %s sets cookies", name, method)
			}
		}
	}
	acme.propose(&command.PutConnection{
		ID: "second", Issuer: acme.provider.Issuer(), ClientID: "another", Enabled: true, ClientSecret: []byte("sealed"),
		ConnectionSettings: acme.settings,
	})
	if page := e.sendCrossSiteRequest(e.newBrowser(), http.MethodGet, "/login",
		url.Values{"iss": {acme.provider.Issuer()}}); page.status != http.StatusNotFound {
		t.Errorf("issuer shared by two connections: %d", page.status)
	}
}

// A connection can opt in to the shared redirect URI, which contains no connection ID.
func TestSignIn_supportsSharedRedirectURI(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.settings.SharedRedirect = true
	acme.putConnection(true)
	acme.provider.SetClient(oidctest.Client{
		ID: "client-acme", Secret: "client secret of acme", RedirectURIs: []string{e.server.URL + "/signin-oidc"},
	})
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	callback := e.obtainCallbackURL(b, "alice@acme.example", "/")
	withID := strings.Replace(callback, "/signin-oidc?", "/signin-oidc/"+string(acme.connection)+"?", 1)
	if withID == callback {
		t.Fatalf("the callback is %q", callback)
	}
	if done := e.get(b, callback); done.status != http.StatusSeeOther {
		t.Errorf("callback: %d\n%s", done.status, done.body)
	}
	b = e.newBrowser()
	callback = e.obtainCallbackURL(b, "alice@acme.example", "/")
	e.wantRefusal(b,
		e.get(b, strings.Replace(callback, "/signin-oidc?", "/signin-oidc/"+string(acme.connection)+"?", 1)),
		oidc.ReasonOtherConnection)
	// The error page offers a retry with the same connection, even though the callback URL contains no connection ID.
	acme.configureIdP("", oidctest.NonceOther)
	page := e.get(b, e.obtainCallbackURL(b, "alice@acme.example", "/"))
	if !strings.Contains(page.body, `name="connection" value="`+string(acme.connection)+`"`) {
		t.Errorf("the page offers no retry:\n%s", page.body)
	}
}

// The identity provider fetches our public keys and authenticates us without a client secret.
func TestSignIn_supportsPrivateKeyJWT(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.settings.AuthMethod = directory.AuthPrivateKey
	acme.putConnection(true)
	acme.provider.SetClient(oidctest.Client{ID: "client-acme", KeysURL: e.server.URL + "/.well-known/client-keys.json"})
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	b := e.newBrowser()
	if page := e.signIn(b, "alice@acme.example"); page.status != http.StatusServiceUnavailable {
		t.Errorf("without a key: %d", page.status)
	}
	key, err := oidc.NewSigningKey(e.parts.Keyring, testIdentity, time.Now(), directory.KeyClientAssertion, "")
	if err != nil {
		t.Fatal(err)
	}
	e.ledger.MustApply("", &key)
	if page := e.signIn(b, "alice@acme.example"); page.status != http.StatusSeeOther {
		t.Errorf("with a key: %d\n%s", page.status, page.body)
	}
	keys := e.get(e.newBrowser(), "/.well-known/client-keys.json")
	if keys.status != http.StatusOK || !strings.HasPrefix(keys.header.Get("Cache-Control"), "public, max-age=") ||
		keys.header.Get("Content-Type") != "application/jwk-set+json" || strings.Contains(keys.body, `"d"`) ||
		!strings.Contains(keys.body, key.ID) {
		t.Errorf("%d %v\n%s", keys.status, keys.header, keys.body)
	}
}

// Users can list and end their own sessions. Cross-site requests cannot end them.
func TestOwnSessions_canBeListedAndEnded(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.addProvisionedUser("sub-bob", "bob@acme.example")
	b := e.newBrowser()
	second := e.newBrowser()
	third := e.newBrowser()
	bob := e.newBrowser()
	for browser, email := range map[*oidctest.Browser]string{
		b: "alice@acme.example", second: "alice@acme.example", third: "alice@acme.example", bob: "bob@acme.example",
	} {
		e.signIn(browser, email)
	}
	const path = "/api/v1/session/sessions"
	list := func(browser *oidctest.Browser) (current string, others []string) {
		t.Helper()
		a := e.get(browser, path)
		var doc struct {
			Sessions []struct {
				ID, Kind, Address string
				Current           bool
			}
		}
		if a.status != http.StatusOK || json.Unmarshal([]byte(a.body), &doc) != nil {
			t.Fatalf("%d %s", a.status, a.body)
		}
		for _, session := range doc.Sessions {
			if session.Kind != "sso" || session.Address != "127.0.0.1" {
				t.Errorf("%+v", session)
			}
			if session.Current {
				current = session.ID
			} else {
				others = append(others, session.ID)
			}
		}
		return current, others
	}
	current, others := list(b)
	if current == "" || len(others) != 2 {
		t.Fatalf("%q %q", current, others)
	}
	bobSession, _ := list(bob)
	for target, want := range map[string]int{
		path + "/" + bobSession: http.StatusNotFound, path + "/nothing": http.StatusNotFound,
		path + "/%00": http.StatusNotFound,
	} {
		if a := e.do(b, http.MethodDelete, target, nil, "Sec-Fetch-Site", "same-origin"); a.status != want {
			t.Errorf("%s: %d", target, a.status)
		}
	}
	for _, target := range []string{path, path + "/" + current, path + "/" + others[0]} {
		for _, header := range [][]string{
			{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "https://evil.example"},
		} {
			if a := e.do(b, http.MethodDelete, target, nil, header...); a.status != http.StatusForbidden {
				t.Errorf("%s from %q: %d", target, header, a.status)
			}
		}
		if a := e.do(e.newBrowser(), http.MethodDelete, target, nil); a.status != http.StatusUnauthorized {
			t.Errorf("%s without a session: %d", target, a.status)
		}
	}
	if a := e.do(b, http.MethodDelete, path+"/"+others[0], nil); a.status != http.StatusNoContent {
		t.Errorf("ending one session: %d %s", a.status, a.body)
	}
	if a := e.do(b, http.MethodDelete, path, nil); a.status != http.StatusOK || a.body != `{"ended":1}` {
		t.Errorf("ending all other sessions: %d %s", a.status, a.body)
	}
	for browser, want := range map[*oidctest.Browser]int{
		b: http.StatusOK, second: http.StatusUnauthorized, third: http.StatusUnauthorized, bob: http.StatusOK,
	} {
		if status, _ := e.fetchSession(browser); status != want {
			t.Errorf("%d, want %d", status, want)
		}
	}
	if _, doc := e.fetchSession(b); doc["kind"] != "sso" {
		t.Errorf("%v", doc)
	}
	if a := e.do(b, http.MethodDelete, path+"/"+current, nil); a.status != http.StatusNoContent ||
		len(e.cookiesMatching(b, "domicile_session")) != 0 {
		t.Errorf("ending the current session: %d", a.status)
	}
}

// If the identity provider rejects the client secret, the page shows our own explanation of the problem.
func TestSignIn_explainsRejectedClientSecret(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.configureIdP("", oidctest.TokenClient)
	b := e.newBrowser()
	page := e.signIn(b, "alice@acme.example")
	e.wantRefusal(b, page, oidc.ReasonClientSecret)
	if !strings.Contains(page.body, "administrator must fix single sign-on") {
		t.Errorf("%s", page.body)
	}
}
