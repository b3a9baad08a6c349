package saml_test

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/beevik/etree"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

var thirdKey = sync.OnceValue(func() *samltest.Key { return samltest.NewKey(time.Now().AddDate(7, 0, 0)) })

// trust makes the keys' certificates those of the connection.
func (f *fixture) trust(keys ...*samltest.Key) {
	f.idp.Change(func(s *samltest.Settings) { s.Keys = keys })
	f.sp.Provider = must(saml.ParseMetadata(f.idp.Metadata()))
}

// wantSignedBy checks the result of a signature with a key, with and without KeyInfo.
func (f *fixture) wantSignedBy(key *samltest.Key, want saml.Problem) {
	f.t.Helper()
	for _, noKeyInfo := range []bool{false, true} {
		if noKeyInfo && want == saml.BadCertificate {
			want = saml.BadSignature
		}
		for _, whole := range []bool{false, true} {
			_, err := f.verify(f.respond(func(r *samltest.Response) {
				r.Key, r.NoKeyInfo, r.SignResponse, r.SignAssertion = key, noKeyInfo, whole, !whole
			}).Encode())
			if problemOf(err) != want {
				f.t.Errorf("without KeyInfo %t, signed as a whole %t: %v, want %q", noKeyInfo, whole, err, want)
			}
		}
	}
}

func readCertificateFile(file string) ([]string, error) {
	text, err := saml.FileToText([]byte(file))
	if err != nil {
		return nil, err
	}
	return saml.ParseCertificates([]string{text})
}

func toPEM(label string, der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: label, Bytes: der}))
}

func TestParseCertificates_readsBundles(t *testing.T) {
	one, other := samltest.DefaultKey(), samltest.OtherKey()
	want := slices.Sorted(slices.Values([]string{string(one.Certificate), string(other.Certificate)}))
	bundle := samltest.EncodePKCS7(one, other)
	files := map[string]string{
		"binary": string(bundle), "base64": base64.StdEncoding.EncodeToString(bundle),
		"joined DER": string(one.Certificate) + string(other.Certificate) + "\r\n",
		"with PEM":   toPEM("PKCS7", samltest.EncodePKCS7(one)) + toPEM("X509 CERTIFICATE", other.Certificate),
	}
	for _, label := range []string{"PKCS7", "CERTIFICATE", "CMS", "PKCS #7 SIGNED DATA"} {
		files[label] = toPEM(label, bundle)
	}
	for name, save := range savedForms {
		files[name] = save(files["PKCS7"])
	}
	for name, file := range files {
		if got, err := readCertificateFile(file); !slices.Equal(got, want) {
			t.Errorf("%s: %d certificates, %v", name, len(got), err)
		}
	}
}

func TestParseCertificates_namesWhatWasGivenInstead(t *testing.T) {
	f, key := newFixture(t), samltest.DefaultKey()
	bundle, public := samltest.EncodePKCS7(key), must(x509.MarshalPKIXPublicKey(key.Private.Public()))
	request := must(x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key.Private))
	padded := strings.Replace(string(key.Certify("a", f.sp.Now, nil).Certificate), "serial number", "\x00\x00rial number", 1)
	for _, c := range []struct{ file, want string }{
		{string(f.idp.Metadata()), "this is SAML metadata"},
		{savedForms["UTF-16 LE"](string(f.idp.Metadata())), "this is SAML metadata"},
		{"<!doctype html><HTML><title>Sign in</title>", "web page"},
		{string(bundle[:len(bundle)-20]), "PKCS #7"},
		{string(samltest.EncodePKCS7()), "PKCS #7"},
		{"\x30\x82\x09\x00\x02\x01\x03\x30\x82\x08\x00\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01\xa0", "PKCS #12"},
		{string(must(x509.MarshalPKCS8PrivateKey(key.Private))), "private key"},
		{base64.StdEncoding.EncodeToString(x509.MarshalPKCS1PrivateKey(key.Private)), "private key"},
		{string(public), "public key"},
		{toPEM("PUBLIC KEY", public), "public key"},
		{toPEM("NEW CERTIFICATE REQUEST", request), "request for a certificate"},
		{toPEM("CERTIFICATE", key.Certificate) + toPEM("CERTIFICATE", []byte(padded)), "serial number"},
	} {
		if _, err := readCertificateFile(c.file); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}

