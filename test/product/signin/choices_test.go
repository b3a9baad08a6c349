package signin_test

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
	"domicile/test/product/regiontest"
)

// With response_mode=form_post, the callback is a cross-site POST, so the transaction cookie needs SameSite=None. Other
// cookies keep their SameSite setting.
func TestSignIn_supportsFormPost(t *testing.T) {
	for name, dev := range map[string]bool{"https": false, "dev": true} {
		t.Run(name, func(t *testing.T) {
			e := regiontest.NewEnv(t, dev)
			acme := e.AddTenant("acme", "acme.example")
			acme.Settings.ResponseMode = directory.ResponseFormPost
			acme.PutConnection(true)
			acme.AddProvisionedUser("sub-alice", "alice@acme.example")
			b := e.NewBrowser()
			authURL, page := e.StartSignIn(b, url.Values{"email": {"alice@acme.example"}})
			for _, header := range page.Header.Values("Set-Cookie") {
				transaction := strings.Contains(header, "domicile_tx_")
				if none := strings.Contains(header, "SameSite=None"); none != (transaction && !dev) {
					t.Errorf("cookie %s", header)
				}
			}
			resp, trail, err := b.SignIn(t.Context(), authURL, "alice@acme.example", regiontest.Password)
			if err != nil || resp.StatusCode != http.StatusOK {
				t.Fatalf("%v after %v", err, trail)
			}
			if status, _ := e.FetchSession(b); status != http.StatusOK {
				t.Errorf("session: %d", status)
			}
			acme.ConfigureIdP("", oidctest.ResponseError)
			authURL, _ = e.StartSignIn(b, url.Values{"email": {"alice@acme.example"}})
			if resp, _, err := b.SignIn(t.Context(), authURL, "alice@acme.example", regiontest.Password); err != nil ||
				resp.StatusCode != http.StatusForbidden {
				t.Errorf("error response by form post: %v, %v", resp.StatusCode, err)
			}
		})
	}
}

// A tile on the identity provider's dashboard can start a sign-in at each of the supported URLs.
func TestSignIn_canBeInitiatedByIdP(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	issuer := acme.Provider.Issuer()
	initiatePath := "/login/initiate/" + string(acme.Connection)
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
			url.Values{"iss": {issuer}, "target_link_uri": {e.Server.URL + "/deep"}}, "/deep",
		},
		{"by issuer", http.MethodGet, "/login", url.Values{"iss": {issuer}}, "/"},
		{"by issuer, posted", http.MethodPost, "/login", url.Values{"iss": {issuer}, "login_hint": {"00u1"}}, "/"},
		{"target on another site", http.MethodGet, initiatePath, url.Values{"target_link_uri": {"https://evil.example/"}}, "/"},
		{
			"target with our URL as a prefix", http.MethodGet, initiatePath,
			url.Values{"target_link_uri": {e.Server.URL + ".evil.example/"}}, "/",
		},
		{"user info", http.MethodGet, initiatePath, url.Values{"target_link_uri": {e.Server.URL + "@evil.example/"}}, "/"},
		{"two slashes", http.MethodGet, initiatePath, url.Values{"target_link_uri": {e.Server.URL + "//evil.example/"}}, "/"},
	} {
		t.Run(test.name, func(t *testing.T) {
			e.T = t
			b := e.NewBrowser()
			page := e.SendCrossSiteRequest(b, test.method, test.target, test.form)
			authURL := page.Header.Get("Location")
			if page.Status != http.StatusSeeOther || !strings.HasPrefix(authURL, issuer) {
				t.Fatalf("%d to %q", page.Status, authURL)
			}
			if u, _ := url.Parse(authURL); u.Query().Get("login_hint") != test.form.Get("login_hint") {
				t.Errorf("login_hint in %q", authURL)
			}
			done := e.Get(b, e.AuthenticateAtIdP(b, authURL, "alice@acme.example"))
			if done.Status != http.StatusSeeOther || done.Header.Get("Location") != test.wantLocation {
				t.Errorf("%d to %q", done.Status, done.Header.Get("Location"))
			}
		})
	}
}

