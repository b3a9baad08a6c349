package saml_test

import (
	"bytes"
	"crypto/x509"
	"encoding/base64"
	"regexp"
	"strings"
	"testing"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"
	dsig "github.com/russellhaering/goxmldsig"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"domicile/internal/saml"
	"domicile/internal/saml/samltest"
)

const (
	assertionNamespace = "urn:oasis:names:tc:SAML:2.0:assertion"
	xsiNamespace       = "http://www.w3.org/2001/XMLSchema-instance"
)

// protections lists the ways to sign and encrypt. Each takes another path through the library.
var protections = map[string]func(*samltest.Response){
	"signed assertion":             func(*samltest.Response) {},
	"signed response":              func(r *samltest.Response) { r.SignResponse, r.SignAssertion = true, false },
	"both signed":                  func(r *samltest.Response) { r.SignResponse = true },
	"encrypted signed assertion":   encrypt,
	"encrypted unsigned assertion": func(r *samltest.Response) { encrypt(r); r.SignAssertion = false },
}

func forEachProtection(t *testing.T, test func(t *testing.T, f *fixture, protect func(*samltest.Response))) {
	for name, protect := range protections {
		t.Run(name, func(t *testing.T) { test(t, newFixture(t), protect) })
	}
}

func editAssertion(edit func(*etree.Element)) func(*samltest.Response) {
	return func(r *samltest.Response) { r.EditAssertion = edit }
}

func TestProfile_idAttributeIsEnoughWithoutNameID(t *testing.T) {
	const subjectID = "urn:oasis:names:tc:SAML:attribute:subject-id"
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		withBaseID := editAssertion(func(a *etree.Element) { a.SelectElement("Subject").InsertChildAt(0, etree.NewElement("saml:BaseID")) })
		for _, subject := range []func(*samltest.Response){editAssertion(nil), withBaseID} {
			send := func(pairs ...string) *saml.Assertion {
				return f.mustVerify(protect, subject, func(r *samltest.Response) { r.NameID, r.Attributes = "", attributes(pairs...) })
			}
			if p, err := send("uid", "7", "mail", ada).Profile(saml.Overrides{ID: "uid"}); err != nil || p.ID.Value != "7" {
				t.Errorf("a named attribute: %+v, %v", p, err)
			}
			if p, err := send(subjectID, "7@acme.example").Profile(saml.Overrides{}); err != nil || p.ID.Source != subjectID {
				t.Errorf("a usual attribute: %+v, %v", p, err)
			}
			if _, err := send("mail", ada).Profile(saml.Overrides{}); problemOf(err) != saml.BadNameID {
				t.Errorf("only an address: %v", err)
			}
		}
	})
}

func TestVerify_ignoresWhiteSpaceAroundIdentifiers(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		f.sp.ACRValues = []string{"urn:example:mfa"}
		indent := func(r *samltest.Response) {
			for _, text := range []*string{&r.Context, &r.Issuer, &r.Audiences[0], &r.NameID} {
				*text = "\n\t  " + *text + "\r\n\t"
			}
			for _, value := range []*string{&r.Destination, &r.Recipient, &r.InResponseTo, &r.NameIDFormat} {
				*value = " " + *value + " "
			}
		}
		got := f.mustVerify(protect, func(r *samltest.Response) { r.Context = "urn:example:mfa" }, indent)
		if got.Context != "urn:example:mfa" || got.NameIDFormat != samltest.FormatEmail {
			t.Errorf("%+v", got)
		}
		_, err := f.verify(f.respond(protect, func(r *samltest.Response) { r.Context = "urn:example:other" }, indent).Encode())
		if want := (saml.Error{Problem: saml.BadContext, Expected: "urn:example:mfa", Received: "urn:example:other"}); err == nil ||
			*err.(*saml.Error) != want {
			t.Errorf("%#v, want %#v", err, want)
		}
	})
}

func TestVerify_acceptsIndentedSignatureValue(t *testing.T) {
	newFixture(t).mustVerify(func(r *samltest.Response) {
		r.Tamper = func(root *etree.Element) {
			value := root.FindElement(".//SignatureValue")
			value.SetText("\n\t" + value.Text()[:64] + "\n  " + value.Text()[64:])
		}
	})
}

