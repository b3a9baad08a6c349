package cli

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

func (s *shell) onlyConnection(slug string) *directory.Connection {
	s.t.Helper()
	o, _ := s.ledgerView().OrganizationBySlug(slug)
	all := slices.Collect(o.Connections())
	if len(all) != 1 {
		s.t.Fatalf("%s has %d connections", slug, len(all))
	}
	return all[0]
}

// linkedSubject returns the subject of an imported user's link, or "".
func (s *shell) linkedSubject(slug, referenceID string) string {
	o, user := s.importedUser(slug, referenceID)
	for link := range o.LinksOf(user.ID) {
		return link.Subject
	}
	return ""
}

func TestImport_createsSAMLConnectionWithLegacyValuesAndLinks(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("org", "create", "globex")
	provider := `urn:idp,https://127.0.0.1:1/sso,"` + saml.EncodeCertificate(string(samltest.DefaultKey().Certificate)) +
		`",urn:app,https://127.0.0.1:1/acs` + "\n"
	const header = "organization,idpEntityId,idpUrl,idp_certificate,customEntityId,customAcsUrl\n"
	files := []string{
		writeFile(t, "users.csv", "organization,id,email,email_verified,idp_entity_id,subject\n"+
			"acme,1,ann@acme.example,true,urn:idp,Ann@Acme.example\nacme,2,bob@acme.example,true,urn:idp,B0b\n"),
		writeFile(t, "connections.csv", header+"acme,"+provider),
	}
	s.runImport(0, append(files, "--dry-run")...).assertFinding(t, "connections.csv:2", "can keep the URLs and keys")
	s.runImport(0, files...).assertCounts(t, "connections", map[string]int{"created": 1})
	if got := s.onlyConnection("acme").Legacy; got.EntityID != "urn:app" || got.ACSURL == "" {
		t.Errorf("legacy values: %+v", got)
	}
	if ann, bob := s.linkedSubject("acme", "1"), s.linkedSubject("acme", "2"); ann != "address:ann@acme.example" || bob != "name:B0b" {
		t.Errorf("the links are %q and %q", ann, bob)
	}
	if list := s.run("connection", "list", "acme"); !strings.HasSuffix(strings.Join(strings.Fields(list), " "), " never no") {
		t.Errorf("before the first sign-in, the list is\n%s", list)
	}
	if list := s.run("org", "list", "--connection", "unused"); !strings.Contains(list, "acme") || strings.Contains(list, "globex") {
		t.Errorf("the organizations without a sign-in are\n%s", list)
	}

	s.run("link", "delete", "acme", "bob@acme.example", "--yes")
	s.runImport(0, files...).assertCounts(t, "connections", map[string]int{"unchanged": 1})
	if got := s.linkedSubject("acme", "2"); got != "" {
		t.Errorf("the second import restored the link %q", got)
	}
	s.runImport(1, writeFile(t, "other.csv", header+"globex,"+provider)).assertFinding(t, "other.csv:2", "already has this legacy entity ID")
}

func TestImport_keepsKeycloakValuesOnlyIfAsked(t *testing.T) {
	t.Parallel()
	realm := func(format string) string {
		return writeFile(t, "realm.json", `{"realm":"saas","identityProviders":[{"alias":"idp","providerId":"saml","config":{
			"idpEntityId":"urn:idp","singleSignOnServiceUrl":"https://127.0.0.1:1/sso","wantAuthnRequestsSigned":"true",
			"nameIDPolicyFormat":"`+format+`","signingCertificate":"`+base64.StdEncoding.EncodeToString(samltest.DefaultKey().Certificate)+`"}}],
			"users":[{"id":"1","username":"ann","email":"ann@acme.example","emailVerified":true,"enabled":true,
				"federatedIdentities":[{"identityProvider":"idp","userId":"a1"}]}]}`)
	}
	s := newShell(t)
	s.run("org", "create", "acme")
	s.run("org", "create", "globex")
	s.runImport(0, realm(samltest.FormatTransient), "--organization", "acme").assertFinding(t, "realm.json", "entity ID, ACS URL, certificate")
	if c := s.onlyConnection("acme"); !c.Legacy.IsZero() || s.linkedSubject("acme", "1") != "" {
		t.Errorf("legacy values %+v, link %q", c.Legacy, s.linkedSubject("acme", "1"))
	}
	report := s.runImport(0, realm(samltest.FormatPersistent), "--organization", "globex", "--legacy-url", "https://127.0.0.1:1/")
	report.assertFinding(t, "realm.json", "identity provider: certificate")
	if got := s.onlyConnection("globex").Legacy; got.EntityID != "https://127.0.0.1:1/realms/saas" ||
		got.ACSURL != got.EntityID+"/broker/idp/endpoint" || s.linkedSubject("globex", "1") != "name:a1" {
		t.Errorf("legacy values %+v, link %q", got, s.linkedSubject("globex", "1"))
	}
}

