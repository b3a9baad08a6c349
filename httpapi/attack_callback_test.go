package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// useSharedRedirect switches the tenant's connection to the shared redirect URI.
func (tn *tenant) useSharedRedirect(namesIssuer bool) {
	tn.env.t.Helper()
	tn.settings.SharedRedirect = true
	tn.settings.NamesIssuer = namesIssuer
	tn.putConnection(true)
	tn.provider.SetClient(oidctest.Client{
		ID: "client-" + tn.slug, Secret: "client secret of " + tn.slug,
		RedirectURIs: []string{tn.env.server.URL + "/signin-oidc"},
	})
}

// countTokenAndUserinfoCalls returns the number of requests to the identity provider's token and userinfo endpoints.
func (tn *tenant) countTokenAndUserinfoCalls() int {
	return tn.provider.CountRequests(oidctest.EndpointToken) + tn.provider.CountRequests(oidctest.EndpointUserinfo)
}

// Two organizations, "acme" and "evil", use the shared redirect URI. A victim starts a sign-in with "evil", whose
// authorization endpoint forwards the victim to acme's identity provider with acme's client ID. That identity provider
// returns a code and identifies itself in the iss parameter. The issuer does not match the one that the sign-in started
// with, so the code must not be sent to "evil" or anywhere else.
func TestAttack15_preventsMixUpWithSharedRedirectURI(t *testing.T) {
	for name, test := range map[string]struct {
		advertisedIss bool // whether the malicious provider advertised the iss parameter when its connection was created
		faults        []oidctest.Fault
	}{
		"evil advertises iss":        {true, nil},
		"evil stops advertising iss": {true, []oidctest.Fault{oidctest.IssNotSupported}},
		"evil never advertised iss":  {false, []oidctest.Fault{oidctest.IssNotSupported}},
	} {
		t.Run(name, func(t *testing.T) {
			e := newTestEnv(t, false)
			acme := e.addTenant("acme", "acme.example")
			evil := e.addTenant("evil", "evil.example")
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			acme.useSharedRedirect(true)
			evil.useSharedRedirect(test.advertisedIss)
			evil.provider.SetFaults(oidctest.Faults{
				Lasting: append(test.faults, oidctest.DiscoveryForeign), Foreign: acme.provider.Issuer(),
			})
			victim := e.newBrowser()
			sent, _ := e.startOrgSignIn(victim, "evil")
			if !strings.HasPrefix(sent.String(), acme.provider.Issuer()+"/") ||
				sent.Query().Get("redirect_uri") != e.server.URL+"/signin-oidc" {
				t.Fatalf("the victim was sent to %s", sent)
			}
			callback := e.authenticateAtIdP(victim, rewriteQuery(sent, "client_id", "client-acme"), "alice@acme.example")
			params := mustParseURL(t, callback).Query()
			if params.Get("code") == "" || params.Get("iss") != acme.provider.Issuer() ||
				params.Get("state") != sent.Query().Get("state") {
				t.Fatalf("the honest identity provider redirected to %s", callback)
			}
			e.wantRefusal(victim, e.get(victim, callback), oidc.ReasonResponseIssuer)
			if acme.countTokenAndUserinfoCalls() != 0 || evil.countTokenAndUserinfoCalls() != 0 {
				t.Errorf("acme's identity provider received %d requests, and evil's %d",
					acme.countTokenAndUserinfoCalls(), evil.countTokenAndUserinfoCalls())
			}
			// Without the mix-up, acme's users can sign in through the same redirect URI.
			if done := e.signIn(victim, "alice@acme.example"); done.status != http.StatusSeeOther {
				t.Errorf("acme's own sign-in: %d %v", done.status, e.logs.lastEntry("sign-in refused"))
			}
		})
	}
}

// A callback is rejected if it repeats the code, state, iss or error parameter, whether the second value is the same,
// different or empty. This also applies if one value is in the query and the other is in the form.
func TestAttack19_duplicateParametersAreRejected(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	wantRejected := func(t *testing.T, b *oidctest.Browser, a reply) {
		t.Helper()
		e.wantRefusal(b, a, oidc.ReasonRequest)
		if a.status != http.StatusBadRequest || acme.countTokenAndUserinfoCalls() != 0 {
			t.Errorf("status %d, and the identity provider received %d requests", a.status, acme.countTokenAndUserinfoCalls())
		}
	}
	for _, name := range []string{"code", "state", "iss", "error"} {
		t.Run(name, func(t *testing.T) {
			e.t = t
			acme.configureIdP("")
			if name == "error" {
				acme.configureIdP("", oidctest.ResponseError)
			}
			for how, second := range map[string]func(string) string{
				"the same": func(first string) string { return first },
				"another":  func(string) string { return "another" },
				"empty":    func(string) string { return "" },
			} {
				b := e.newBrowser()
				callback := mustParseURL(t, e.obtainCallbackURL(b, "alice@acme.example", "/"))
				first := callback.Query().Get(name)
				if first == "" {
					t.Fatalf("there is no %s in %s", name, callback)
				}
				value := url.QueryEscape(second(first))
				for _, query := range []string{
					callback.RawQuery + "&" + name + "=" + value, name + "=" + value + "&" + callback.RawQuery,
				} {
					twice := *callback
					twice.RawQuery = query
					clone := e.cloneBrowser(b)
					wantRejected(t, clone, e.get(clone, twice.String()))
				}
				postURL, clone := *callback, e.cloneBrowser(b)
				postURL.RawQuery = name + "=" + value
				wantRejected(t, clone, e.do(clone, http.MethodPost, postURL.String(), callback.Query()))
				if t.Failed() {
					t.Fatalf("the second %s is %s", name, how)
				}
			}
		})
	}
	e.t = t
	acme.configureIdP("")
	if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("sign-in without duplicate parameters: status %d", done.status)
	}
}