// newAdvice returns an Advice with a signed assertion about another user, and an encrypted assertion.
func (f *fixture) newAdvice() *etree.Element {
	document := etree.NewDocument()
	if err := document.ReadFromBytes(f.respond(func(r *samltest.Response) {
		r.NameID, r.Attributes = "other@acme.example", attributes("groups", "Admins")
	}).XML()); err != nil {
		f.t.Fatal(err)
	}
	advice := etree.NewElement("saml:Advice")
	advice.AddChild(document.FindElement("//Assertion"))
	advice.CreateElement("saml:EncryptedAssertion")
	return advice
}

func TestVerify_ignoresAssertionsInAdvice(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		advise := editAssertion(func(a *etree.Element) { a.InsertChildAt(a.SelectElement("Conditions").Index()+1, f.newAdvice()) })
		if got := f.mustVerify(protect, advise); got.NameID != ada || len(got.Attributes) > 0 {
			t.Errorf("%+v", got)
		}
		_, err := f.verify(f.respond(advise, func(r *samltest.Response) { r.SignAssertion = false }).Encode())
		if problemOf(err) != saml.Unsigned {
			t.Errorf("if only the advice is signed: %v", err)
		}
	})
}

func TestVerify_readsOtherEncodings(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		document := string(f.respond(protect, func(r *samltest.Response) { r.Attributes = attributes("name", "Zoë\r\nMüller") }).XML())
		for _, c := range []struct {
			name   string
			encode func(string) (string, error)
		}{
			{"UTF-16", unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String},
			{"utf-16", unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String},
			{"UTF-16LE", unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM).NewEncoder().String},
			{"UTF-16BE", unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM).NewEncoder().String},
			{"ISO-8859-1", charmap.ISO8859_1.NewEncoder().String},
			{"windows-1252", charmap.Windows1252.NewEncoder().String},
			{"Windows-1252", func(text string) (string, error) { // with an undefined byte in a comment
				encoded, err := charmap.Windows1252.NewEncoder().String(text)
				return strings.Replace(encoded, "?>", "?><!--\x81-->", 1), err
			}},
		} {
			encoded := must(c.encode(`<?xml version="1.0" encoding="` + c.name + `"?>` + document))
			got, err := f.verify(base64.StdEncoding.EncodeToString([]byte(encoded)))
			if err != nil || !strings.HasPrefix(got.Attributes[0].Values[0], "Zoë") {
				t.Errorf("%s: %+v, %#v", c.name, got, err)
			}
		}
	})
}

func TestVerify_rejectsUnknownConditions(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		for _, c := range []struct {
			element, xsiType string
			want             saml.Problem
		}{
			{"saml:Condition", "x:OfficeHoursType", saml.UnknownCondition},
			{"saml:Condition", "x:OneTimeUseType", saml.UnknownCondition},
			{"x:OneTimeUse", "", saml.UnknownCondition},
			{"saml:OneTimeUse", "", ""},
			{"saml:ProxyRestriction", "", ""},
			{"saml:Condition", "saml:OneTimeUseType", ""},
			{"saml:Condition", "saml:AudienceRestrictionType", saml.BadAudience},
		} {
			_, err := f.verify(f.respond(protect, editAssertion(func(a *etree.Element) {
				condition := a.SelectElement("Conditions").CreateElement(c.element)
				condition.CreateAttr("xmlns:x", "urn:example:conditions")
				if c.xsiType != "" {
					condition.CreateAttr("xmlns:xsi", xsiNamespace)
					condition.CreateAttr("xsi:type", c.xsiType)
				}
			})).Encode())
			if problemOf(err) != c.want {
				t.Errorf("%s %s: %v, want %q", c.element, c.xsiType, err, c.want)
			}
		}
	})
}

// fragmentEncrypter encrypts an element without its namespace declarations, as if it had been cut out of the response.
type fragmentEncrypter struct{}

func (fragmentEncrypter) Encrypt(key any, plaintext, nonce []byte) (*etree.Element, error) {
	return xmlenc.OAEP().Encrypt(key, regexp.MustCompile(` xmlns(:\w+)?="[^"]*"`).ReplaceAll(plaintext, nil), nonce)
}

