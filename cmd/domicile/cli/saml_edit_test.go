package cli

import (
	"net/http/httptest"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/internal/api"
	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

func TestRequestEdit_appliesFlagsAndKeepsRequestedChanges(t *testing.T) {
	t.Parallel()
	s, issuer, provider := newShell(t), admintest.NewIssuer(t), samltest.NewProvider("urn:example:idp")
	server := httptest.NewServer(provider)
	defer server.Close()
	provider.Change(func(s *samltest.Settings) { s.URL = server.URL })
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	var connection api.Connection
	s.runJSON(&connection, "connection", "set", "acme", "--saml-metadata-url", server.URL+samltest.PathMetadata,
		"--groups-claim", "groups")
	var created api.ConnectionRequest
	s.runJSON(&created, "request", "create", "acme", "--connection", connection.ID, "--groups-claim", "")
	edit := func(flags ...string) (edited api.ConnectionRequest) {
		s.runJSON(&edited, append([]string{"request", "edit", "acme", created.ID}, flags...)...)
		return edited
	}

	certificate := saml.EncodeCertificate(string(samltest.OtherKey().Certificate))
	file := writeFile(t, "idp.pem", certificate)
	if got := edit("--saml-certificate-file", file); string(got.SAML.Certificates) != certificate {
		t.Errorf("the metadata URL took precedence over the certificate: %+v", got.SAML)
	}
	if got := edit("--issuer", issuer.URL, "--client-id", "domicile", "--auth-method", "private_key_jwt"); got.SAML != nil {
		t.Errorf("the request still uses SAML: %+v", got.SAML)
	}
	if got := edit("--just-in-time"); got.Issuer != issuer.URL || got.Groups != nil {
		t.Errorf("an unrelated edit left the issuer %q and the claim %+v", got.Issuer, got.Groups)
	}
}

func TestUpdateMetadata_warnsUnlessItKeepsTheCertificate(t *testing.T) {
	t.Parallel()
	s := newShell(t)
	old := writeFile(t, "old.pem", saml.EncodeCertificate(string(samltest.DefaultKey().Certificate)))
	next := writeFile(t, "next.pem", saml.EncodeCertificate(string(samltest.OtherKey().Certificate)))
	s.run("org", "create", "acme", "--root-email", "root@acme.example")
	var connection api.Connection
	s.runJSON(&connection, "connection", "set", "acme", "--saml-entity-id", "urn:example:idp", "--saml-sso-url", "https://localhost/sso",
		"--saml-certificate-file", old)
	const warning = "removes a signing certificate"
	if out := s.run("connection", "update-metadata", "acme", connection.ID, "--certificate-file", next, "--yes"); !strings.Contains(out, warning) {
		t.Errorf("the replacement has no warning:\n%s", out)
	}
	if out := s.run("connection", "update-metadata", "acme", connection.ID, "--certificate-file", old, "--keep-certificates"); strings.Contains(out, warning) {
		t.Errorf("keeping the certificate has a warning:\n%s", out)
	}
	s.assertError(1, "may still use the old certificate", "connection", "update-metadata", "acme", connection.ID, "--remove-kept")
}
