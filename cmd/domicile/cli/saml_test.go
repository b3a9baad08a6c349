package cli

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

const samlProviderID = "urn:example:idp"

func startSAMLProvider(t *testing.T) *samltest.Provider {
	idp := samltest.NewProvider(samlProviderID)
	server := httptest.NewServer(idp)
	t.Cleanup(server.Close)
	idp.Change(func(s *samltest.Settings) { s.URL = server.URL })
	return idp
}

func requireRows(t *testing.T, out string, rows ...string) {
	t.Helper()
	for _, row := range rows {
		if !strings.Contains(collapseSpaces(out), row) {
			t.Errorf("no %q in\n%s", row, out)
		}
	}
}

func TestConnectionCommand_managesSAMLConnection(t *testing.T) {
	t.Parallel()
	s, idp := newShell(t), startSAMLProvider(t)
	s.run("org", "create", "acme")
	var setup api.SAMLSetup
	s.runJSON(&setup, "connection", "saml-setup", "acme")
	requireRows(t, s.run("connection", "saml-setup", "acme"), "our entity id "+setup.EntityID, "acs url "+setup.ACSURL)

	var created, changed api.Connection
	set := []string{"connection", "set", "acme", "--saml-metadata-file", writeFile(t, "metadata.xml", string(idp.Metadata()))}
	s.runJSON(&created, append(set, "--groups-claim", "memberOf", "--groups-ttl", "7d")...)
	if created.Protocol != "saml" || *created.SAMLSetup != setup || created.SAML.EntityID != samlProviderID ||
		*created.Groups != (api.GroupClaim{Claim: "memberOf", TTL: 7 * 24 * 3600}) {
		t.Fatalf("created %+v, want the announced %+v", created, setup)
	}
	s.runJSON(&changed, append(set, "--saml-encrypt-assertions")...)
	if changed.ID != created.ID || !changed.SAML.EncryptAssertions || changed.Groups == nil {
		t.Fatalf("setting the same provider again gave %+v", changed)
	}
	requireRows(t, s.run("connection", "get", "acme", created.ID), "provider entity id "+samlProviderID, "acs url "+setup.ACSURL,
		"groups claim memberOf", created.SAMLCertificates[0].Fingerprint)
	s.assertError(1, "no such file", "connection", "set", "acme", "--saml-metadata-file", t.TempDir()+"/missing.xml")

	update := []string{"connection", "update-metadata", "acme", created.ID}
	s.assertError(1, "upload the new metadata", update...)
	idp.Change(func(s *samltest.Settings) { s.Keys = append(s.Keys, samltest.OtherKey()) })
	s.runJSON(&changed, append(update, "--metadata-file", writeFile(t, "both.xml", string(idp.Metadata())))...)
	if len(changed.SAMLCertificates) != 2 {
		t.Fatalf("the certificates are %v, want both", changed.SAMLCertificates)
	}
	// Windows exports certificates in DER format.
	s.runJSON(&changed, append(update, "--certificate-file", writeFile(t, "new.cer", string(samltest.OtherKey().Certificate)))...)
	if got := changed.SAMLCertificates; len(got) != 1 || got[0].Fingerprint == created.SAMLCertificates[0].Fingerprint {
		t.Fatalf("the certificates are %v, want only the new one", got)
	}
	idp.Change(func(s *samltest.Settings) { s.EntityID = "urn:example:other" })
	s.assertError(1, `has the entity ID "urn:example:other"`,
		append(update, "--metadata-file", writeFile(t, "other.xml", string(idp.Metadata())))...)

	if s.runJSON(&changed, "connection", "rotate-key", "acme", created.ID); !changed.Rotating {
		t.Fatal("the previous key was not kept")
	}
	s.assertError(1, "already being replaced", "connection", "rotate-key", "acme", created.ID)
	s.run("connection", "drop-previous-secret", "acme", created.ID, "--yes")
	if s.runJSON(&changed, "connection", "get", "acme", created.ID); changed.Rotating {
		t.Error("the previous key was not deleted")
	}
}

