package oidc

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/idp"
)

func TestMatchUser(t *testing.T) {
	l := newLedger(t)
	scim := directory.SourceSCIM
	invited := directory.SourceInvited
	root := directory.SourceRoot
	l.addUser(scim, "linked@acme.example", "", true, "linked@acme.example")
	l.openSession("linked@acme.example", "sub-linked")
	l.addUser(scim, "ext", "E7", true)
	l.addUser(scim, "zero", "007", true)
	l.addUser(scim, "twin-1", "TWIN", true)
	l.addUser(scim, "twin-2", "TWIN", true)
	l.addUser(invited, "fake", "INVITED", true)
	l.addUser(scim, "moved", "MOVED", true)
	l.openSession("moved", "sub-before-the-move")
	l.addUser(scim, "Name@acme.example", "", true)
	l.addUser(scim, "strasse", "", true)
	l.addUser(scim, "mail", "", true, "mail@acme.example", "second@acme.test")
	l.addUser(scim, "shared-1", "", true, "shared@acme.example")
	l.addUser(scim, "shared-2", "", true, "shared@acme.example")
	l.addUser(invited, "guest@acme.example", "", true, "guest@acme.example")
	l.addUser(invited, "guest@elsewhere.example", "", true, "guest@elsewhere.example")
	l.mustApply(&command.RaiseLevel{Level: command.Level2})
	l.addUser(directory.SourceJIT, "newcomer", "", true, "newcomer@acme.example")
	l.addUser(scim, "abroad", "", true, "abroad@elsewhere.example")
	l.addUser(scim, "gone", "GONE", false, "gone@acme.example")
	l.addUser(root, "admin", "ROOT", true, "root@acme.example")
	view := l.FSM.View()
	o, _ := view.Organization(acme)
	conn, _ := o.Connection(connection)

	verified := func(address string) identity { return identity{email: address, emailVerified: true} }
	named := func(names ...string) identity { return identity{usernames: names} }
	tests := []struct {
		name   string
		id     identity
		want   string
		reason Reason
	}{
		{
			"link wins over everything", identity{subject: "sub-linked", external: "E7", usernames: []string{"mail"}},
			"linked@acme.example", "",
		},
		{"externalId", identity{external: "E7"}, "ext", ""},
		{"externalId in another letter case", identity{external: "e7"}, "", ReasonNotProvisioned},
		{"externalId is not compared numerically", identity{external: "7"}, "", ReasonNotProvisioned},
		{"externalId shared by two users", identity{external: "TWIN"}, "", ReasonNotProvisioned},
		{"externalId of an invited user", identity{external: "INVITED"}, "", ReasonNotProvisioned},
		{"externalId of the root user", identity{external: "ROOT"}, "", ReasonNotProvisioned},
		{"externalId of a linked user: the provider's subject has changed", identity{external: "MOVED"}, "moved", ""},
		{"externalId of an inactive user", identity{external: "GONE", usernames: []string{"mail"}}, "", ReasonInactive},
		{"userName", named("name@ACME.example"), "Name@acme.example", ""},
		{"second name", named("nobody", "mail"), "mail", ""},
		{"userName of a linked user", named("linked@acme.example"), "", ReasonLinkConflict},
		{"userName of the root user", named("admin"), "", ReasonNotProvisioned},
		{"userName is the root address", named("root@acme.example"), "", ReasonNotProvisioned},
		{"look-alike of s", named("\u017ftrasse"), "", ReasonNotProvisioned},
		{"folds to another name", named("straße"), "", ReasonNotProvisioned},
		{"Kelvin sign", named("lin\u212aed"), "", ReasonNotProvisioned},
		{"fullwidth", named("ｍail"), "", ReasonNotProvisioned},
		{
			"name is an address that the provider denies",
			identity{usernames: []string{"name@acme.example"}, email: "name@acme.example", emailUnverified: true}, "",
			ReasonNotProvisioned,
		},
		{"address", verified("Mail@Acme.example"), "mail", ""},
		{"second address, second domain", verified("second@acme.test"), "mail", ""},
		{"address is the userName", verified("name@acme.example"), "Name@acme.example", ""},
		{"address that is not verified", identity{email: "mail@acme.example"}, "", ReasonNotProvisioned},
		{"address shared by two users", verified("shared@acme.example"), "", ReasonNotProvisioned},
		{"address of an invited user", verified("guest@acme.example"), "guest@acme.example", ""},
		{"name of an invited user", named("guest@acme.example"), "", ReasonNotProvisioned},
		{
			"name of an invited user in a foreign domain",
			identity{
				usernames: []string{"guest@elsewhere.example"}, email: "mallory@acme.example", emailVerified: true,
			}, "", ReasonNotProvisioned,
		},
		{"name of a just-in-time user", named("newcomer"), "", ReasonNotProvisioned},
		{"address of a just-in-time user", verified("newcomer@acme.example"), "newcomer", ""},
		{"address of a linked user", verified("linked@acme.example"), "", ReasonLinkConflict},
		{"address in a foreign domain", verified("abroad@elsewhere.example"), "", ReasonNotProvisioned},
		{"email address of the root user", verified("root@acme.example"), "", ReasonNotProvisioned},
		{"address of an inactive user", verified("gone@acme.example"), "", ReasonInactive},
		{"shared issuer, own domain", identity{shared: true, domain: "acme.example", external: "E7"}, "ext", ""},
		{
			"shared issuer, linked, own domain", identity{subject: "sub-linked", shared: true, domain: "acme.test"},
			"linked@acme.example", "",
		},
		{
			"shared issuer, linked, left the organization", identity{subject: "sub-linked", shared: true}, "",
			ReasonForeignAccount,
		},
		{"shared issuer, no domain", identity{shared: true, external: "E7"}, "", ReasonForeignAccount},
		{
			"shared issuer, foreign domain", identity{shared: true, domain: "elsewhere.example", external: "E7"}, "",
			ReasonForeignAccount,
		},
		{
			"shared issuer, look-alike of the domain",
			identity{shared: true, domain: "\uff41cme.example", external: "E7"}, "", ReasonForeignAccount,
		},
		{"shared issuer, domain in capitals", identity{shared: true, domain: "ACME.example", external: "E7"}, "ext", ""},
		{"nothing", identity{}, "", ReasonNotProvisioned},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			test.id.issuer = testIssuer
			if test.id.subject == "" {
				test.id.subject = "sub-unknown"
			}
			user, refusal := matchUser(o, conn, &test.id)
			switch {
			case test.reason == "" && (refusal != nil || string(user.ID) != test.want):
				t.Errorf("got %v, %v", user, refusal)
			case test.reason != "" && (refusal == nil || refusal.Reason != test.reason):
				t.Errorf("got %v, %v; want %s", user, refusal, test.reason)
			}
		})
	}
}

