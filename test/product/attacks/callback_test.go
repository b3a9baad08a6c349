package attacks_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// useSharedRedirect switches the tenant's connection to the shared redirect URI.
func useSharedRedirect(tn *regiontest.Tenant, namesIssuer bool) {
	tn.Env.T.Helper()
	tn.Settings.SharedRedirect = true
	tn.Settings.NamesIssuer = namesIssuer
	tn.PutConnection(true)
	tn.Provider.SetClient(oidctest.Client{
		ID: "client-" + tn.Slug, Secret: "client secret of " + tn.Slug,
		RedirectURIs: []string{tn.Env.Server.URL + "/signin-oidc"},
	})
}

// countTokenAndUserinfoCalls returns the number of requests to the identity provider's token and userinfo endpoints.
func countTokenAndUserinfoCalls(tn *regiontest.Tenant) int {
	return tn.Provider.CountRequests(oidctest.EndpointToken) + tn.Provider.CountRequests(oidctest.EndpointUserinfo)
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
			e := regiontest.NewEnv(t, false)
			acme := e.AddTenant("acme", "acme.example")
			evil := e.AddTenant("evil", "evil.example")
			acme.AddProvisionedUser("sub-alice", "alice@acme.example")
			useSharedRedirect(acme, true)
			useSharedRedirect(evil, test.advertisedIss)
			evil.Provider.SetFaults(oidctest.Faults{
				Lasting: append(test.faults, oidctest.DiscoveryForeign), Foreign: acme.Provider.Issuer(),
			})
			victim := e.NewBrowser()
			sent, _ := e.StartOrgSignIn(victim, "evil")
			if !strings.HasPrefix(sent.String(), acme.Provider.Issuer()+"/") ||
				sent.Query().Get("redirect_uri") != e.Server.URL+"/signin-oidc" {
				t.Fatalf("the victim was sent to %s", sent)
			}
			callback := e.AuthenticateAtIdP(victim, rewriteQuery(sent, "client_id", "client-acme"), "alice@acme.example")
			params := regiontest.MustParseURL(t, callback).Query()
			if params.Get("code") == "" || params.Get("iss") != acme.Provider.Issuer() ||
				params.Get("state") != sent.Query().Get("state") {
				t.Fatalf("the honest identity provider redirected to %s", callback)
			}
			e.WantRefusal(victim, e.Get(victim, callback), oidc.ReasonResponseIssuer)
			if countTokenAndUserinfoCalls(acme) != 0 || countTokenAndUserinfoCalls(evil) != 0 {
				t.Errorf("acme's identity provider received %d requests, and evil's %d",
					countTokenAndUserinfoCalls(acme), countTokenAndUserinfoCalls(evil))
			}
			// Without the mix-up, acme's users can sign in through the same redirect URI.
			if done := e.SignIn(victim, "alice@acme.example"); done.Status != http.StatusSeeOther {
				t.Errorf("acme's own sign-in: %d %v", done.Status, e.Logs.LastEntry("sign-in refused"))
			}
		})
	}
}