func TestConnectionRequestCommand_editsSAMLRequest(t *testing.T) {
	t.Parallel()
	s, idp := newShell(t), startSAMLProvider(t)
	metadataURL, ssoURL := idp.Settings().URL+samltest.PathMetadata, idp.Settings().URL+samltest.PathSSO
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	run := func(args ...string) (request api.ConnectionRequest) {
		t.Helper()
		s.runJSON(&request, append([]string{"request"}, args...)...)
		return request
	}
	r := run("create", "acme", "--saml-entity-id", samlProviderID, "--saml-sso-url", ssoURL, "--saml-post-requests",
		"--saml-certificate-file", writeFile(t, "idp.pem", saml.EncodeCertificate(string(samltest.OtherKey().Certificate))),
		"--domain", "corp.example", "--break-glass", "it@corp.example")
	manual := *r.SAML

	r = run("edit", "acme", r.ID, "--saml-email-attribute", "upn", "--groups-claim", "memberOf")
	if manual.Attributes.Email = "upn"; *r.SAML != manual || !manual.PostRequests || r.Groups.Claim != "memberOf" {
		t.Fatalf("the edit gave %+v and %+v, want %+v", r.SAML, r.Groups, manual)
	}
	r = run("edit", "acme", r.ID, "--saml-metadata-url", metadataURL)
	if r.SAML.MetadataURL != metadataURL || r.SAML.PostRequests || r.SAML.Certificates == manual.Certificates {
		t.Fatalf("the metadata URL did not replace the manual settings: %+v", r.SAML)
	}
	if r = run("edit", "acme", r.ID, "--saml-sso-url", ssoURL+"/other"); r.SAML.MetadataURL != "" || r.SAML.SSOURL == ssoURL {
		t.Fatalf("the manual setting did not replace the metadata URL: %+v", r.SAML)
	}
	run("edit", "acme", r.ID, "--saml-metadata-url", metadataURL)
	r = run("edit", "acme", r.ID, "--saml-metadata-file", writeFile(t, "metadata.xml", string(idp.Metadata())))
	if r.SAML.MetadataURL != "" || r.SAML.Attributes.Email != "upn" {
		t.Fatalf("the file did not replace only the metadata URL: %+v", r.SAML)
	}
	requireRows(t, s.run("request", "get", "acme", r.ID), "change of saml.entity_id - -> "+samlProviderID)
	r = run("submit", "acme", r.ID)
	run("approve", "acme", r.ID, "--version", fmt.Sprint(r.Version))
	run("activate", "acme", r.ID)

	next := run("create", "acme", "--connection", r.Connection, "--saml-sign-requests")
	if !next.SAML.SignRequests || next.SAML.EntityID != samlProviderID || next.SAML.Attributes.Email != "upn" {
		t.Fatalf("a request for the same connection has %+v", next.SAML)
	}
	issuer := admintest.NewIssuer(t)
	next = run("edit", "acme", next.ID, "--issuer", issuer.URL, "--client-id", "domicile",
		"--client-secret-file", writeFile(t, "secret", "canary\n"))
	if next.SAML != nil || next.Issuer != issuer.URL {
		t.Fatalf("switching to OpenID Connect gave %+v", next)
	}
	if next = run("edit", "acme", next.ID, "--saml-metadata-url", metadataURL); next.Protocol != "saml" || next.Issuer != "" {
		t.Fatalf("switching to SAML gave %+v", next)
	}
}

func TestConnectionCommand_rejectsSAMLFilesThatWouldBeIgnored(t *testing.T) {
	t.Parallel()
	s, idp := newShell(t), startSAMLProvider(t)
	s.run("org", "create", "acme")
	var c api.Connection
	s.runJSON(&c, "connection", "set", "acme", "--saml-metadata-url", idp.Settings().URL+samltest.PathMetadata)
	empty := writeFile(t, "empty.xml", "")
	s.assertError(1, "is empty", "connection", "update-metadata", "acme", c.ID, "--metadata-file", empty)
	s.assertError(1, "is empty", "request", "create", "acme", "--connection", c.ID, "--saml-metadata-file", empty)
	s.assertError(1, "not both", "connection", "update-metadata", "acme", c.ID,
		"--metadata-file", writeFile(t, "metadata.xml", string(idp.Metadata())),
		"--certificate-file", writeFile(t, "new.cer", string(samltest.OtherKey().Certificate)))
}

func TestConnectionSet_doesNotReplaceAnotherApplicationOfTheSameProvider(t *testing.T) {
	t.Parallel()
	s, idp := newShell(t), startSAMLProvider(t)
	s.run("org", "create", "acme", "--domain", "acme.example,sister.example")
	setFromFile := func(flags ...string) []string {
		file := writeFile(t, "metadata.xml", string(idp.Metadata()))
		return append([]string{"connection", "set", "acme", "--saml-metadata-file", file}, flags...)
	}
	var first, renewed api.Connection
	s.runJSON(&first, setFromFile("--domain", "acme.example")...)
	idp.Change(func(s *samltest.Settings) { s.Keys = []*samltest.Key{samltest.OtherKey()} })
	s.assertError(2, "other certificates and domains", setFromFile("--domain", "sister.example")...)
	if s.runJSON(&renewed, setFromFile("--domain", "acme.example", "--yes")...); renewed.ID != first.ID {
		t.Error("a new certificate for the same domain created a connection")
	}
	requireRows(t, s.run("connection", "set", "acme", "--saml-metadata-url", idp.Settings().URL+samltest.PathMetadata,
		"--domain", "sister.example"), "a new one is created")
	s.assertError(2, "2 connections", setFromFile("--domain", "sister.example")...)
	s.run(setFromFile("--domain", "acme.example", "--id", first.ID)...)
}

func TestConnectionCommand_readsBundlesAndNamesOtherFiles(t *testing.T) {
	t.Parallel()
	s, idp := newShell(t), startSAMLProvider(t)
	s.run("org", "create", "acme")
	metadata := writeFile(t, "metadata.xml", string(idp.Metadata()))
	var c api.Connection
	s.runJSON(&c, "connection", "set", "acme", "--saml-metadata-file", metadata, "--saml-refuse-expired")
	update := []string{"connection", "update-metadata", "acme", c.ID, "--certificate-file"}
	s.assertError(1, "this is SAML metadata", append(update, metadata)...)
	bundle := samltest.EncodePKCS7(samltest.DefaultKey(), samltest.OtherKey())
	if s.runJSON(&c, append(update, writeFile(t, "idp.p7b", string(bundle)))...); len(c.SAMLCertificates) != 2 {
		t.Errorf("the certificates are %v, want both", c.SAMLCertificates)
	}
	requireRows(t, s.run("connection", "get", "acme", c.ID), "refuse expired certificates yes")
}
