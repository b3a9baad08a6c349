package saml

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"github.com/beevik/etree"
	"github.com/crewjam/saml/xmlenc"
)

// Limits on an XML document. They are checked in one pass before a tree is built, because the cost of canonicalizing a
// document grows with the product of its elements and its namespaces.
const (
	// MaxDocument is the maximum size of a response or of metadata, in bytes.
	MaxDocument   = 512 << 10
	maxDepth      = 24
	maxTokens     = 16_000 // tags, texts and comments
	maxAttributes = 32     // per element
	maxNamespaces = 32     // declarations that are in scope at the same time
	// Canonicalization repeats a namespace declaration on every element that uses it.
	maxNamespaceLength = 128
	maxComments        = 200 // removing them takes quadratic time
	maxCiphertexts     = 64  // each can cost an RSA operation
)

var (
	errTooLarge  = errors.New("the document is too large or too deeply nested")
	errDirective = errors.New("the document has a DTD")
)

// element is an open element during a scan.
type element struct {
	xml.StartElement
	text       []byte
	namespaces int  // declarations in scope
	isAdvice   bool // the element is the Advice of a response's assertion, or is inside it
}

// attr returns the value of an attribute without a namespace.
func (e *element) attr(name string) string {
	for _, a := range e.Attr {
		if a.Name == (xml.Name{Local: name}) {
			return a.Value
		}
	}
	return ""
}

// scan checks a document against the limits. It calls visit at the end of each element, with that element and its depth. The
// root has depth 1.
func scan(document []byte, visit func(e *element, depth int)) error {
	if len(document) > MaxDocument {
		return errTooLarge
	}
	decoder := newDecoder(document)
	open := make([]element, 1, maxDepth+1) // the first entry stands for the document
	comments, ciphertexts := 0, 0
	for range maxTokens {
		token, err := decoder.Token()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		current := &open[len(open)-1]
		switch token := token.(type) {
		case xml.StartElement:
			declared, short := countNamespaces(token)
			next := element{StartElement: token, namespaces: current.namespaces + declared}
			next.isAdvice = current.isAdvice || len(open) == 3 && current.Name.Local == "Assertion" && token.Name.Local == "Advice"
			if token.Name.Local == "CipherValue" {
				ciphertexts++
			}
			if len(open) > maxDepth || len(token.Attr) > maxAttributes || next.namespaces > maxNamespaces || !short ||
				ciphertexts > maxCiphertexts {
				return errTooLarge
			}
			open = append(open, next)
		case xml.Comment:
			if comments++; comments > maxComments {
				return errTooLarge
			}
		case xml.CharData:
			current.text = append(current.text, token...)
		case xml.EndElement:
			visit(current, len(open)-1)
			open = open[:len(open)-1]
		case xml.Directive:
			return errDirective
		}
	}
	return errTooLarge
}

// countNamespaces returns the number of namespaces that an element declares, and reports whether all of them are short. A name
// that grows when it is escaped does not count as short.
func countNamespaces(start xml.StartElement) (n int, short bool) {
	for _, a := range start.Attr {
		if a.Name.Space != "xmlns" && a.Name.Local != "xmlns" {
			continue
		}
		if len(a.Name.Local)+len(a.Value) > maxNamespaceLength || strings.ContainsAny(a.Value, "\"'&<>\t\n\r") {
			return n, false
		}
		n++
	}
	return n, true
}

// limitedCipher applies the limits to decrypted XML, and normalizes it, before the library parses it. Only signed responses are
// decrypted, but any customer can set up an identity provider that signs whatever they like.
type limitedCipher struct{ xmlenc.BlockCipher }

func (c limitedCipher) Decrypt(key any, encrypted *etree.Element) ([]byte, error) {
	plaintext, err := c.BlockCipher.Decrypt(key, encrypted)
	if err != nil {
		return nil, err
	}
	if err := scan(plaintext, func(*element, int) {}); err != nil {
		return nil, err
	}
	return normalizePlaintext(plaintext, encrypted)
}

// limitPlaintexts replaces each block cipher that the library accepts.
func limitPlaintexts() {
	for _, cipher := range []xmlenc.BlockCipher{
		xmlenc.AES128CBC, xmlenc.AES192CBC, xmlenc.AES256CBC, xmlenc.AES128GCM, xmlenc.AES192GCM, xmlenc.AES256GCM,
	} {
		xmlenc.RegisterDecrypter(limitedCipher{cipher})
	}
}

// newDecoder returns a decoder for UTF-8. It ignores the declared encoding, which is outdated once a file has been converted.
func newDecoder(document []byte) *xml.Decoder {
	decoder := xml.NewDecoder(bytes.NewReader(document))
	decoder.CharsetReader = func(_ string, input io.Reader) (io.Reader, error) { return input, nil }
	return decoder
}