// cloneBrowser returns a new browser with a copy of the given browser's cookies. A test can use the copy to resend
// cookies that a refused sign-in has deleted.
func (e *testEnv) cloneBrowser(b *oidctest.Browser) *oidctest.Browser {
	clone := e.newBrowser()
	clone.SetCookies(e.serverURL(), e.cookiesMatching(b, ""))
	return clone
}

// plantCookie sets a cookie in the browser, as a sibling host or an attacker with physical access could.
func (e *testEnv) plantCookie(b *oidctest.Browser, name, value string) {
	b.SetCookies(e.serverURL(), []*http.Cookie{{Name: name, Value: value, Path: "/", Secure: true}})
}

// The attacker starts a sign-in and plants the resulting cookie, callback URL and code in the victim's browser, in
// various combinations. The victim must end up either signed out or signed in to their own account.
func TestAttack46_plantedCookieCannotHijackSignIn(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.addProvisionedUser("sub-mallory", "mallory@acme.example")
	for _, test := range []struct {
		name string
		// plant prepares the victim's browser and returns the URL that the victim is lured to. It receives the victim's
		// callback URL (own), the attacker's cookie (planted) and the attacker's callback URL (theirs).
		plant func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, theirs *url.URL) string
		want  oidc.Reason
	}{
		{
			"under the name that a sibling host can set",
			func(victim *oidctest.Browser, _ *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.plantCookie(victim, strings.TrimPrefix(planted.Name, "__Host-"), planted.Value)
				return theirs.String()
			}, oidc.ReasonTransactionMissing,
		},
		{"in place of the victim's", func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, _ *url.URL) string {
			e.plantCookie(victim, e.cookiesMatching(victim, "domicile_tx_")[0].Name, planted.Value)
			return own.String()
		}, oidc.ReasonTransactionInvalid},
		{
			"in place of the victim's, at the attacker's address",
			func(victim *oidctest.Browser, _ *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.plantCookie(victim, e.cookiesMatching(victim, "domicile_tx_")[0].Name, planted.Value)
				return theirs.String()
			}, oidc.ReasonTransactionMissing,
		},
		{
			"the attacker's state, the victim's code",
			func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.plantCookie(victim, planted.Name, planted.Value)
				return rewriteQuery(own, "state", theirs.Query().Get("state"))
			}, oidc.ReasonExchange,
		},
		{
			"the victim's state, the attacker's code",
			func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.plantCookie(victim, planted.Name, planted.Value)
				return rewriteQuery(own, "code", theirs.Query().Get("code"))
			}, oidc.ReasonExchange,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			e.t = t
			mallory, victim := e.newBrowser(), e.newBrowser()
			theirs := mustParseURL(t, e.obtainCallbackURL(mallory, "mallory@acme.example", "/"))
			own := mustParseURL(t, e.obtainCallbackURL(victim, "alice@acme.example", "/"))
			target := test.plant(victim, own, e.cookiesMatching(mallory, "domicile_tx_")[0], theirs)
			e.wantRefusal(victim, e.get(victim, target), test.want)
		})
	}
	t.Run("in addition to the victim's", func(t *testing.T) {
		e.t = t
		mallory, victim := e.newBrowser(), e.newBrowser()
		e.obtainCallbackURL(mallory, "mallory@acme.example", "/")
		planted := e.cookiesMatching(mallory, "domicile_tx_")[0]
		e.plantCookie(victim, planted.Name, planted.Value)
		if done := e.signIn(victim, "alice@acme.example"); done.status != http.StatusSeeOther {
			t.Fatalf("the victim's own sign-in: %d %v", done.status, e.logs.lastEntry("sign-in refused"))
		}
		_, who := e.fetchSession(victim)
		if user, _ := who["user"].(map[string]any); user["email"] != "alice@acme.example" {
			t.Errorf("the victim is signed in as %v", who)
		}
	})
}
