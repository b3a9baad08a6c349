package attacks_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

// A malicious or broken discovery document prevents the sign-in from starting, and the document is not cached.
func TestAttacks_invalidDiscoveryDocumentIsRejected(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	for i, test := range []struct {
		name  string
		fault oidctest.Fault
	}{
		{"04 another issuer", oidctest.DiscoveryWrongIssuer},
		{"04 issuer with a slash", oidctest.DiscoverySlash},
		{"39 redirect", oidctest.DiscoveryRedirect},
		{"41 no document", oidctest.DiscoveryFails},
		{"41 oversized", oidctest.DiscoveryHuge},
		{"41 HTML page", oidctest.DiscoveryHTML},
		{"41 nested", oidctest.DiscoveryNested},
	} {
		slug := "tenant" + string(rune('a'+i))
		e.T = t // keep providers running until the test ends, so that ports and issuers are not reused
		tn := e.AddTenant(slug, slug+".example")
		t.Run(test.name, func(t *testing.T) {
			e.T = t
			tn.AddProvisionedUser("sub-alice", "alice@"+slug+".example")
			tn.ConfigureIdP("", test.fault)
			authURL, page := e.StartSignIn(e.NewBrowser(), url.Values{"email": {"alice@" + slug + ".example"}})
			want := http.StatusForbidden // the provider responds, but the document is invalid
			if test.fault == oidctest.DiscoveryFails {
				want = http.StatusServiceUnavailable
			}
			if authURL != "" || page.Status != want {
				t.Errorf("want an error page, got %d %q", page.Status, authURL)
			}
			tn.ConfigureIdP("")
			e.Ledger.Advance(5 * time.Second) // wait until the cached failure expires
			if done := e.SignIn(e.NewBrowser(), "alice@"+slug+".example"); done.Status != http.StatusSeeOther {
				t.Errorf("after the document was fixed: %d", done.Status)
			}
		})
	}
}

// The key set must not be fetched again for every token that has an unknown key ID.
func TestAttack42_limitsFetchesForUnknownKeyIDs(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	e.SignIn(e.NewBrowser(), "alice@acme.example")
	acme.Provider.ResetRequests()
	acme.ConfigureIdP("", oidctest.KidUnknown)
	for range 10 {
		if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status == http.StatusSeeOther {
			t.Fatal("a token signed with an unknown key was accepted")
		}
	}
	if n := acme.Provider.CountRequests(oidctest.EndpointKeys); n != 1 {
		t.Errorf("keys were fetched %d times", n)
	}
}

// Sign-in keeps working after a key rotation. If the keys cannot be fetched, sign-in still works for a limited time.
func TestAttack43_signInSurvivesKeyRotationAndOutage(t *testing.T) {
	e := regiontest.NewEnv(t, false)
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	wantSignIn := func(when string) {
		t.Helper()
		if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
			t.Errorf("%s: %d %v", when, done.Status, e.Logs.LastEntry("sign-in refused"))
		}
	}
	wantSignIn("at first")
	if err := acme.Provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	wantSignIn("right after a rotation")
	acme.ConfigureIdP("", oidctest.KeysFail, oidctest.DiscoveryFails)
	e.Ledger.Advance(25 * time.Hour)
	wantSignIn("while nothing can be fetched")
	e.Ledger.Advance(73 * time.Hour)
	if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusServiceUnavailable {
		t.Errorf("with keys cached four days ago: %d", done.Status)
	}
	acme.ConfigureIdP("")
	e.Ledger.Advance(5 * time.Second) // wait until the cached failure expires
	wantSignIn("when it is back")
	acme.Provider.ResetRequests()
	wantSignIn("again")
	if acme.Provider.CountRequests(oidctest.EndpointKeys)+acme.Provider.CountRequests(oidctest.EndpointDiscovery) != 0 {
		t.Error("documents are fetched for each sign-in")
	}
}
