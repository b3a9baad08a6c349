package saml

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/beevik/etree"
	dsig "github.com/russellhaering/goxmldsig"
	"golang.org/x/text/encoding/charmap"

	"domicile/internal/seal"
	"domicile/internal/textfile"
)

// This file rewrites SAML that the library rejects into an equivalent form that it accepts. A signature is always verified over
// the content as it was received.

const assertionNamespace = "urn:oasis:names:tc:SAML:2.0:assertion"

// addByteOrderMark marks an XML document that is in UTF-16 (XML 1.0, appendix F).
func addByteOrderMark(document []byte) []byte {
	switch {
	case bytes.HasPrefix(document, []byte("<\x00")):
		return slices.Concat([]byte("\xFF\xFE"), document)
	case bytes.HasPrefix(document, []byte("\x00<")):
		return slices.Concat([]byte("\xFE\xFF"), document)
	}
	return document
}

var encodingDeclaration = regexp.MustCompile(`^<\?xml[^>]*\sencoding\s*=\s*["']([\w-]+)`)

// toUTF8 converts a response to UTF-8, over which signatures are computed whatever the document's encoding.
func toUTF8(document []byte) ([]byte, error) {
	if document = addByteOrderMark(document); utf8.Valid(document) {
		return document, nil
	}
	if declared := encodingDeclaration.FindSubmatch(document); declared != nil {
		switch strings.ToLower(string(declared[1])) {
		case "iso-8859-1":
			return charmap.ISO8859_1.NewDecoder().Bytes(document)
		case "windows-1252":
			return charmap.Windows1252.NewDecoder().Bytes(document)
		}
	}
	if document[0] < 0xFE { // no mark of UTF-16; the parser rejects invalid UTF-8 unless it is in a comment
		return document, nil
	}
	return textfile.Decode(document)
}

// normalize rewrites a response or an assertion whose signature has been verified, or that a verified response contained.
func normalize(root *etree.Element) {
	trimIdentifiers(root)
	switch root.Tag {
	case "Response":
		if assertion := findChild(root, assertionNamespace, "Assertion"); assertion != nil {
			normalize(assertion)
		}
	case "Assertion":
		renameChild(root, "Advice", hiddenAdvice)
		for _, statement := range root.SelectElements("AuthnStatement") {
			hideSessionEnd(statement)
		}
		renameKnownConditions(findChild(root, assertionNamespace, "Conditions"))
	}
}

// identifierAttributes hold a URI or an ID that the library compares. White space around it means nothing.
var identifierAttributes = []string{"Destination", "Recipient", "Method", "InResponseTo", "Value"}

// trimIdentifiers removes the white space around identifiers, and the format of an issuer, whose value alone is compared. It does
// not enter assertions, which may have their own signature.
func trimIdentifiers(element *etree.Element) {
	for i, attribute := range element.Attr {
		if attribute.Space == "" && slices.Contains(identifierAttributes, attribute.Key) {
			element.Attr[i].Value = trimXMLSpace(attribute.Value)
		}
	}
	if element.Tag == "Issuer" {
		element.RemoveAttr("Format")
	}
	if len(element.Child) == 1 && element.Tag == "Issuer" {
		if text, ok := element.Child[0].(*etree.CharData); ok {
			text.SetData(trimXMLSpace(text.Data))
		}
	}
	for child := range element.ChildElementsSeq() {
		if child.Tag != "Assertion" {
			trimIdentifiers(child)
		}
	}
}

// hiddenAdvice is the name under which the library skips an assertion's Advice, instead of rejecting what it cannot read there.
// It is random, so that no received element has it.
var hiddenAdvice = "Advice-" + seal.NewID()

func renameChild(assertion *etree.Element, from, to string) {
	if child := findChild(assertion, assertionNamespace, from); child != nil {
		child.Tag = to
	}
}

// addMissingIssuer gives a signed response without an Issuer the expected one. The assertion must name its issuer in any case.
func addMissingIssuer(verified *etree.Element, entityID string) {
	if verified.Tag == "Response" && findChild(verified, assertionNamespace, "Issuer") == nil {
		issuer := verified.CreateElement("Issuer")
		issuer.CreateAttr("xmlns", assertionNamespace)
		issuer.SetText(entityID)
	}
}

