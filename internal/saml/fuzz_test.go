package saml_test

import (
	"encoding/base64"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"
	"golang.org/x/text/encoding/unicode"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

// Each process of the fuzzer has its own keys and URL, so another process's seeds would all fail at the signature. The fuzzer
// therefore edits a response of this process: it replaces cut bytes at an offset with its own.
func FuzzVerify(f *testing.F) {
	fix := newFixture(f)
	documents := [][]byte{
		nil, fix.respond().XML(), fix.respond(encrypt).XML(),
		fix.respond(func(r *samltest.Response) { r.SignResponse, r.SignAssertion, r.NoKeyInfo = true, false, true }).XML(),
	}
	documents = append(documents, fix.respond(func(r *samltest.Response) {
		r.Issuer = " " + r.Issuer
		r.EditAssertion = func(a *etree.Element) { a.InsertChildAt(a.SelectElement("Conditions").Index()+1, fix.newAdvice()) }
	}).XML(), must(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().Bytes(documents[1])))
	for i, document := range documents {
		f.Add(uint8(i), uint16(0), uint16(0), []byte{})
		f.Add(uint8(0), uint16(0), uint16(0), document)
		f.Add(uint8(i), uint16(strings.Index(string(document), "@acme")), uint16(0), []byte("<!-- -->"))
	}
	f.Fuzz(func(t *testing.T, base uint8, offset, cut uint16, insert []byte) {
		document := splice(documents[int(base)%len(documents)], offset, cut, insert)
		assertion, err := fix.verify(base64.StdEncoding.EncodeToString(document))
		if strings.HasPrefix(string(problemOf(err)), "internal") {
			t.Fatal(err)
		}
		if err == nil && (assertion.NameID != ada || len(assertion.Attributes) > 0) {
			t.Fatalf("accepted something that was not signed: %+v", assertion)
		}
	})
}

func FuzzParseMetadata(f *testing.F) {
	fix := newFixture(f)
	for _, s := range shapes {
		f.Add([]byte(fix.expand(s.metadata)))
	}
	f.Fuzz(func(t *testing.T, metadata []byte) {
		if p, err := saml.ParseMetadata(metadata); err == nil && (p.EntityID == "" || p.SSOURL == "" || len(p.Certificates) == 0) {
			t.Fatalf("accepted incomplete metadata: %+v", p)
		}
	})
}

// FuzzParseCertificates reads files as the commands and the console do, so it also covers the binary formats.
func FuzzParseCertificates(f *testing.F) {
	key, other := samltest.DefaultKey(), samltest.OtherKey()
	f.Add(saml.EncodeCertificate(string(key.Certificate)) + "text\n" + saml.EncodeCertificate(string(other.Certificate)))
	f.Add(base64.StdEncoding.EncodeToString(key.Certificate))
	f.Add("—BEGIN CERTIFICATE—AAAA—END CERTIFICATE—")
	f.Add(string(key.WithNegativeSerial().Certificate))
	f.Add(saml.EncodeCertificate(string(key.WithNegativeSerial().Certificate)))
	f.Add(string(samltest.EncodePKCS7(key, other)))
	f.Add(toPEM("PKCS7", samltest.EncodePKCS7(key)))
	f.Fuzz(func(t *testing.T, file string) {
		found, _ := readCertificateFile(file)
		for _, der := range found {
			if again, err := saml.ParseCertificates([]string{saml.EncodeCertificate(der)}); !slices.Equal(again, []string{der}) {
				t.Fatalf("an accepted certificate cannot be read again: %v", err)
			}
		}
	})
}

// editingEncrypter edits a plaintext before it is encrypted.
type editingEncrypter func(plaintext []byte) []byte

func (edit editingEncrypter) Encrypt(key any, plaintext, nonce []byte) (*etree.Element, error) {
	return xmlenc.OAEP().Encrypt(key, edit(plaintext), nonce)
}

// FuzzVerify_plaintext edits an assertion before it is encrypted. FuzzVerify cannot reach the code that rewrites plaintexts,
// because only signed responses are decrypted.
func FuzzVerify_plaintext(f *testing.F) {
	fix := newFixture(f)
	for _, signed := range []bool{false, true} {
		f.Add(signed, uint16(0), uint16(0), []byte{})
		f.Add(signed, uint16(len("<saml:Assertion")), uint16(len(` xmlns:saml=""`+assertionNamespace)), []byte{})
		f.Add(signed, uint16(0), uint16(math.MaxUint16), []byte(`<Assertion><Subject/><x:Signature/></Assertion>`))
	}
	f.Fuzz(func(t *testing.T, signed bool, offset, cut uint16, insert []byte) {
		keepsSignature := false
		edit := editingEncrypter(func(plaintext []byte) []byte {
			plaintext = splice(plaintext, offset, cut, insert)
			keepsSignature = hasSignature(plaintext)
			return plaintext
		})
		assertion, err := fix.verify(fix.respond(encrypt, func(r *samltest.Response) { r.SignAssertion, r.Encrypter = signed, edit }).Encode())
		if strings.HasPrefix(string(problemOf(err)), "internal") {
			t.Fatal(err)
		}
		if err == nil && keepsSignature && (assertion.NameID != ada || len(assertion.Attributes) > 0) {
			t.Fatalf("accepted something that the assertion's signature does not cover: %+v", assertion)
		}
	})
}

func hasSignature(assertion []byte) bool {
	document := etree.NewDocument()
	return document.ReadFromBytes(assertion) == nil && document.Root() != nil && document.Root().SelectElement("Signature") != nil
}

// splice replaces cut bytes of a document at an offset.
func splice(document []byte, offset, cut uint16, insert []byte) []byte {
	start := int(offset) % (len(document) + 1)
	return slices.Concat(document[:start], insert, document[min(start+int(cut), len(document)):])
}