func TestVerify_decryptsWithTheNamespacesOfTheParent(t *testing.T) {
	f := newFixture(t)
	for _, prefix := range []string{"saml", "saml2", ""} {
		for _, signed := range []bool{false, true} {
			// The response does not use these declarations, so its signature does not cover them.
			verify := func(signatureNamespace string) (*saml.Assertion, error) {
				declaration := strings.TrimSuffix("xmlns:"+prefix, ":")
				return f.verify(f.respond(encrypt, func(r *samltest.Response) {
					r.SignAssertion, r.Encrypter, r.Attributes = signed, fragmentEncrypter{}, attributes("mail", ada)
					r.EditAssertion = func(a *etree.Element) {
						for _, e := range append(a.FindElements(".//*"), a) {
							e.Space = prefix
						}
						a.CreateAttr(declaration, assertionNamespace)
						a.CreateAttr("xmlns:xsi", xsiNamespace)
						a.FindElement(".//AttributeValue").CreateAttr("xsi:type", "xs:string")
					}
					r.Tamper = func(root *etree.Element) {
						root.CreateAttr("xmlns:xsi", xsiNamespace)
						root.SelectElement("EncryptedAssertion").CreateAttr(declaration, assertionNamespace)
						root.SelectElement("EncryptedAssertion").CreateAttr("xmlns:ds", signatureNamespace)
					}
				}).Encode())
			}
			if got, err := verify(dsig.Namespace); err != nil || got.NameID != ada || got.Attributes[0].Values[0] != ada {
				t.Errorf("prefix %q, signed %t: %+v, %#v", prefix, signed, got, err)
			}
			if _, err := verify("urn:example:other"); signed && problemOf(err) != saml.Malformed {
				t.Errorf("prefix %q: a declaration hid the assertion's signature: %v", prefix, err)
			}
		}
	}
}

func TestVerify_decryptsNameIDAndAttributeWithoutDeclarations(t *testing.T) {
	f := newFixture(t)
	certificate := must(x509.ParseCertificate([]byte(must(saml.CertificateOf(must(ownKey()))))))
	got := f.mustVerify(func(r *samltest.Response) {
		r.SignResponse, r.Attributes = true, attributes("mail", ada)
		r.EditAssertion = func(a *etree.Element) {
			for tag, wrapper := range map[string]string{"NameID": "EncryptedID", "Attribute": "EncryptedAttribute"} {
				element := a.FindElement(".//" + tag)
				var plaintext bytes.Buffer
				element.WriteTo(&plaintext, &etree.WriteSettings{})
				element.Tag, element.Attr, element.Child = wrapper, nil, nil
				element.AddChild(must(xmlenc.OAEP().Encrypt(certificate, plaintext.Bytes(), nil)))
			}
		}
	})
	if got.NameID != ada || got.Attributes[0].Values[0] != ada {
		t.Errorf("%+v", got)
	}
}

func editResponse(edit func(*etree.Element)) func(*samltest.Response) {
	return func(r *samltest.Response) { r.EditResponse = edit }
}

// addXML appends an element to the one that the path selects.
func addXML(path, text string) func(*etree.Element) {
	return func(root *etree.Element) {
		document := etree.NewDocument()
		if err := document.ReadFromString(text); err != nil {
			panic(err)
		}
		root.FindElement(path).AddChild(document.Root())
	}
}

func setAttribute(path, key, value string) func(*etree.Element) {
	return func(root *etree.Element) { root.FindElement(path).CreateAttr(key, value) }
}