// renameKnownConditions turns a Condition that has the type of a standard condition into that condition's own element. The type
// must have the element's prefix, because a signature does not cover the declaration of a prefix that only a value uses.
func renameKnownConditions(conditions *etree.Element) {
	if conditions == nil {
		return
	}
	for _, condition := range conditions.SelectElements("Condition") {
		for _, name := range []string{"AudienceRestriction", "OneTimeUse", "ProxyRestriction"} {
			if prefix, local := splitType(condition); prefix == condition.Space && local == name+"Type" {
				condition.Tag = name
			}
		}
	}
}

// splitType returns the parts of an element's xsi:type.
func splitType(element *etree.Element) (prefix, local string) {
	name := trimXMLSpace(element.SelectAttrValue("type", ""))
	if prefix, local, ok := strings.Cut(name, ":"); ok {
		return prefix, local
	}
	return "", name
}

// A plaintext inherits the namespace declarations of the place where it was encrypted (XML Encryption 1.1, §4.5.1), but the
// library parses it alone, and hands a cipher only a copy of the EncryptedData. A child element with this name therefore
// carries the declarations there.
const inheritedNamespaces = "InheritedNamespaces"

// passNamespaces attaches the declarations in scope at the EncryptedAssertion of a received response to the EncryptedData of the
// verified one. The verified response lacks those that it does not use itself, so they are not authenticated.
func passNamespaces(received, verified *etree.Element) {
	parent := findChild(received, assertionNamespace, "EncryptedAssertion")
	data := verified.FindElement("./EncryptedAssertion/EncryptedData")
	if parent != nil && data != nil {
		carrier := data.CreateElement(inheritedNamespaces)
		inheritNamespaces(carrier, parent)
		inheritNamespaces(carrier, received)
	}
}

// inheritNamespaces gives an element the declarations of its parent, except for the prefixes that it declares itself.
func inheritNamespaces(element, parent *etree.Element) {
	for _, attribute := range parent.Attr {
		isOwn := func(own etree.Attr) bool { return own.Space == attribute.Space && own.Key == attribute.Key }
		if (attribute.Space == "xmlns" || attribute.FullKey() == "xmlns") && !slices.ContainsFunc(element.Attr, isOwn) {
			element.CreateAttr(attribute.FullKey(), attribute.Value)
		}
	}
}

// normalizePlaintext rewrites a decrypted assertion, NameID or attribute. Declarations that are not authenticated are given
// only to an element whose own signature is then verified. Without a signature, the plaintext must be a SAML element anyway.
func normalizePlaintext(plaintext []byte, encryptedData *etree.Element) ([]byte, error) {
	return rewrite(plaintext, func(root *etree.Element) error {
		if root.SelectElement("Signature") == nil {
			if root.NamespaceURI() == "" {
				root.CreateAttr(strings.TrimSuffix("xmlns:"+root.Space, ":"), assertionNamespace)
			}
			normalize(root)
			return nil
		}
		// Further declarations would break the inclusive signature of an assertion that was signed as a document of its own.
		if carrier := encryptedData.SelectElement(inheritedNamespaces); carrier != nil && usesUndeclaredPrefix(root) {
			inheritNamespaces(root, carrier)
		}
		if findChild(root, dsig.Namespace, "Signature") == nil {
			return &Error{Problem: Malformed, Expected: "a declaration of the signature's namespace"}
		}
		return nil
	})
}

// usesUndeclaredPrefix reports whether an element or one of its descendants depends on a declaration that is missing.
func usesUndeclaredPrefix(element *etree.Element) bool {
	isUndeclared := func(prefix string) bool {
		for e := element; e != nil; e = e.Parent() {
			if e.SelectAttr("xmlns:"+prefix) != nil {
				return false
			}
		}
		return prefix != "" && prefix != "xml" && prefix != "xmlns"
	}
	typePrefix, _ := splitType(element)
	return element.NamespaceURI() == "" || isUndeclared(typePrefix) ||
		slices.ContainsFunc(element.Attr, func(a etree.Attr) bool { return isUndeclared(a.Space) }) ||
		slices.ContainsFunc(element.ChildElements(), usesUndeclaredPrefix)
}

// rewrite returns a document after an edit of its root. The document must be within the limits.
func rewrite(document []byte, edit func(root *etree.Element) error) ([]byte, error) {
	tree := etree.NewDocument()
	if err := tree.ReadFromBytes(document); err != nil || tree.Root() == nil {
		return nil, &Error{Problem: Malformed, Expected: "well-formed XML"}
	}
	if err := edit(tree.Root()); err != nil {
		return nil, err
	}
	tree.WriteSettings.CanonicalText, tree.WriteSettings.CanonicalAttrVal = true, true // keeps carriage returns
	return tree.WriteToBytes()
}
