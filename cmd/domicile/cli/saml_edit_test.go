package cli

import (
	"net/http/httptest"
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
