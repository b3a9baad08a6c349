package httpapi_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// Anyone who opens a console link or setup link can run a test sign-in, just as an owner can. The result is shown in
// the console, and no session is opened.
func TestConsoleAndSetupLinks_allowTestSignIn(t *testing.T) {
	e := newTestEnv(t, false)
	acme := e.addTenant("acme", "acme.example")
	acme.addProvisionedUser("sub-alice", "alice@acme.example")
	acme.propose(&command.PutConnectionRequest{
		ID: "request-1", Connection: acme.connection,
		ConnectionRequestChoices: directory.ConnectionRequestChoices{
			Issuer: acme.provider.Issuer(), ClientID: "client-acme", ConnectionSettings: acme.settings,
			Domains: []string{"acme.example"},
		},
	})
	service := e.nodes[0].services().Console
	operator := api.Call{Caller: api.Caller{Actor: "operator", Authority: api.Operator}}
	region, err := api.Run(t.Context(), service, api.Do.CreateConsoleLink, operator, api.None{})
	if err != nil {
		t.Fatal(err)
	}
	operator.Organization = string(acme.id)
	guest, err := api.Run(t.Context(), service, api.Do.CreateSetupLink, operator, api.NewSetupLink{Steps: []string{"sign-in"}})
	if err != nil {
		t.Fatal(err)
	}
	for who, link := range map[string]api.Secret{"the operator": region.URL, "a guest": guest.URL} {
		b := e.newBrowser()
		address, _ := url.Parse(string(link))
		if a := e.do(b, http.MethodPost, address.Path, nil); a.status != http.StatusSeeOther {
			t.Fatalf("%s opens the link: %d\n%s", who, a.status, a.body)
		}
		started := e.do(b, http.MethodPost, "/console/acme/requests/request-1", url.Values{"do": {"test"}})
		authURL := started.header.Get("Location")
		if authURL == "" {
			t.Fatalf("%s: %d\n%s", who, started.status, started.body)
		}
		if a := e.get(b, e.authenticateAtIdP(b, authURL, "alice@acme.example")); a.status != http.StatusOK ||
			!strings.Contains(a.body, "sub-alice") {
			t.Errorf("%s sees %d\n%s", who, a.status, a.body)
		}
		if status, _ := e.fetchSession(b); status != http.StatusUnauthorized {
			t.Errorf("%s is signed in: %d", who, status)
		}
	}
}
