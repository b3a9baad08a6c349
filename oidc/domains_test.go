package oidc

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// If an organization has several connections, the domain of the email address determines which one is used. A request
// can override this by naming a connection.
func TestFindConnection(t *testing.T) {
	l := newLedger(t)
	put := func(id directory.ConnectionID, enabled bool, domains ...string) {
		l.mustApply(&command.PutConnection{
			ID: id, Issuer: testIssuer, ClientID: string(id), Enabled: enabled, Domains: domains,
			ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
		})
	}
	put("subsidiary", true, "acme.test")
	for _, test := range []struct {
		request StartRequest
		want    directory.ConnectionID
	}{
		{StartRequest{Email: "a@acme.example"}, connection},
		{StartRequest{Email: " A@ACME.test "}, "subsidiary"},
		{StartRequest{Email: "a@sub.acme.test"}, ""},
		{StartRequest{OrganizationSlug: "acme"}, connection},
		{StartRequest{OrganizationSlug: "acme", Email: "a@acme.test"}, "subsidiary"},
		{StartRequest{OrganizationSlug: "acme", Email: "a@elsewhere.example"}, connection},
		{StartRequest{Connection: connection, Email: "a@acme.test"}, connection},
	} {
		got, ok := findConnection(l.FSM.View(), test.request)
		if ok != (test.want != "") || ok && got.ID != test.want {
			t.Errorf("%+v: %+v, want %s", test.request, got, test.want)
		}
	}
	put("subsidiary", false, "acme.test")
	if got, _ := findConnection(l.FSM.View(), StartRequest{Email: "a@acme.test"}); got.ID != connection {
		t.Errorf("with the subsidiary's connection disabled: got %+v", got)
	}
}

// An IdP cannot revoke the sessions of users in another connection's domain.
func TestFindSubjectByEmail_staysInTheConnectionsDomains(t *testing.T) {
	l := newLedger(t)
	l.mustApply(&command.PutConnection{
		ID: "subsidiary", Issuer: "https://sub.example", ClientID: "client", Enabled: true, Domains: []string{"acme.test"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	l.addUser(directory.SourceSCIM, "boss@acme.example", "", true, "boss@acme.example")
	l.addUser(directory.SourceSCIM, "ida@acme.test", "", true, "ida@acme.test")
	o, _ := l.FSM.View().Organization(acme)
	subsidiary, _ := o.Connection("subsidiary")
	for address, want := range map[string]Reason{"boss@acme.example": ReasonSubjectUnknown, "ida@acme.test": ""} {
		if _, reason := findSubjectByEmail(o, subsidiary, address); reason != want {
			t.Errorf("revocation of %s: %q", address, reason)
		}
	}
}
