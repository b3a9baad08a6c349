package samltest

import (
	"cmp"
	"crypto"
	"crypto/rsa"
	"crypto/x509"
	"encoding/base64"
	"sync"
	"time"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"
	dsig "github.com/russellhaering/goxmldsig"

	"domicile/internal/seal"
)

// Formats of a NameID.
const (
	FormatEmail      = "urn:oasis:names:tc:SAML:1.1:nameid-format:emailAddress"
	FormatPersistent = "urn:oasis:names:tc:SAML:2.0:nameid-format:persistent"
	FormatTransient  = "urn:oasis:names:tc:SAML:2.0:nameid-format:transient"
)

// StatusPrefix starts every standard status code.
const StatusPrefix = "urn:oasis:names:tc:SAML:2.0:status:"

const (
	assertionNamespace = "urn:oasis:names:tc:SAML:2.0:assertion"
	protocolNamespace  = "urn:oasis:names:tc:SAML:2.0:protocol"
)

// Key is a signing key of an identity provider.
type Key struct {
	Private     *rsa.PrivateKey
	Certificate []byte // in DER format
}

// NewKey generates a key whose certificate expires at the given time.
func NewKey(expires time.Time) *Key {
	private := must(seal.ParseSigningKey(must(seal.NewSigningKey("RS256")))).(*rsa.PrivateKey)
	return &Key{private, must(seal.NewSAMLCertificate(private, "Test identity provider", expires.AddDate(-30, 0, 0), expires))}
}

// DefaultKey and OtherKey are shared between tests, because generating a key is slow.
var (
	DefaultKey = sync.OnceValue(func() *Key { return NewKey(time.Now().AddDate(5, 0, 0)) })
	OtherKey   = sync.OnceValue(func() *Key { return NewKey(time.Now().AddDate(6, 0, 0)) })
)

// Attribute is one Attribute element.
type Attribute struct {
	Name   string
	Values []string
}

// Response describes a response. An empty string omits its element or attribute, unless a default is stated.
type Response struct {
	Issuer                 string
	Destination, Recipient string
	InResponseTo           string
	Audiences              []string // each gets its own AudienceRestriction
	Status                 []string // the top-level code first; defaults to success
	StatusMessage          string
	Issued                 time.Time // the assertion is valid for five minutes from this time
	Authenticated          time.Time // defaults to Issued
	Context                string    // defaults to a password
	AssertionID            string    // defaults to a random ID

	NameID, NameIDFormat string
	Attributes           []Attribute

	Key                         *Key
	SignResponse, SignAssertion bool
	SHA1, NoKeyInfo             bool
	EncryptTo                   *x509.Certificate
	Encrypter                   xmlenc.Encrypter // defaults to RSA-OAEP with AES-256-CBC

	EditAssertion func(*etree.Element) // runs before the assertion is signed
	EditResponse  func(*etree.Element) // runs before the response is signed
	Tamper        func(*etree.Element) // runs on the whole response after it is signed
}

// Encode returns the value of the SAMLResponse field.
func (r *Response) Encode() string { return base64.StdEncoding.EncodeToString(r.XML()) }

// XML returns the response as a document. It panics if it cannot be signed or encrypted.
func (r *Response) XML() []byte {
	root := etree.NewElement("samlp:Response")
	setAttributes(root, "xmlns:samlp", protocolNamespace, "xmlns:saml", assertionNamespace, "ID", "_"+seal.NewID(),
		"Version", "2.0", "IssueInstant", formatTime(r.Issued), "Destination", r.Destination, "InResponseTo", r.InResponseTo)
	root.CreateElement("saml:Issuer").SetText(r.Issuer)
	status := root.CreateElement("samlp:Status")
	for _, code := range r.Status {
		status = add(status, "samlp:StatusCode", "Value", code)
	}
	if r.StatusMessage != "" {
		root.SelectElement("samlp:Status").CreateElement("samlp:StatusMessage").SetText(r.StatusMessage)
	}
	if len(r.Status) == 0 {
		add(status, "samlp:StatusCode", "Value", StatusPrefix+"Success")
		root.AddChild(r.protect(r.buildAssertion()))
	}
	if r.EditResponse != nil {
		r.EditResponse(root)
	}
	if r.SignResponse {
		r.sign(root)
	}
	if r.Tamper != nil {
		r.Tamper(root)
	}
	return serialize(root)
}

