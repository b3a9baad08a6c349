package saml

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"slices"
	"strings"

	"github.com/beevik/etree"
	crewjam "github.com/crewjam/saml"
	dsig "github.com/russellhaering/goxmldsig"
)

// Problem is the reason why a response was rejected.
type Problem string

// Values of Problem.
const (
	Malformed          Problem = "malformed"
	TooLarge           Problem = "too_large"
	Denied             Problem = "denied" // the identity provider did not let the user in
	Failed             Problem = "failed" // the identity provider reported any other error
	Unsigned           Problem = "unsigned"
	BadSignature       Problem = "signature"
	WeakSignature      Problem = "sha1"
	BadCertificate     Problem = "certificate" // the certificate in the signature has none of the connection's keys
	ExpiredCertificate Problem = "certificate_expired"
	UnknownCondition   Problem = "condition"
	BadIssuer          Problem = "issuer"
	BadDestination     Problem = "destination"
	BadAudience        Problem = "audience"
	BadRequestID       Problem = "request"
	BadTime            Problem = "time"
	BadContext         Problem = "context"
	BadEncryption      Problem = "encryption"
	Undisclosed        Problem = "undisclosed" // any problem with a response that is encrypted while a key is shared
	BadNameID          Problem = "name_id"
	NoIDAttribute      Problem = "id_attribute"
)

// Error is the error for a rejected response. It never holds personal data. Received may come from anyone, so it is not part
// of the message.
type Error struct {
	Problem            Problem
	Expected, Received string
}

func (e *Error) Error() string { return "SAML response rejected: " + string(e.Problem) }

// Response is a response that is within the limits, but has not been verified.
type Response struct {
	document []byte
	// RequestID is the ID of the request that the response claims to answer. It is empty if the response is unsolicited, as
	// when a user starts at the identity provider's portal.
	RequestID string

	// These fields are not verified. They can reject a response and explain why, but never accept one.
	status                 []string // status codes, the top-level code first
	statusMessage          string
	assertions, signatures int
	encrypted              bool
	signedAsWhole          bool
	issuers, destinations  []string
	issued                 string
	algorithms             []string
	needsRewrite           bool // the library may reject the document as it is
}

const protocolNamespace = "urn:oasis:names:tc:SAML:2.0:protocol"

// DecodeResponse decodes the SAMLResponse field of a form. Any error is an *Error.
func DecodeResponse(encoded string) (*Response, error) {
	document, err := decodeBase64(encoded)
	if err != nil {
		return nil, &Error{Problem: Malformed, Expected: "base64"}
	}
	if document, err = toUTF8(document); err != nil {
		return nil, &Error{Problem: Malformed, Expected: "XML in UTF-8 or UTF-16"}
	}
	r := &Response{document: document}
	roots, isResponse := 0, false
	err = scan(document, func(e *element, depth int) {
		if depth == 1 {
			roots++
			isResponse = e.Name.Space == protocolNamespace && e.Name.Local == "Response"
			r.RequestID, r.issued = r.trim(e.attr("InResponseTo")), e.attr("IssueInstant")
			r.destinations = append(r.destinations, r.trim(e.attr("Destination")))
		}
		if e.isAdvice { // it may hold other assertions, which nothing reads (SAML Core §2.6.1)
			r.needsRewrite = true
		} else {
			r.note(e, depth)
		}
	})
	switch {
	case errors.Is(err, errTooLarge):
		return nil, &Error{Problem: TooLarge}
	case err != nil || roots != 1 || !isResponse || len(r.status) == 0:
		return nil, &Error{Problem: Malformed, Expected: "a SAML 2.0 Response without a DTD"}
	}
	slices.Reverse(r.status) // inner elements end first
	return r, nil
}

func (r *Response) note(e *element, depth int) {
	switch e.Name.Local {
	case "StatusCode":
		r.status = append(r.status, r.trim(e.attr("Value")))
	case "StatusMessage":
		r.statusMessage = string(e.text)
	case "Assertion":
		r.assertions++
	case "EncryptedAssertion":
		r.assertions++
		r.encrypted = true
	case "EncryptedID", "EncryptedAttribute":
		r.encrypted = true
	case "Signature":
		r.signatures++
		r.signedAsWhole = r.signedAsWhole || depth == 2 && e.Name.Space == dsig.Namespace
	case "Issuer":
		r.issuers = append(r.issuers, r.trim(string(e.text)))
		if format := e.attr("Format"); format != "" && format != "urn:oasis:names:tc:SAML:2.0:nameid-format:entity" {
			r.needsRewrite = true
		}
	case "SubjectConfirmationData":
		r.destinations = append(r.destinations, trimXMLSpace(e.attr("Recipient")))
	case "SignatureMethod", "DigestMethod", "EncryptionMethod":
		r.algorithms = append(r.algorithms, e.attr("Algorithm"))
	}
}

// trim removes the white space around an identifier, and notes whether there was any.
func (r *Response) trim(value string) string {
	trimmed := trimXMLSpace(value)
	r.needsRewrite = r.needsRewrite || trimmed != value
	return trimmed
}

// normalizedDocument returns the document to verify. The part around a signed assertion never reaches the verifier unless it is
// signed too, so it is normalized here.
func (r *Response) normalizedDocument() ([]byte, error) {
	if r.signedAsWhole || !r.needsRewrite {
		return r.document, nil
	}
	return rewrite(r.document, func(root *etree.Element) error {
		trimIdentifiers(root)
		if assertion := findChild(root, assertionNamespace, "Assertion"); assertion != nil {
			renameChild(assertion, "Advice", hiddenAdvice) // the verifier restores it
		}
		return nil
	})
}

// StatusError returns an *Error if the response reports that the sign-in failed.
func (r *Response) StatusError() error {
	if r.status[0] == crewjam.StatusSuccess {
		return nil
	}
	problem := Failed
	if slices.Contains(r.status, crewjam.StatusRequestDenied) || slices.Contains(r.status, crewjam.StatusAuthnFailed) {
		problem = Denied
	}
	codes, _ := r.Status()
	return &Error{problem, "Success", codes}
}

// Status returns the response's status codes and its message. Neither is verified, and the message may hold personal data.
func (r *Response) Status() (codes, message string) {
	return strings.ReplaceAll(strings.Join(r.status, ", "), "urn:oasis:names:tc:SAML:2.0:status:", ""), r.statusMessage
}

// checkStructure rejects a response that the library would accept or spend time on.
func (r *Response) checkStructure() error {
	switch {
	case r.assertions != 1:
		return &Error{Problem: Malformed, Expected: "exactly one assertion"}
	case r.encrypted && !r.signedAsWhole:
		// Anyone can encrypt to our key. Decrypting only signed responses rules out padding oracles.
		return &Error{BadEncryption, "a signed response", "an unsigned response with encrypted content"}
	case r.signatures == 0:
		return &Error{Problem: Unsigned}
	}
	return nil
}

// firstOtherThan returns the first non-empty value that differs from the expected one.
func firstOtherThan(expected string, values []string) string {
	for _, value := range values {
		if value != expected && value != "" {
			return value
		}
	}
	return ""
}

// abbreviateFingerprints returns the start of each certificate's SHA-256 fingerprint.
func abbreviateFingerprints(certificates []string) string {
	var all []string
	for _, der := range certificates {
		sum := sha256.Sum256([]byte(der))
		all = append(all, hex.EncodeToString(sum[:8]))
	}
	return strings.Join(slices.Compact(all), ", ")
}
