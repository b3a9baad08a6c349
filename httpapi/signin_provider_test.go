package httpapi_test

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"domicile/oidc/oidctest"
)

// A malicious or broken discovery document prevents the sign-in from starting, and the document is not cached.
func TestAttacks_invalidDiscoveryDocumentIsRejected(t *testing.T) {
	e := newTestEnv(t, false)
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
		e.t = t // keep providers running until the test ends, so that ports and issuers are not reused
		tn := e.addTenant(slug, slug+".example")
		t.Run(test.name, func(t *testing.T) {
			e.t = t
			tn.addProvisionedUser("sub-alice", "alice@"+slug+".example")
			tn.configureIdP("", test.fault)
			authURL, page := e.startSignIn(e.newBrowser(), url.Values{"email": {"alice@" + slug + ".example"}})
			want := http.StatusForbidden // the provider responds, but the document is invalid
			if test.fault == oidctest.DiscoveryFails {
				want = http.StatusServiceUnavailable
			}
			if authURL != "" || page.status != want {
				t.Errorf("want an error page, got %d %q", page.status, authURL)
			}
			tn.configureIdP("")
			e.ledger.Advance(5 * time.Second) // wait until the cached failure expires
			if done := e.signIn(e.newBrowser(), "alice@"+slug+".example"); done.status != http.StatusSeeOther {
				t.Errorf("after the document was fixed: %d", done.status)
			}
		})
	}
}

// The key set must not be fetched again for every token that has an unknown key ID.
func TestAttack42_limitsFetchesForUnknownKeyIDs(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	e.signIn(e.newBrowser(), "alice@acme.example")
	acme.provider.ResetRequests()
	acme.configureIdP("", oidctest.KidUnknown)
	for range 10 {
		if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status == http.StatusSeeOther {
			t.Fatal("a token signed with an unknown key was accepted")
		}
	}
	if n := acme.provider.CountRequests(oidctest.EndpointKeys); n != 1 {
		t.Errorf("keys were fetched %d times", n)
	}
}

// Sign-in keeps working after a key rotation. If the keys cannot be fetched, sign-in still works for a limited time.
func TestAttack43_signInSurvivesKeyRotationAndOutage(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	wantSignIn := func(when string) {
		t.Helper()
		if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusSeeOther {
			t.Errorf("%s: %d %v", when, done.status, e.logs.lastEntry("sign-in refused"))
		}
	}
	wantSignIn("at first")
	if err := acme.provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	wantSignIn("right after a rotation")
	acme.configureIdP("", oidctest.KeysFail, oidctest.DiscoveryFails)
	e.ledger.Advance(25 * time.Hour)
	wantSignIn("while nothing can be fetched")
	e.ledger.Advance(73 * time.Hour)
	if done := e.signIn(e.newBrowser(), "alice@acme.example"); done.status != http.StatusServiceUnavailable {
		t.Errorf("with keys cached four days ago: %d", done.status)
	}
	acme.configureIdP("")
	e.ledger.Advance(5 * time.Second) // wait until the cached failure expires
	wantSignIn("when it is back")
	acme.provider.ResetRequests()
	wantSignIn("again")
	if acme.provider.CountRequests(oidctest.EndpointKeys)+acme.provider.CountRequests(oidctest.EndpointDiscovery) != 0 {
		t.Error("documents are fetched for each sign-in")
	}
}
