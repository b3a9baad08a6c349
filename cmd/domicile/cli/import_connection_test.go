package cli

import (
	"encoding/base64"
	"slices"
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
		writeFile(t, "users.csv", "organization,id,email,idp_entity_id,subject\n"+
			"acme,1,ann@acme.example,urn:idp,Ann@Acme.example\nacme,2,bob@acme.example,urn:idp,B0b\n"),
		writeFile(t, "connections.csv", header+"acme,"+provider),
	}
	s.runImport(0, append(files, "--dry-run")...).assertFinding(t, "users.csv", "can move without a change")
	s.runImport(0, files...).assertCounts(t, "connections", map[string]int{"created": 1})
	if got := s.onlyConnection("acme").Legacy; got.EntityID != "urn:app" || got.ACSURL == "" {
		t.Errorf("legacy values: %+v", got)
	}
	if ann, bob := s.linkedSubject("acme", "1"), s.linkedSubject("acme", "2"); ann != "address:ann@acme.example" || bob != "name:B0b" {
		t.Errorf("the links are %q and %q", ann, bob)
	}

	s.run("link", "delete", "acme", "bob@acme.example", "--yes")
	s.runImport(0, files...).assertCounts(t, "connections", map[string]int{"unchanged": 1})
	if got := s.linkedSubject("acme", "2"); got != "" {
		t.Errorf("the second import restored the link %q", got)
	}
	s.runImport(1, writeFile(t, "other.csv", header+"globex,"+provider)).assertFinding(t, "other.csv", "already has these legacy values")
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
	s.runImport(0, realm(samltest.FormatTransient), "--organization", "acme").assertFinding(t, "realm.json", "new entity ID and ACS URL")
	if c := s.onlyConnection("acme"); !c.Legacy.IsZero() || s.linkedSubject("acme", "1") != "" {
		t.Errorf("legacy values %+v, link %q", c.Legacy, s.linkedSubject("acme", "1"))
	}
	report := s.runImport(0, realm(samltest.FormatPersistent), "--organization", "globex", "--legacy-url", "https://127.0.0.1:1/")
	report.assertFinding(t, "realm.json", "has a new certificate")
	if got := s.onlyConnection("globex").Legacy; got.EntityID != "https://127.0.0.1:1/realms/saas" ||
		got.ACSURL != got.EntityID+"/broker/idp/endpoint" || s.linkedSubject("globex", "1") != "name:a1" {
		t.Errorf("legacy values %+v, link %q", got, s.linkedSubject("globex", "1"))
	}
}

func TestImport_inactiveRowAppliesToRowWithAnotherIdentifier(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	s.run("org", "create", "acme")
	s.runImport(0, writeFile(t, "t.csv", "id,email,team\n1,ann@acme.example,\n2,bob@acme.example,Payroll\n"), "--organization", "acme")
	for state, access := range map[string]string{
		"email,active\nann@acme.example,false\n": "user_id,team\n1,Payroll\n",
		"id,team,locked\n1,,yes\n":               "email,team\nann@acme.example,Payroll\n",
	} {
		s.runImport(0, writeFile(t, "access.csv", access), writeFile(t, "state.csv", state), "--organization", "acme")
		s.assertTeamMembers("acme", "Payroll", "bob@acme.example member")
	}
}
