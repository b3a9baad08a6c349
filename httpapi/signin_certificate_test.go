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
func (w *testEnv) addCertificateKey() {
	w.t.Helper()
	identity := testIdentity
	key, err := oidc.NewSigningKey(w.parts.Keyring, identity, w.ledger.Now(), directory.KeyCertificate, "")
	if err != nil {
		w.t.Fatal(err)
	}
	w.ledger.MustApply("", &key)
}

// The client certificate is public, and uploading it is all that Entra ID needs to authenticate us.
func TestClientCertificate_authenticatesAtEntraID(t *testing.T) {
	c := newKnownIdPEnv(t, entraIssuer(tenantA), "acme.example")
	c.provider.Script(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	c.settings.AuthMethod = directory.AuthPrivateKey
	c.putConnection(true)
	c.addProvisionedUser("sub-alice", "alice@acme.example")
	if a := c.get(c.testEnv.browser(), pathCertificate); a.status != http.StatusNotFound {
		t.Errorf("download before the certificate exists: %d\n%s", a.status, a.body)
	}
	if page := c.signInViaOrgLink(c.browser(), "alice@acme.example"); page.status != http.StatusServiceUnavailable {
		t.Errorf("sign-in before the certificate exists: %d", page.status)
	}
	c.addCertificateKey()
	a := c.get(c.testEnv.browser(), pathCertificate)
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
	b := c.browser()
	c.wantRefusal(b, c.signInViaOrgLink(b, "alice@acme.example"), oidc.ReasonClientSecret)
	c.provider.SetClient(oidctest.Client{
		ID: "client-acme", Keys: &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: certificate.PublicKey}}},
	})
	if done := c.signInViaOrgLink(b, "alice@acme.example"); done.status != http.StatusSeeOther {
		t.Errorf("%d %v", done.status, c.logs.last("sign-in refused"))
	}
}