func TestVerify_acceptsNegativeSerialNumbers(t *testing.T) {
	f := newFixture(t)
	negative := samltest.OtherKey().Certify("Java", f.sp.Now.AddDate(20, 0, 0), nil).WithNegativeSerial()
	for _, keys := range [][]*samltest.Key{{negative}, {samltest.DefaultKey(), negative}} {
		f.trust(keys...)
		for _, key := range keys {
			f.wantSignedBy(key, "")
		}
		if all := f.sp.Provider.Certificates; !slices.Contains(all, string(negative.Certificate)) ||
			!saml.Expiry(all...).Equal(f.sp.Now.AddDate(20, 0, 0)) {
			t.Error("the certificate was changed, or its expiry was not read")
		}
	}
}

func TestVerify_authoritiesCannotSignOrDelayTheExpiry(t *testing.T) {
	f := newFixture(t)
	soon, late := f.sp.Now.AddDate(0, 0, 5), f.sp.Now.AddDate(10, 0, 0)
	root := samltest.OtherKey().Certify("Root", late, nil)
	middle := thirdKey().Certify("Middle", late, root)
	old := samltest.OtherKey().Certify("Root", late, nil, func(c *x509.Certificate) { c.BasicConstraintsValid, c.IsCA = false, false })
	sha1 := func(c *x509.Certificate) { c.SignatureAlgorithm = x509.SHA1WithRSA }
	signer := samltest.DefaultKey()
	for name, chain := range map[string][]*samltest.Key{
		"root":           {signer.Certify("IdP", soon, root), root},
		"intermediate":   {signer.Certify("IdP", soon, middle), middle, root},
		"same name":      {signer.Certify("Root", soon, root), root},
		"SHA-1":          {signer.Certify("IdP", soon, root, sha1), root},
		"no constraints": {signer.Certify("IdP", soon, old), old},
		"renewed root":   {signer.Certify("IdP", soon, root), root, root.Certify("Root", late.AddDate(1, 0, 0), nil)},
	} {
		t.Run(name, func(t *testing.T) {
			f.t = t
			f.trust(chain...)
			if got := saml.Expiry(f.sp.Provider.Certificates...); !got.Equal(soon) {
				t.Errorf("the expiry is %s", got)
			}
			f.wantSignedBy(chain[0], "")
			for _, authority := range chain[1:] {
				f.wantSignedBy(authority, saml.BadCertificate)
			}
		})
	}
}

func TestVerify_signersThatLookLikeAuthoritiesStillSign(t *testing.T) {
	f := newFixture(t)
	soon, late := f.sp.Now.AddDate(0, 0, 5), f.sp.Now.AddDate(10, 0, 0)
	own := samltest.DefaultKey().Certify("IdP", late, nil)
	notCA := own.Certify("IdP", late, nil, func(c *x509.Certificate) { c.IsCA = false })
	for name, keys := range map[string][]*samltest.Key{
		"alone":                    {own},
		"same name, another key":   {own, samltest.OtherKey().Certify("IdP", soon, nil)},
		"same key":                 {own, own.Certify("IdP", soon, nil)},
		"same key, another name":   {own, own.Certify("Next", soon, own)},
		"CA:FALSE signed the next": {notCA, samltest.OtherKey().Certify("Next", soon, notCA)},
		"each signed the other": {
			own.Certify("IdP", late, samltest.OtherKey().Certify("Next", soon, nil)), samltest.OtherKey().Certify("Next", soon, own),
		},
	} {
		t.Run(name, func(t *testing.T) {
			f.t = t
			f.trust(keys...)
			if got := saml.Expiry(f.sp.Provider.Certificates...); !got.Equal(late) {
				t.Errorf("the expiry is %s", got)
			}
			for _, key := range keys {
				f.wantSignedBy(key, "")
			}
		})
	}
}

func TestParseCertificates_authorityDoesNotReplaceAWeakSigner(t *testing.T) {
	root := samltest.OtherKey().Certify("Root", time.Now(), nil)
	weak := (&samltest.Key{Private: must(rsa.GenerateKey(rand.Reader, 1024))}).Certify("IdP", time.Now(), root)
	if _, err := readCertificateFile(string(samltest.EncodePKCS7(weak, root))); err == nil || !strings.Contains(err.Error(), "2048") {
		t.Errorf("%v, want the size of the signer's key", err)
	}
}