// The generic sign-in page is shown if the issuer or connection is unknown, or if several connections share the issuer.
func TestAttack53_unknownIssuerShowsGenericSignInPage(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	other := e.AddTenant("other", "other.example")
	initiatePath := "/login/initiate/" + string(acme.Connection)
	for name, test := range map[string]struct {
		target string
		form   url.Values
	}{
		"foreign issuer":                 {"/login", url.Values{"iss": {"https://evil.example"}}},
		"empty issuer":                   {"/login", url.Values{"iss": {""}}},
		"issuer with a slash":            {"/login", url.Values{"iss": {acme.Provider.Issuer() + "/"}}},
		"connection of another issuer":   {initiatePath, url.Values{"iss": {other.Provider.Issuer()}}},
		"unknown connection":             {"/login/initiate/nobody", nil},
		"markup instead of a connection": {"/login/initiate/%3Cscript%3E", url.Values{"login_hint": {"<script>"}}},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			page := e.SendCrossSiteRequest(e.NewBrowser(), method, test.target, test.form)
			if page.Header.Get("Location") != "" || page.Status != http.StatusNotFound && page.Status != http.StatusOK ||
				!strings.Contains(page.Body, `action="/login/start"`) || strings.Contains(page.Body, "evil") ||
				strings.Contains(page.Body, "<script") {
				t.Errorf("%s by %s: %d\n%s", name, method, page.Status, page.Body)
			}
			if len(page.Header.Values("Set-Cookie")) != 0 {
				t.Errorf("%s by %s sets cookies", name, method)
			}
		}
	}
	acme.Propose(&command.PutConnection{
		ID: "second", Issuer: acme.Provider.Issuer(), ClientID: "another", Enabled: true, ClientSecret: []byte("sealed"),
		ConnectionSettings: acme.Settings,
	})
	if page := e.SendCrossSiteRequest(e.NewBrowser(), http.MethodGet, "/login",
		url.Values{"iss": {acme.Provider.Issuer()}}); page.Status != http.StatusNotFound {
		t.Errorf("issuer shared by two connections: %d", page.Status)
	}
}

// A connection can opt in to the shared redirect URI, which contains no connection ID.
func TestSignIn_supportsSharedRedirectURI(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.Settings.SharedRedirect = true
	acme.PutConnection(true)
	acme.Provider.SetClient(oidctest.Client{
		ID: "client-acme", Secret: "client secret of acme", RedirectURIs: []string{e.Server.URL + "/signin-oidc"},
	})
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	b := e.NewBrowser()
	callback := e.ObtainCallbackURL(b, "alice@acme.example", "/")
	withID := strings.Replace(callback, "/signin-oidc?", "/signin-oidc/"+string(acme.Connection)+"?", 1)
	if withID == callback {
		t.Fatalf("the callback is %q", callback)
	}
	if done := e.Get(b, callback); done.Status != http.StatusSeeOther {
		t.Errorf("callback: %d\n%s", done.Status, done.Body)
	}
	b = e.NewBrowser()
	callback = e.ObtainCallbackURL(b, "alice@acme.example", "/")
	e.WantRefusal(b,
		e.Get(b, strings.Replace(callback, "/signin-oidc?", "/signin-oidc/"+string(acme.Connection)+"?", 1)),
		oidc.ReasonOtherConnection)
	// The error page offers a retry with the same connection, even though the callback URL contains no connection ID.
	acme.ConfigureIdP("", oidctest.NonceOther)
	page := e.Get(b, e.ObtainCallbackURL(b, "alice@acme.example", "/"))
	if !strings.Contains(page.Body, `name="connection" value="`+string(acme.Connection)+`"`) {
		t.Errorf("the page offers no retry:\n%s", page.Body)
	}
}

