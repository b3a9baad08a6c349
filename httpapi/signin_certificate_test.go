package httpapi_test

import (
	"crypto/x509"
	"encoding/pem"
	"net/http"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/directory"
	"domicile/oidc"
	"domicile/oidc/oidctest"
)

const pathCertificate = "/.well-known/client-certificate.pem"

// addCertificateKey stores a signing key with a certificate in the ledger, as the leader's background job does.
func (e *testEnv) addCertificateKey() {
	e.t.Helper()
	identity := testIdentity
	key, err := oidc.NewSigningKey(e.parts.Keyring, identity, e.ledger.Now(), directory.KeyCertificate, "")
	if err != nil {
		e.t.Fatal(err)
	}
	e.ledger.MustApply("", &key)
}

// The client certificate is publicly available. After the certificate is uploaded to Entra ID, client authentication
// works without further setup.
func TestClientCertificate_authenticatesAtEntraID(t *testing.T) {
	p := newKnownIdPEnv(t, entraIssuer(tenantA), "acme.example")
	p.provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	p.settings.AuthMethod = directory.AuthPrivateKey
	p.putConnection(true)
	p.addProvisionedUser("sub-alice", "alice@acme.example")
	if a := p.get(p.testEnv.newBrowser(), pathCertificate); a.status != http.StatusNotFound {
		t.Errorf("download before the certificate exists: %d\n%s", a.status, a.body)
	}
	if page := p.signInViaOrgLink(p.newBrowser(), "alice@acme.example"); page.status != http.StatusServiceUnavailable {
		t.Errorf("sign-in before the certificate exists: %d", page.status)
	}
	p.addCertificateKey()
	a := p.get(p.testEnv.newBrowser(), pathCertificate)
	block, rest := pem.Decode([]byte(a.body))
	if a.status != http.StatusOK || block == nil || len(rest) != 0 ||
		a.header.Get("Content-Type") != "application/pem-certificate-chain" ||
		!strings.HasPrefix(a.header.Get("Content-Disposition"), "attachment;") {
		t.Fatalf("%d %v\n%s", a.status, a.header, a.body)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil || certificate.Subject.CommonName != "Domicile "+testIdentity.Region {
		t.Fatal(err)
	}
	b := p.newBrowser()
	p.wantRefusal(b, p.signInViaOrgLink(b, "alice@acme.example"), oidc.ReasonClientSecret)
	p.provider.SetClient(oidctest.Client{
		ID: "client-acme", Keys: &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: certificate.PublicKey}}},
	})
	if done := p.signInViaOrgLink(b, "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("%d %v", done.status, p.logs.lastEntry("sign-in refused"))
	}
}