// A callback is rejected if it repeats the code, state, iss or error parameter, whether the second value is the same,
// different or empty. This also applies if one value is in the query and the other is in the form.
func TestAttack19_duplicateParametersAreRejected(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	wantRejected := func(t *testing.T, b *oidctest.Browser, a regiontest.Reply) {
		t.Helper()
		e.WantRefusal(b, a, oidc.ReasonRequest)
		if a.Status != http.StatusBadRequest || countTokenAndUserinfoCalls(acme) != 0 {
			t.Errorf("status %d, and the identity provider received %d requests", a.Status, countTokenAndUserinfoCalls(acme))
		}
	}
	for _, name := range []string{"code", "state", "iss", "error"} {
		t.Run(name, func(t *testing.T) {
			e.T = t
			acme.ConfigureIdP("")
			if name == "error" {
				acme.ConfigureIdP("", oidctest.ResponseError)
			}
			for how, second := range map[string]func(string) string{
				"the same": func(first string) string { return first },
				"another":  func(string) string { return "another" },
				"empty":    func(string) string { return "" },
			} {
				b := e.NewBrowser()
				callback := regiontest.MustParseURL(t, e.ObtainCallbackURL(b, "alice@acme.example", "/"))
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
					clone := e.CloneBrowser(b)
					wantRejected(t, clone, e.Get(clone, twice.String()))
				}
				postURL, clone := *callback, e.CloneBrowser(b)
				postURL.RawQuery = name + "=" + value
				wantRejected(t, clone, e.Do(clone, http.MethodPost, postURL.String(), callback.Query()))
				if t.Failed() {
					t.Fatalf("the second %s is %s", name, how)
				}
			}
		})
	}
	e.T = t
	acme.ConfigureIdP("")
	if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Errorf("sign-in without duplicate parameters: status %d", done.Status)
	}
}

// The attacker starts a sign-in and plants the resulting cookie, callback URL and code in the victim's browser, in
// various combinations. The victim must end up either signed out or signed in to their own account.
func TestAttack46_plantedCookieCannotHijackSignIn(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	acme.AddProvisionedUser("sub-mallory", "mallory@acme.example")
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
				e.PlantCookie(victim, strings.TrimPrefix(planted.Name, "__Host-"), planted.Value)
				return theirs.String()
			}, oidc.ReasonTransactionMissing,
		},
		{"in place of the victim's", func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, _ *url.URL) string {
			e.PlantCookie(victim, e.CookiesMatching(victim, "domicile_tx_")[0].Name, planted.Value)
			return own.String()
		}, oidc.ReasonTransactionInvalid},
		{
			"in place of the victim's, at the attacker's address",
			func(victim *oidctest.Browser, _ *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.PlantCookie(victim, e.CookiesMatching(victim, "domicile_tx_")[0].Name, planted.Value)
				return theirs.String()
			}, oidc.ReasonTransactionMissing,
		},
		{
			"the attacker's state, the victim's code",
			func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.PlantCookie(victim, planted.Name, planted.Value)
				return rewriteQuery(own, "state", theirs.Query().Get("state"))
			}, oidc.ReasonExchange,
		},
		{
			"the victim's state, the attacker's code",
			func(victim *oidctest.Browser, own *url.URL, planted *http.Cookie, theirs *url.URL) string {
				e.PlantCookie(victim, planted.Name, planted.Value)
				return rewriteQuery(own, "code", theirs.Query().Get("code"))
			}, oidc.ReasonExchange,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			e.T = t
			mallory, victim := e.NewBrowser(), e.NewBrowser()
			theirs := regiontest.MustParseURL(t, e.ObtainCallbackURL(mallory, "mallory@acme.example", "/"))
			own := regiontest.MustParseURL(t, e.ObtainCallbackURL(victim, "alice@acme.example", "/"))
			target := test.plant(victim, own, e.CookiesMatching(mallory, "domicile_tx_")[0], theirs)
			e.WantRefusal(victim, e.Get(victim, target), test.want)
		})
	}
	t.Run("in addition to the victim's", func(t *testing.T) {
		e.T = t
		mallory, victim := e.NewBrowser(), e.NewBrowser()
		e.ObtainCallbackURL(mallory, "mallory@acme.example", "/")
		planted := e.CookiesMatching(mallory, "domicile_tx_")[0]
		e.PlantCookie(victim, planted.Name, planted.Value)
		if done := e.SignIn(victim, "alice@acme.example"); done.Status != http.StatusSeeOther {
			t.Fatalf("the victim's own sign-in: %d %v", done.Status, e.Logs.LastEntry("sign-in refused"))
		}
		_, who := e.FetchSession(victim)
		if user, _ := who["user"].(map[string]any); user["email"] != "alice@acme.example" {
			t.Errorf("the victim is signed in as %v", who)
		}
	})
}