func TestImport_inactiveRowAppliesToRowWithAnotherIdentifier(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--reference-id", "a1")
	s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n"), "--organization", "acme")
	const byID = "user_id,team\n1,Payroll\n"
	for _, test := range []struct {
		state, access string
	}{
		{"email,active\nann@acme.example,false\n", byID},
		{"email,active,email_verified\nann@acme.example,false,false\n", byID},
		{"id,email,active\n77,ann@acme.example,false\n", byID},
		{"email,deleted\nann@acme.example,true\n", byID},
		{"id,email,active,deleted_at\n1,deleted-1,,2020-01-01\n", byID},
		{"org_id,email,active\na1,ann@acme.example,false\n", byID},
		{"org_id,user_name,deleted\na1,ann@acme.example,true\n", byID},
		{"id,team,locked\n1,,yes\n", "email,team\nann@acme.example,Payroll\n"},
	} {
		s.runImport(1, writeFile(t, "access.csv", test.access), writeFile(t, "state.csv", test.state), "--organization", "acme")
		s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
	}
	s.runImport(0, writeFile(t, "access.csv", byID), writeFile(t, "roles.csv", "org,user_id,role,deleted_at\nacme,1,owner,2020-01-01\n"),
		"--organization", "acme")
	s.assertTeamMembers("acme", "Payroll", "ann@acme.example member", "bob@acme.example member")
}

func TestImport_deletedRowAppliesBeforeItsOrganizationHasTheID(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n"), "--organization", "acme")
	s.runImport(1, writeFile(t, "users.csv", "organization_id,id,email,deleted_at\nr1,1,ann@acme.example,2020-01-01\n"),
		writeFile(t, "teams.csv", "organization,organization_id,user_id,team\nacme,r1,1,Payroll\n"))
	s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
}

func TestImport_leaverRowAppliesUnderEveryNameOfItsOrganization(t *testing.T) {
	t.Parallel()
	const byID = "organization,organization_id,user_id,team\nacme,r1,1,Payroll\n"
	for name, files := range map[string]struct{ users, teams string }{
		"deleted, renamed":          {"organization,organization_id,id,email,deleted_at\nOld,r1,1,ann@acme.example,2020-01-01\n", byID},
		"inactive, renamed":         {"organization,organization_id,email,active\nOld,r1,ann@acme.example,false\n", byID},
		"deleted, by a former name": {"organization,id,email,deleted_at\nOld,1,ann@acme.example,2020-01-01\n", byID + "Old,r1,2,Payroll\n"},
		"deleted, name used by two": {"organization,id,email,deleted_at\nOld,1,ann@acme.example,2020-01-01\n", byID + "Old,r1,2,Payroll\nOld,r2,2,Payroll\n"},
		"ID in the place of a name": {"organization,id,email,deleted_at\nr1,1,ann@acme.example,2020-01-01\n", byID},
		"name beside a slug": {
			"organization,id,email,deleted_at\nOld,1,ann@acme.example,2020-01-01\n", "organization,organization_slug,user_id,team\nOld,acme,1,Payroll\n",
		},
		"ID only in deleted rows": {
			"organization,organization_id,id,email,deleted_at\nacme,r1,9,zed@acme.example,2020-01-01\nOld,r1,1,ann@acme.example,2020-01-01\n",
			"organization,user_id,team\nacme,1,Payroll\n",
		},
		"invalid address": {"organization,id,email,active\nacme,1,deactivated-1,false\n", byID},
		"unknown slug": {
			"organization,organization_slug,id,email,deleted_at\nAcme,old,1,ann@acme.example,2020-01-01\n", "organization,user_id,team\nAcme,1,Payroll\n",
		},
		"rejected row": {"organization,organization_id,email,active\nOther,r2,,\nOther,r1,ann@acme.example,false\n", byID},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			s.run("org", "create", "acme")
			s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n"), "--organization", "acme")
			s.runRaw("", "import", writeFile(t, "teams.csv", files.teams), writeFile(t, "users.csv", files.users))
			s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
		})
	}
}