func (r *Response) buildAssertion() *etree.Element {
	issued, expires := formatTime(r.Issued), formatTime(r.Issued.Add(5*time.Minute))
	a := etree.NewElement("saml:Assertion")
	setAttributes(a, "xmlns:saml", assertionNamespace, "ID", cmp.Or(r.AssertionID, "_"+seal.NewID()), "Version", "2.0",
		"IssueInstant", issued)
	a.CreateElement("saml:Issuer").SetText(r.Issuer)
	subject := a.CreateElement("saml:Subject")
	if r.NameID != "" {
		add(subject, "saml:NameID", "Format", r.NameIDFormat).SetText(r.NameID)
	}
	confirmation := add(subject, "saml:SubjectConfirmation", "Method", "urn:oasis:names:tc:SAML:2.0:cm:bearer")
	add(confirmation, "saml:SubjectConfirmationData", "InResponseTo", r.InResponseTo, "NotOnOrAfter", expires, "Recipient", r.Recipient)
	conditions := add(a, "saml:Conditions", "NotBefore", issued, "NotOnOrAfter", expires)
	for _, audience := range r.Audiences {
		conditions.CreateElement("saml:AudienceRestriction").CreateElement("saml:Audience").SetText(audience)
	}
	statement := add(a, "saml:AuthnStatement", "AuthnInstant", formatTime(cmp.Or(r.Authenticated, r.Issued)))
	statement.CreateElement("saml:AuthnContext").CreateElement("saml:AuthnContextClassRef").
		SetText(cmp.Or(r.Context, "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport"))
	if len(r.Attributes) > 0 {
		attributes := a.CreateElement("saml:AttributeStatement")
		for _, attribute := range r.Attributes {
			element := add(attributes, "saml:Attribute", "Name", attribute.Name)
			for _, value := range attribute.Values {
				element.CreateElement("saml:AttributeValue").SetText(value)
			}
		}
	}
	return a
}

// protect signs and encrypts an assertion, as far as the response asks for that.
func (r *Response) protect(assertion *etree.Element) *etree.Element {
	if r.EditAssertion != nil {
		r.EditAssertion(assertion)
	}
	if r.SignAssertion {
		r.sign(assertion)
	}
	if r.EncryptTo == nil {
		return assertion
	}
	encrypter := r.Encrypter
	if encrypter == nil {
		encrypter = xmlenc.OAEP()
	}
	encrypted := etree.NewElement("saml:EncryptedAssertion")
	encrypted.AddChild(must(encrypter.Encrypt(r.EncryptTo, serialize(assertion), nil)))
	return encrypted
}

// sign inserts a signature after the element's Issuer, where the schema requires it.
func (r *Response) sign(element *etree.Element) {
	context := must(dsig.NewSigningContext(r.Key.Private, [][]byte{r.Key.Certificate}))
	context.Canonicalizer = dsig.MakeC14N10ExclusiveCanonicalizerWithPrefixList("")
	if r.SHA1 {
		context.Hash = crypto.SHA1
	}
	signature := must(context.ConstructSignature(element.Copy(), true))
	if r.NoKeyInfo {
		signature.RemoveChild(signature.SelectElement("KeyInfo"))
	}
	element.InsertChildAt(1, signature)
}

func add(parent *etree.Element, tag string, attributes ...string) *etree.Element {
	child := parent.CreateElement(tag)
	setAttributes(child, attributes...)
	return child
}

// setAttributes sets pairs of names and values. It skips empty values.
func setAttributes(element *etree.Element, pairs ...string) {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			element.CreateAttr(pairs[i], pairs[i+1])
		}
	}
}

func serialize(root *etree.Element) []byte {
	document := etree.NewDocumentWithRoot(root)
	document.WriteSettings.CanonicalText = true // keeps carriage returns
	return must(document.WriteToBytes())
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