// The identity provider fetches our public keys and authenticates us without a client secret.
func TestSignIn_supportsPrivateKeyJWT(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.Settings.AuthMethod = directory.AuthPrivateKey
	acme.PutConnection(true)
	acme.Provider.SetClient(oidctest.Client{ID: "client-acme", KeysURL: e.Server.URL + "/.well-known/client-keys.json"})
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	b := e.NewBrowser()
	if page := e.SignIn(b, "alice@acme.example"); page.Status != http.StatusServiceUnavailable {
		t.Errorf("without a key: %d", page.Status)
	}
	key, err := oidc.NewSigningKey(e.Parts.Keyring, regiontest.Identity, time.Now(), directory.KeyClientAssertion, "")
	if err != nil {
		t.Fatal(err)
	}
	e.Ledger.MustApply("", &key)
	if page := e.SignIn(b, "alice@acme.example"); page.Status != http.StatusSeeOther {
		t.Errorf("with a key: %d\n%s", page.Status, page.Body)
	}
	keys := e.Get(e.NewBrowser(), "/.well-known/client-keys.json")
	if keys.Status != http.StatusOK || !strings.HasPrefix(keys.Header.Get("Cache-Control"), "public, max-age=") ||
		keys.Header.Get("Content-Type") != "application/jwk-set+json" || strings.Contains(keys.Body, `"d"`) ||
		!strings.Contains(keys.Body, key.ID) {
		t.Errorf("%d %v\n%s", keys.Status, keys.Header, keys.Body)
	}
}

// Users can list and end their own sessions. Cross-site requests cannot end them.
func TestOwnSessions_canBeListedAndEnded(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.AddProvisionedUser("sub-bob", "bob@acme.example")
	b := e.NewBrowser()
	second := e.NewBrowser()
	third := e.NewBrowser()
	bob := e.NewBrowser()
	for browser, email := range map[*oidctest.Browser]string{
		b: "alice@acme.example", second: "alice@acme.example", third: "alice@acme.example", bob: "bob@acme.example",
	} {
		e.SignIn(browser, email)
	}
	const path = "/api/v1/session/sessions"
	list := func(browser *oidctest.Browser) (current string, others []string) {
		t.Helper()
		a := e.Get(browser, path)
		var doc struct {
			Sessions []struct {
				ID, Kind, Address string
				Current           bool
			}
		}
		if a.Status != http.StatusOK || json.Unmarshal([]byte(a.Body), &doc) != nil {
			t.Fatalf("%d %s", a.Status, a.Body)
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
		if a := e.Do(b, http.MethodDelete, target, nil, "Sec-Fetch-Site", "same-origin"); a.Status != want {
			t.Errorf("%s: %d", target, a.Status)
		}
	}
	for _, target := range []string{path, path + "/" + current, path + "/" + others[0]} {
		for _, header := range [][]string{
			{"Sec-Fetch-Site", "cross-site"}, {"Sec-Fetch-Site", "same-site"}, {"Origin", "https://evil.example"},
		} {
			if a := e.Do(b, http.MethodDelete, target, nil, header...); a.Status != http.StatusForbidden {
				t.Errorf("%s from %q: %d", target, header, a.Status)
			}
		}
		if a := e.Do(e.NewBrowser(), http.MethodDelete, target, nil); a.Status != http.StatusUnauthorized {
			t.Errorf("%s without a session: %d", target, a.Status)
		}
	}
	if a := e.Do(b, http.MethodDelete, path+"/"+others[0], nil); a.Status != http.StatusNoContent {
		t.Errorf("ending one session: %d %s", a.Status, a.Body)
	}
	if a := e.Do(b, http.MethodDelete, path, nil); a.Status != http.StatusOK || a.Body != `{"ended":1}` {
		t.Errorf("ending all other sessions: %d %s", a.Status, a.Body)
	}
	for browser, want := range map[*oidctest.Browser]int{
		b: http.StatusOK, second: http.StatusUnauthorized, third: http.StatusUnauthorized, bob: http.StatusOK,
	} {
		if status, _ := e.FetchSession(browser); status != want {
			t.Errorf("%d, want %d", status, want)
		}
	}
	if _, doc := e.FetchSession(b); doc["kind"] != "sso" {
		t.Errorf("%v", doc)
	}
	if a := e.Do(b, http.MethodDelete, path+"/"+current, nil); a.Status != http.StatusNoContent ||
		len(e.CookiesMatching(b, "domicile_session")) != 0 {
		t.Errorf("ending the current session: %d", a.Status)
	}
}

// If the identity provider rejects the client secret, the page shows our own explanation of the problem.
func TestSignIn_explainsRejectedClientSecret(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.ConfigureIdP("", oidctest.TokenClient)
	b := e.NewBrowser()
	page := e.SignIn(b, "alice@acme.example")
	e.WantRefusal(b, page, oidc.ReasonClientSecret)
	if !strings.Contains(page.Body, "administrator must fix single sign-on") {
		t.Errorf("%s", page.Body)
	}
}
