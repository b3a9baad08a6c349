package signin_test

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
	"domicile/test/product/regiontest"
)

// addCertificateKey stores a signing key with a certificate in the ledger, as the leader's background job does.
func addCertificateKey(e *regiontest.Env) {
	e.T.Helper()
	identity := regiontest.Identity
	key, err := oidc.NewSigningKey(e.Parts.Keyring, identity, e.Ledger.Now(), directory.KeyCertificate, "")
	if err != nil {
		e.T.Fatal(err)
	}
	e.Ledger.MustApply("", &key)
}

// The client certificate is publicly available. After the certificate is uploaded to Entra ID, client authentication
// works without further setup.
func TestClientCertificate_authenticatesAtEntraID(t *testing.T) {
	p := regiontest.NewKnownIdPEnv(t, regiontest.EntraIssuer(regiontest.TenantA), "acme.example")
	p.Provider.SetFaults(oidctest.Faults{Lasting: []oidctest.Fault{oidctest.IssNotSupported}})
	p.Settings.AuthMethod = directory.AuthPrivateKey
	p.PutConnection(true)
	p.AddProvisionedUser("sub-alice", "alice@acme.example")
	if a := p.Get(p.Env.NewBrowser(), regiontest.PathCertificate); a.Status != http.StatusNotFound {
		t.Errorf("download before the certificate exists: %d\n%s", a.Status, a.Body)
	}
	if page := p.SignInViaOrgLink(p.NewBrowser(), "alice@acme.example"); page.Status != http.StatusServiceUnavailable {
		t.Errorf("sign-in before the certificate exists: %d", page.Status)
	}
	addCertificateKey(p.Env)
	a := p.Get(p.Env.NewBrowser(), regiontest.PathCertificate)
	block, rest := pem.Decode([]byte(a.Body))
	if a.Status != http.StatusOK || block == nil || len(rest) != 0 ||
		a.Header.Get("Content-Type") != "application/pem-certificate-chain" ||
		!strings.HasPrefix(a.Header.Get("Content-Disposition"), "attachment;") {
		t.Fatalf("%d %v\n%s", a.Status, a.Header, a.Body)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil || certificate.Subject.CommonName != "Domicile "+regiontest.Identity.Region {
		t.Fatal(err)
	}
	b := p.NewBrowser()
	p.WantRefusal(b, p.SignInViaOrgLink(b, "alice@acme.example"), oidc.ReasonClientSecret)
	p.Provider.SetClient(oidctest.Client{
		ID: "client-acme", Keys: &jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: certificate.PublicKey}}},
	})
	if done := p.SignInViaOrgLink(b, "alice@acme.example"); done.Status != http.StatusSeeOther {
		t.Errorf("%d %v", done.Status, p.Logs.LastEntry("sign-in refused"))
	}
}
