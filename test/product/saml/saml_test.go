package saml_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/crewjam/saml/xmlenc"

	"domicile/internal/saml/samltest"
	"domicile/test/product/regiontest"
)

func TestSAML_signsInWithEachKindOfSignature(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, `"saml":{"encrypt_assertions":true}`)
	first, certificate := o.MustSignIn(), certificate(o)
	for name, change := range map[string]func(*samltest.Response){
		"response":    func(r *samltest.Response) { r.SignResponse, r.SignAssertion = true, false },
		"both":        func(r *samltest.Response) { r.SignResponse = true },
		"no key info": func(r *samltest.Response) { r.NoKeyInfo = true },
		"encrypted":   func(r *samltest.Response) { r.SignResponse, r.EncryptTo = true, certificate },
	} {
		o.Respond(change)
		if row := o.TrySignIn(); row.Session == "" || row.User != first {
			t.Errorf("%s: %+v, want a session for %s", name, row, first)
		}
	}
}

func TestSAML_refusalsNameExpectedAndReceivedValues(t *testing.T) {
	t.Parallel()
	o := regiontest.NewSAMLOrg(t, "")
	setup, certificate := o.Connection.SAMLSetup, certificate(o)
	for _, c := range []struct {
		reason, expected, received string
		change                     func(*samltest.Response)
	}{
		{"saml_audience", setup.EntityID, "{audience}", func(r *samltest.Response) { r.Audiences = []string{"{audience}"} }},
		{"saml_issuer", "https://idp.acme.example/saml", "other", func(r *samltest.Response) { r.Issuer = "other" }},
		{"saml_destination", setup.ACSURL, "https://a.example/", func(r *samltest.Response) { r.Recipient = "https://a.example/" }},
		{"saml_sha1", "SHA-256", "sha1", func(r *samltest.Response) { r.SHA1 = true }},
		{"saml_certificate", o.Connection.SAMLCertificates[0].Fingerprint[:16], "", func(r *samltest.Response) {
			r.Key = samltest.OtherKey()
		}},
		{"saml_time", "Z", "Z", func(r *samltest.Response) { r.Issued = r.Issued.Add(6 * time.Minute) }},
		{"saml_unsigned", "", "", func(r *samltest.Response) { r.SignAssertion = false }},
		{"saml_encryption", "a signed response", "unsigned", func(r *samltest.Response) { r.EncryptTo = certificate }},
		{"saml_encryption", "AES", "rsa-1_5", func(r *samltest.Response) {
			r.SignResponse, r.EncryptTo, r.Encrypter = true, certificate, xmlenc.PKCS1v15()
		}},
		{"saml_name_id", "a NameID", "", func(r *samltest.Response) { r.NameID = "" }},
		{"saml_name_id", "not transient", "transient", func(r *samltest.Response) { r.NameIDFormat = samltest.FormatTransient }},
		{"saml_unsolicited", "", "", func(r *samltest.Response) { r.InResponseTo = "" }},
		{"provider_refused", "Success", "Requester, InvalidNameIDPolicy", func(r *samltest.Response) {
			r.Status = []string{samltest.StatusPrefix + "Requester", samltest.StatusPrefix + "InvalidNameIDPolicy"}
		}},
	} {
		o.Respond(c.change)
		page := o.Follow(o.NewBrowser(), o.Connection.InitiateURI)
		row := o.LastSignIn()
		if row.Exact != c.reason || !strings.Contains(row.Expected, c.expected) || !strings.Contains(row.Received, c.received) {
			t.Errorf("%+v, want %s with %q and %q", row, c.reason, c.expected, c.received)
		}
		if page.Status != http.StatusForbidden || !strings.Contains(page.Body, row.Reference) {
			t.Errorf("%s: status %d, or no reference on the page", c.reason, page.Status)
		}
	}
}