func TestVerify_comparesKeysAndNotCertificates(t *testing.T) {
	f := newFixture(t)
	key, other := samltest.DefaultKey(), samltest.OtherKey()
	f.trust(key, thirdKey())
	f.wantSignedBy(key.Certify("Renewed", f.sp.Now.AddDate(9, 0, 0), other), "")
	f.wantSignedBy(other, saml.BadCertificate)
	f.wantSignedBy(&samltest.Key{Private: other.Private, Certificate: key.Certificate}, saml.BadSignature)

	// A chain in a signature has no order, and names no new keys.
	for signer, want := range map[*samltest.Key]saml.Problem{key: "", other: saml.BadSignature} {
		_, err := f.verify(f.respond(func(r *samltest.Response) {
			r.Key = &samltest.Key{Private: signer.Private, Certificate: other.Certificate}
			r.Tamper = func(root *etree.Element) {
				root.FindElement(".//X509Data").CreateElement("ds:X509Certificate").SetText(base64.StdEncoding.EncodeToString(key.Certificate))
			}
		}).Encode())
		if problemOf(err) != want {
			t.Errorf("with a chain: %v, want %q", err, want)
		}
	}
}

func TestVerify_refusesExpiredCertificatesIfAsked(t *testing.T) {
	f := newFixture(t)
	expired := samltest.OtherKey().Certify("IdP", f.sp.Now.Add(-time.Second), nil)
	renewed := expired.Certify("IdP", f.sp.Now, nil)
	f.trust(expired, samltest.DefaultKey())
	f.wantSignedBy(expired, "")
	f.sp.RefuseExpired = true
	f.wantSignedBy(expired, saml.ExpiredCertificate)
	f.wantSignedBy(samltest.DefaultKey(), "")
	f.wantSignedBy(renewed, saml.ExpiredCertificate) // anyone with the key can make such a certificate
	f.trust(expired, renewed)
	f.wantSignedBy(renewed, "")
}

func TestParseMetadata_reportsExpiryAndOtherProtocols(t *testing.T) {
	f := newFixture(t)
	const past, future, content = `validUntil="2020-01-02T03:04:05Z"`, `validUntil="2040-01-01T00:00:00Z"`, signingKey + byRedirect
	toSAML1 := strings.NewReplacer("SAML:2.0:protocol", "SAML:1.1:protocol").Replace
	valid := entity(future, role("", content))
	for name, c := range map[string]struct {
		metadata            string
		expired, omitsSAML2 bool
	}{
		"valid":        {metadata: valid},
		"unreadable":   {metadata: entity(`validUntil="never"`, role("", content))},
		"entity":       {metadata: entity(past, role(future, content)), expired: true},
		"role":         {metadata: entity(future, role(past, content)), expired: true},
		"group":        {metadata: "<EntitiesDescriptor " + past + ">" + valid + "</EntitiesDescriptor>", expired: true},
		"no time zone": {metadata: entity(`validUntil=" 2020-01-02T03:04:05.678 "`, role("", content)), expired: true},
		"SAML 1.1":     {metadata: toSAML1(valid), omitsSAML2: true},
		"both roles":   {metadata: entity("", toSAML1(role(past, otherKey))+role("", content))},
		"two entities": {metadata: "<EntitiesDescriptor>" + toSAML1(entity(past, role("", otherKey))) + valid + "</EntitiesDescriptor>"},
	} {
		p, err := saml.ParseMetadata([]byte(f.expand(c.metadata)))
		if err != nil || p.HasExpired(f.sp.Now) != c.expired || p.OmitsSAML2 != c.omitsSAML2 || len(p.Certificates) != 1 {
			t.Errorf("%s: valid until %s, omits SAML 2.0 %t, %d certificates, %v", name, p.ValidUntil, p.OmitsSAML2, len(p.Certificates), err)
		}
	}
	_, err := saml.ParseMetadata([]byte(f.expand(toSAML1(entity("", role("", signingKey+bySOAP))))))
	if err == nil || !strings.Contains(err.Error(), "SAML 1.1") {
		t.Errorf("without an endpoint for SAML 2.0: %v", err)
	}
}

func TestImportKey_namesANegativeSerialNumber(t *testing.T) {
	key := samltest.OtherKey().Certify("Java", time.Now().AddDate(1, 0, 0), nil).WithNegativeSerial()
	private := pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key.Private)})
	_, err := saml.ImportKey(string(private) + saml.EncodeCertificate(string(key.Certificate)))
	if err == nil || !strings.Contains(err.Error(), "negative serial number") {
		t.Errorf("got %v", err)
	}
}