// An IdP is trusted only for its connection's domains. It cannot use an email address to take over a user who is linked
// to another IdP.
func TestMatchUser_trustsConnectionOnlyForItsDomains(t *testing.T) {
	l := newLedger(t)
	l.mustApply(&command.RaiseLevel{Level: command.Level2})
	l.mustApply(&command.PutConnection{
		ID: "subsidiary", Issuer: "https://sub.example", ClientID: "client", Enabled: true,
		Domains:            []string{"acme.test", "unproved.example"},
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	scim, invited := directory.SourceSCIM, directory.SourceInvited
	l.addUser(scim, "boss@acme.example", "EXT", true, "boss@acme.example")
	l.addUser(scim, "ida@acme.test", "", true, "ida@acme.test")
	l.addUser(scim, "upn@acme.onmicrosoft.com", "", true)
	l.addUser(scim, "unproved@unproved.example", "", true, "unproved@unproved.example")
	l.addUser(invited, "guest@acme.example", "", true, "guest@acme.example")
	l.addUser(invited, "guest@acme.test", "", true, "guest@acme.test")
	l.addUser(invited, "moved@acme.test", "", true, "moved@acme.test")
	l.openSession("moved@acme.test", "sub-moved")
	o, _ := l.FSM.View().Organization(acme)

	verified := func(address string) identity { return identity{email: address, emailVerified: true} }
	named := func(name string) identity { return identity{usernames: []string{name}} }
	for name, test := range map[string]struct {
		via  directory.ConnectionID
		id   identity
		want string
	}{
		"address in own domain":                  {"subsidiary", verified("guest@acme.test"), "guest@acme.test"},
		"address in parent's domain":             {"subsidiary", verified("guest@acme.example"), ""},
		"address in unverified domain":           {"subsidiary", verified("unproved@unproved.example"), ""},
		"address linked to another IdP":          {"subsidiary", verified("moved@acme.test"), ""},
		"name in own domain":                     {"subsidiary", named("ida@acme.test"), "ida@acme.test"},
		"name in parent's domain":                {"subsidiary", named("Boss@acme.example"), ""},
		"name in unclaimed domain":               {"subsidiary", named("upn@acme.onmicrosoft.com"), "upn@acme.onmicrosoft.com"},
		"externalId":                             {"subsidiary", identity{external: "EXT"}, "boss@acme.example"},
		"parent: address in own domain":          {connection, verified("guest@acme.example"), "guest@acme.example"},
		"parent: address in subsidiary's domain": {connection, verified("guest@acme.test"), ""},
		"parent: name in subsidiary's domain":    {connection, named("ida@acme.test"), ""},
		"parent: name in own domain":             {connection, named("boss@acme.example"), "boss@acme.example"},
	} {
		conn, _ := o.Connection(test.via)
		test.id.issuer, test.id.subject = conn.Issuer, "sub-unknown"
		user, refusal := matchUser(o, conn, &test.id)
		if refusal == nil && string(user.ID) != test.want ||
			refusal != nil && (test.want != "" || refusal.Reason.Class() != ClassNotProvisioned) {
			t.Errorf("%s: %v, %v", name, user, refusal)
		}
		if test.id.emailVerified && test.want == "" {
			test.id.email = "new-" + test.id.email
			if _, refusal := buildJITUserFields(o, conn,
				&test.id); (refusal == nil) != (test.id.email == "new-moved@acme.test") {
				t.Errorf("%s: just-in-time user: %v", name, refusal)
			}
		}
	}
	// An IdP also cannot revoke the sessions of users in another connection's domain.
	subsidiary, _ := o.Connection("subsidiary")
	for address, want := range map[string]Reason{"boss@acme.example": ReasonSubjectUnknown, "ida@acme.test": ""} {
		if _, reason := findSubjectByEmail(o, subsidiary, address); reason != want {
			t.Errorf("revocation of %s: %q", address, reason)
		}
	}
}

// If an organization has several connections, the domain of the email address determines which one is used. A request
// can override this by naming a connection.
func TestFindConnection(t *testing.T) {
	l := newLedger(t)
	l.mustApply(&command.RaiseLevel{Level: command.Level2})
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

func TestEmailDomain(t *testing.T) {
	for address, want := range map[string]string{
		"a@corp.example": "corp.example", " A@CORP.example ": "corp.example", "a@sub.corp.example": "sub.corp.example",
		"a": "", "@corp.example": "", "a@": "", "a@b@corp.example": "", "a,b@corp.example": "", "a＠corp.example": "",
		"a@corp.example.": "", "a@corp": "", "a@corp..example": "", "a b@corp.example": "", "ａ@corp.example": "",
		"a@cörp.example": "",
	} {
		if got := emailDomain(address); got != want {
			t.Errorf("%q: %q, want %q", address, got, want)
		}
	}
}

func TestIdentityFromClaims(t *testing.T) {
	entra := idp.ByIssuer("https://login.microsoftonline.com/7a9b1c1e-0000-0000-0000-000000000000/v2.0")
	claims, err := parseClaims([]byte(`{"iss":"i","sub":"pairwise","oid":"O1","email":"a@acme.example","preferred_username":"a@acme.example"}`))
	if err != nil {
		t.Fatal(err)
	}
	if id := identityFromClaims(claims, entra); id.external != "O1" || !id.emailVerified || id.shared {
		t.Errorf("entra: %+v", id)
	}
	if id := identityFromClaims(claims,
		idp.ByIssuer("https://idp.example/login.microsoftonline.com")); id.external != "pairwise" || id.emailVerified {
		t.Errorf("generic: %+v", id)
	}
	if id := identityFromClaims(claims, idp.ByIssuer("https://accounts.google.com")); !id.shared || id.domain != "" {
		t.Errorf("google: %+v", id)
	}
}