func TestImport_stopsIfALeaversOrganizationIsAmbiguous(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	for _, slug := range []string{"east", "west"} {
		s.run("org", "create", slug, "--name", "Acme Inc", "--reference-id", "r-"+slug)
		s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@"+slug+".example,\n2,bob@"+slug+".example,Payroll\n"), "--organization", slug)
	}
	teams := writeFile(t, "teams.csv", "organization,organization_id,user_id,team\nOld,r-east,1,Payroll\nOld,r-west,2,Payroll\n")
	for _, users := range []string{
		"organization,id,email,deleted_at\nAcme Inc,1,ann@east.example,2020-01-01\n",
		"organization,email,active\nOld,ann@east.example,false\n",
	} {
		s.assertError(1, "users.csv:2 marks a user as inactive or deleted", "import", teams, writeFile(t, "users.csv", users))
		s.assertTeamMembers("east", "Payroll", "bob@east.example member")
	}
}

func TestImport_stopsIfALeaversSharedNameIsAlsoASlug(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.runImport(0, writeFile(t, "s.csv", "organization,organization_id,id,email\nGlobex,g1,10,zed@g1.example\nGlobex,g2,1,ann@g2.example\n"),
		"--create-organizations")
	s.assertError(1, "may mean several organizations", "import", writeFile(t, "u.csv", "organization,id,email,deleted\nGlobex,1,ann@g2.example,true\n"),
		writeFile(t, "t.csv", "organization,organization_id,user_id,team\nGlobex,g2,1,Payroll\n"))
}

func TestImport_leaversSlugAppliesWhateverItsID(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme", "--reference-id", "r1")
	s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n"), "--organization", "acme")
	s.runImport(1, writeFile(t, "users.csv", "organization_slug,organization_id,id,email,deleted\nacme,33,1,ann@acme.example,true\n"),
		writeFile(t, "teams.csv", "organization_id,user_id,team\nr1,1,Payroll\n"))
	s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
}

func TestImport_leaverOfASlugIsNotLookedUpByName(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,email\n1,ann@acme.example\n"), "--organization", "acme")
	s.runImport(0, writeFile(t, "users.csv", "organization_slug,id,email,deleted_at\ngone,1,ann@gone.example,2020-01-01\n"),
		writeFile(t, "teams.csv", "organization,organization_slug,user_id,team\nGone,acme,1,Payroll\n"))
	s.assertTeamMembers("acme", "Payroll", "ann@acme.example member")
}

func TestImport_reportsAConnectionThatTheSourceHasDisabled(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "c.csv", samlHeader+",active\n"+samlRow("urn:idp")+",false\n"), "--organization", "acme").
		assertFinding(t, "c.csv:2", "the connection is disabled")
}

// samlRow returns the cells of samlHeader.
func samlRow(entityID string) string {
	return entityID + ",https://127.0.0.1:1/sso," + base64.StdEncoding.EncodeToString(samltest.DefaultKey().Certificate)
}

const samlHeader = "idp_entity_id,idp_sso_url,idp_certificate"

func TestImport_enablesOnlySAMLConnectionsThatTheSourceTrustsForTheirUsers(t *testing.T) {
	t.Parallel()
	a, b := samlRow("urn:a"), samlRow("urn:b")
	for name, test := range map[string]struct {
		imports []string
		enabled string
	}{
		"disabled, with an ID":     {[]string{",id,name,active\n" + a + ",conn_1,Okta,false"}, ""},
		"disabled, with a contact": {[]string{",email,enabled\n" + a + ",it@acme.example,false"}, ""},
		"one of its users is active": {
			[]string{",email,enabled\n" + a + ",ann@acme.example,false\n" + a + ",bob@acme.example,true"}, "urn:a",
		},
		"a public email domain": {[]string{",connection_domains\n" + a + ",gmail.com\n" + b + ",b.example"}, "urn:b"},
		"two without domains":   {[]string{"\n" + a + "\n" + b}, ""},
		"two with domains":      {[]string{",connection_domains\n" + a + ",a.example\n" + b + ",b.example"}, "urn:a urn:b"},
		"beside an existing":    {[]string{"\n" + a, ",connection_domains\n" + b + ",a.example"}, "urn:a"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newShell(t)
			s.run("org", "create", "acme", "--domain", "a.example", "--domain", "b.example")
			for _, rows := range test.imports {
				s.runImport(0, writeFile(t, "c.csv", samlHeader+rows+"\n"), "--organization", "acme")
			}
			o, _ := s.ledgerView().OrganizationBySlug("acme")
			var enabled []string
			for c := range o.Connections() {
				if c.Enabled {
					enabled = append(enabled, c.Issuer)
				}
			}
			if slices.Sort(enabled); strings.Join(enabled, " ") != test.enabled {
				t.Errorf("enabled: %q", enabled)
			}
		})
	}
}