func TestVerify_acceptsDeviationsThatDoNotAffectTheSignIn(t *testing.T) {
	const unspecified = "urn:oasis:names:tc:SAML:1.1:nameid-format:unspecified"
	for name, change := range map[string]func(*samltest.Response){
		"a session that has ended":      editAssertion(setAttribute("AuthnStatement", "SessionNotOnOrAfter", "2020-01-01T00:00:00Z")),
		"a response without an issuer":  editResponse(func(r *etree.Element) { r.RemoveChild(r.SelectElement("Issuer")) }),
		"a response's issuer format":    editResponse(setAttribute("Issuer", "Format", unspecified)),
		"an assertion's issuer format":  editAssertion(setAttribute("Issuer", "Format", unspecified)),
		"an indented issuer format":     editResponse(setAttribute("Issuer", "Format", " urn:oasis:names:tc:SAML:2.0:nameid-format:entity ")),
		"the address of another client": editAssertion(setAttribute(".//SubjectConfirmationData", "Address", "192.0.2.1")),
		"extensions":                    editResponse(addXML(".", `<samlp:Extensions><x:a xmlns:x="urn:x" xml:lang="en" x:b="c"/></samlp:Extensions>`)),
		"a context declaration":         editAssertion(addXML(".//AuthnContext", `<saml:AuthnContextDecl><a xmlns="urn:x"/></saml:AuthnContextDecl>`)),
		"a decision without an action":  editAssertion(addXML(".", `<saml:AuthzDecisionStatement Decision="Deny"/>`)),
		"foreign advice":                editAssertion(addXML(".", `<saml:Advice><x:a xmlns:x="urn:x" xml:lang="en"/></saml:Advice>`)),
		"unreadable advice":             editAssertion(addXML(".", `<saml:Advice><saml:Assertion IssueInstant="today"/></saml:Advice>`)),
		"a comment in Latin-1":          editResponse(func(r *etree.Element) { r.CreateComment("M\xfcller") }),
		"XML in a value": editAssertion(addXML(".", `<saml:AttributeStatement><saml:Attribute Name="a">`+
			`<saml:AttributeValue><x:b xmlns:x="urn:x"/></saml:AttributeValue></saml:Attribute></saml:AttributeStatement>`)),
	} {
		t.Run(name, func(t *testing.T) {
			forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
				if got := f.mustVerify(protect, change); got.NameID != ada {
					t.Errorf("%+v", got)
				}
			})
		})
	}
}

func TestVerify_checksTheAssertionsIssuerIfTheResponseHasNone(t *testing.T) {
	forEachProtection(t, func(t *testing.T, f *fixture, protect func(*samltest.Response)) {
		_, err := f.verify(f.respond(protect, func(r *samltest.Response) {
			r.Issuer, r.EditResponse = "urn:example:other", func(r *etree.Element) { r.RemoveChild(r.SelectElement("Issuer")) }
		}).Encode())
		if problemOf(err) != saml.BadIssuer {
			t.Errorf("%#v", err)
		}
	})
}

func TestVerify_rejectsAdviceThatWasAddedAfterSigning(t *testing.T) {
	f := newFixture(t)
	for _, advice := range []string{"<saml:Advice/>", "<saml:HiddenAdvice/>"} {
		_, err := f.verify(f.respond(func(r *samltest.Response) { r.Tamper = addXML("Assertion", advice) }).Encode())
		if problemOf(err) != saml.BadSignature {
			t.Errorf("%s: %#v", advice, err)
		}
	}
}

func TestVerify_rejectsAdviceThatWasRenamedAfterSigning(t *testing.T) {
	f := newFixture(t)
	rename := func(r *samltest.Response) {
		r.Tamper = func(root *etree.Element) { root.FindElement("Assertion/Advice").Tag = "HiddenAdvice" }
	}
	advise := editAssertion(func(a *etree.Element) { a.CreateElement("saml:Advice") })
	if _, err := f.verify(f.respond(advise, rename).Encode()); problemOf(err) != saml.BadSignature {
		t.Errorf("%#v", err)
	}
}

// Parsers disagree about what such declarations mean.
func TestVerify_rejectsNamespaceDeclarationsThatXMLForbids(t *testing.T) {
	f := newFixture(t)
	for key, value := range map[string]string{
		"xmlns:x": "", "xmlns:y": "http://www.w3.org/XML/1998/namespace", "xmlns:xml": "urn:x", "xmlns:xmlns": "urn:x",
	} {
		if _, err := f.verify(f.respond(editResponse(setAttribute(".", key, value))).Encode()); problemOf(err) != saml.Malformed {
			t.Errorf("%s=%q: %#v", key, value, err)
		}
	}
}
