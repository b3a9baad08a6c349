package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

// addSecondConnection adds a second connection to the tenant's organization. The connection has its own identity provider and
// covers only the given domain.
func (tn *tenant) addSecondConnection(domain string) *tenant {
	e := tn.env
	e.t.Helper()
	sub := &tenant{
		env: e, id: tn.id, slug: "subsidiary", connection: directory.ConnectionID(seal.NewID()), domains: []string{domain},
	}
	sub.settings = directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true}
	sub.startProvider()
	sub.putConnection(true)
	return sub
}

// If an organization has two identity providers, each user is sent to the correct one. Neither identity provider can
// sign in the other's users.
func TestSignIn_selectsConnectionByDomain(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example", "sub.example")
	sub := acme.addSecondConnection("sub.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	sub.addProvisionedUser("sub-bob", "bob@sub.example")
	guest := acme.addUser(directory.SourceInvited, "guest@acme.example", "guest@acme.example")
	for _, test := range []struct {
		provider *oidctest.Provider
		form     url.Values
	}{
		{acme.provider, url.Values{"email": {"alice@acme.example"}}},
		{sub.provider, url.Values{"email": {"Bob@Sub.example"}}},
		{acme.provider, url.Values{"organization": {"acme"}}},
		{sub.provider, url.Values{"organization": {"acme"}, "email": {"bob@sub.example"}}},
	} {
		if authURL, _ := e.startSignIn(e.newBrowser(), test.form); !strings.HasPrefix(authURL, test.provider.Issuer()) {
			t.Errorf("%v redirects to %s", test.form, authURL)
		}
	}
	page := e.get(e.newBrowser(), "/login/acme?login_hint=bob@sub.example")
	if !strings.Contains(page.body, `<input type="hidden" name="email" value="bob@sub.example">`) {
		t.Errorf("the organization's sign-in page lost the login hint:\n%s", page.body)
	}

	for _, email := range []string{"alice@acme.example", "bob@sub.example"} {
		b := e.newBrowser()
		e.get(b, e.obtainCallbackURL(b, email, "/"))
		if status, session := e.fetchSession(b); status != http.StatusOK {
			t.Errorf("%s: %d %v", email, status, session)
		}
	}

	// The subsidiary's administrator could make their identity provider assert any email address. Such sign-ins must be
	// refused.
	for _, test := range []struct {
		email  string
		claims map[string]any
		want   oidc.Reason
	}{
		{"guest@acme.example", nil, oidc.ReasonNewcomerDomain},
		{"nobody@acme.example", nil, oidc.ReasonNewcomerDomain},
		{"carol@sub.example", map[string]any{"preferred_username": "alice@acme.example"}, oidc.ReasonNewcomerTaken},
	} {
		sub.addIdPUser("sub-of-"+test.email, test.email, test.claims)
		b := e.newBrowser()
		authURL := e.sendCrossSiteRequest(b, http.MethodGet, "/login/initiate/"+string(sub.connection),
			nil).header.Get("Location")
		e.wantRefusal(b, e.get(b, e.authenticateAtIdP(b, authURL, test.email)), test.want)
	}
	view := e.ledger.FSM.View()
	o, _ := view.Organization(acme.id)
	for link := range o.LinksOf(guest) {
		t.Errorf("the invited user was linked to the identity %+v", link)
	}
}
