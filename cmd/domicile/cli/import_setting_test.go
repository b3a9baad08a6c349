package cli

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"domicile/cmd/domicile/node/services"
	"domicile/internal/saml/samltest"
	"domicile/oidc/oidctest"
)

func TestImport_reportsWhatIsKnownAboutAConnection(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--domain", "acme.example")
	for _, test := range []struct {
		columns, cells, mode string
		want                 []string
	}{
		{"encrypt_assertions,scopes", "true,hr", "--dry-run", []string{
			"just_in_time=false", "new users will be refused", "whole response is signed", "AuthnStatement", "scopes is ignored",
		}},
		{"jit,domains", "true,other.example", "--dry-run", []string{"serves no verified domain", "has them: other.example"}},
		{"jit,email_attribute", "true,m", "--dry-run=false", []string{"email_attribute=m", "only with an email address in acme.example"}},
		{"jit", "false", "--dry-run=false", []string{"just_in_time=true", "just_in_time is off in the files", "is read as just_in_time"}},
	} {
		file := writeFile(t, "c.csv", samlHeader+","+test.columns+"\n"+samlRow("urn:a")+","+test.cells)
		out := s.run("import", file, "--organization", "acme", test.mode)
		for _, want := range test.want {
			if !strings.Contains(out, want) {
				t.Errorf("the report lacks %q:\n%s", want, out)
			}
		}
	}
}

func TestImport_namesTheOrganizationThatLacksAConnection(t *testing.T) {
	t.Parallel()
	newShell(t).runImport(1, writeFile(t, "c.csv", "organization,"+samlHeader+"\nacme,"+samlRow("urn:a")), "--create-organizations",
		writeFile(t, "u.csv", "organization,email,email_verified,idp_entity_id,subject\nacme.,a@acme.example,true,urn:a,1\n")).
		assertFinding(t, "u.csv:2", `no row describes this connection for organization "acme."`)
}

func TestImport_dryRunRejectsTheSameConnectionsAsARealRun(t *testing.T) {
	t.Parallel()
	provider, err := oidctest.New(oidctest.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(provider.Close)
	for name, table := range map[string]string{
		"client":               "note\nacme,IDP,a,s,\nglobex,IDP/.well-known/openid-configuration,a,s,",
		"name":                 "connection_name\nglobex,IDP,a,s,Okta\nglobex,IDP,b,s,okta",
		"domain":               "domains\nacme,IDP,a,s,a.example\nAcme Inc,IDP,b,s,A.example",
		"redirect URI":         "legacy_redirect_uri\nacme,IDP,a,s,https://127.0.0.1:1/cb\nglobex,IDP,b,s,https://127.0.0.1:1/cb",
		"another organization": "organization_domain\ninitech,IDP,a,s,b.example;gmail.com\nglobex,IDP,b,s,B.example\nhooli,IDP,c,s,gmail.com",
	} {
		t.Run(name, func(t *testing.T) {
			s := newShell(t, func(p *services.Parts) { p.Dev = true })
			s.run("org", "create", "acme", "--name", "Acme Inc")
			file := writeFile(t, "c.csv", "organization,issuer,client_id,client_secret,"+strings.ReplaceAll(table, "IDP", provider.Issuer()))
			for _, mode := range []string{"--dry-run=true", "--dry-run=false"} {
				report := s.runImport(1, file, "--create-organizations", "--trust-names", mode)
				if report.assertFinding(t, "c.csv:3", name); report.countRejected() != 1 || report.Connections[0].Settings["client_id"] != "a" {
					t.Errorf("%s: %+v", mode, report)
				}
			}
		})
	}
}

func TestImport_makesTeamsGroupsOrRejectsThem(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--name", "Acme Inc", "--domain", "acme.example")
	users := writeFile(t, "u.csv", "organization,id,email,role,team,team_id\nAcme Inc,1,ann@acme.example,admin,Sales,t1\n"+
		"Acme Inc,2,guest@other.example,,Sales,t1\n")
	connection := func(cells string) string {
		return writeFile(t, "c.csv", "organization,"+samlHeader+",groups_attribute,jit\nacme,"+samlRow("urn:a")+","+cells)
	}
	s.runImport(1, users, connection("g,maybe"), "--trust-names").assertCounts(t, "teams", map[string]int{"refused": 1})
	for _, mode := range []string{"--dry-run=true", "--dry-run=false"} {
		report := s.runImport(0, users, connection("g,true"), "--trust-names", mode)
		report.assertCounts(t, "teams", map[string]int{"created": 1})
		report.assertFinding(t, "u.csv:2", "the role administrator stays a manual assignment")
		report.assertFinding(t, "u.csv:3", "a membership is manual")
	}
	s.assertTeamMembers("acme", "Sales", "ann@acme.example member", "guest@other.example member")
	for id, want := range map[string]int{"1": 1, "2": 0} {
		if o, user := s.importedUser("acme", id); len(o.SignInGroupsOf(s.onlyConnection("acme").ID, user.Number)) != want {
			t.Errorf("%s is in the groups %v", user.UserName, slices.Collect(o.GroupsOf(user.Number)))
		}
	}
	s.runImport(0, users, connection("g,true"), "--trust-names").assertCounts(t, "people", map[string]int{"unchanged": 2})
	s.runImport(1, users, connection("other,true"), "--trust-names").assertFinding(t, "u.csv:2", "does not read groups from")
	s.importTable(0, "email,team ann@,Legal").assertFinding(t, "t.csv:2", "no sign-in ends it")
}

func TestImport_takesTheEntityIDFromTheMetadata(t *testing.T) {
	t.Parallel()
	provider := samltest.NewProvider("urn:a")
	provider.Change(func(s *samltest.Settings) { s.URL = "https://127.0.0.1:1/sso" })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(provider.Metadata()) }))
	t.Cleanup(server.Close)
	s := newShell(t, func(p *services.Parts) { p.Dev = true })
	connections := writeFile(t, "c.csv", "organizationName,idpMetadataUrl,emailAttribute\nacme,"+server.URL+",mail\n")
	users := writeFile(t, "u.csv", "organization,email,email_verified,idp_entity_id,subject\nacme,ann@acme.example,true,urn:a,1\n")
	for _, mode := range []string{"--dry-run=true", "--dry-run=false"} {
		s.runImport(0, users, connections, "--create-organizations", mode).assertCounts(t, "connections", map[string]int{"created": 1})
	}
	if c := s.onlyConnection("acme"); c.Issuer != "urn:a" || c.SAML.Attributes.Email != "mail" {
		t.Errorf("imported %+v", c)
	}
	server.Close()
	s.runImport(0, connections).assertCounts(t, "connections", map[string]int{"unchanged": 1})
	s.runImport(1, writeFile(t, "c.csv", "idp_metadata\nnot XML\n"), "--organization", "acme").
		assertFinding(t, "c.csv:2", "cannot take idp_entity_id from the metadata")
}