func TestImport_mergesRowsOfAConnectionUnlessTheyDisagree(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	users := writeFile(t, "users.csv", "id,email,email_verified,idp_entity_id,id_attribute,subject\n1,ann@acme.example,true,urn:a,uid,1001\n")
	connections := writeFile(t, "connections.csv", samlHeader+"\n"+samlRow("urn:a")+"\n")
	for slug, files := range map[string][]string{"acme": {users, connections}, "globex": {connections, users}} {
		s.run("org", "create", slug)
		s.runImport(0, append(files, "--organization", slug)...)
		if got := s.onlyConnection(slug).SAML.Attributes.ID; got != "uid" || !strings.HasPrefix(s.linkedSubject(slug, "1"), directory.SubjectID) {
			t.Errorf("%s: ID attribute %q, link %q", slug, got, s.linkedSubject(slug, "1"))
		}
	}
	s.run("org", "create", "initech")
	other := writeFile(t, "other.csv", samlHeader+",id_attribute\n"+samlRow("urn:a")+",oid\n")
	s.runImport(1, users, other, "--organization", "initech").assertFinding(t, "other.csv:2", "has other settings")
	if got := s.linkedSubject("initech", "1"); got != "" {
		t.Errorf("the link %q was imported", got)
	}
	byIssuer := writeFile(t, "issuer.csv", "email,email_verified,issuer,subject\nann@acme.example,true,urn:a,1001\n")
	s.runImport(1, connections, byIssuer, "--organization", "initech").assertFinding(t, "connections.csv:2", "use the column idp_entity_id")
}

func TestImport_takesTheEnabledKeycloakProviderOfAnEntityID(t *testing.T) {
	t.Parallel()
	config := `"providerId":"saml","config":{"idpEntityId":"urn:idp","singleSignOnServiceUrl":"https://127.0.0.1:1/sso",
		"encryptionAlgorithm":"RSA1_5","signingCertificate":"` + strings.Repeat(base64.StdEncoding.EncodeToString(samltest.DefaultKey().Certificate)+",", 2) + `"}`
	realm := writeFile(t, "realm.json", `{"realm":"saas","identityProviders":[{"alias":"old","enabled":false,`+config+`},{"alias":"new",`+config+`}],
		"users":[{"id":"1","username":"ann","email":"ann@acme.example","emailVerified":true,"enabled":true,
			"federatedIdentities":[{"identityProvider":"old","userId":"a1"}]}]}`)
	s := newShell(t)
	s.run("org", "create", "acme")
	report := s.runImport(0, realm, "--organization", "acme", "--legacy-url", "https://127.0.0.1:1")
	report.assertFinding(t, "realm.json", "must encrypt with RSA-OAEP")
	if c := s.onlyConnection("acme"); !c.Enabled || !strings.Contains(c.Legacy.ACSURL, "/new/") || s.linkedSubject("acme", "1") != "" {
		t.Errorf("enabled: %t, ACS URL %s, link %q", c.Enabled, c.Legacy.ACSURL, s.linkedSubject("acme", "1"))
	}
}

func TestImport_dryRunFindsConflictsOfNewConnections(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	connections := writeFile(t, "connections.csv", "organization,"+samlHeader+",legacy_entity_id\n"+
		"acme,"+samlRow("urn:a")+",urn:app\nglobex,"+samlRow("urn:a")+",urn:app\n")
	users := writeFile(t, "users.csv", "organization,email,email_verified,idp_entity_id,subject\nacme,ann@acme.example,true,urn:a,"+strings.Repeat("x", 300)+"\n")
	for _, mode := range []string{"--dry-run=true", "--dry-run=false"} {
		report := s.runImport(1, connections, users, "--create-organizations", mode)
		report.assertFinding(t, "connections.csv:3", "already has this legacy entity ID")
		report.assertFinding(t, "users.csv:2", "its subject is not 1 to 255")
	}
}
