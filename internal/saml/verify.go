package saml

import (
	"errors"
	"slices"
	"strings"
	"time"

	crewjam "github.com/crewjam/saml"
)

// Verify checks that a response answers the given request, and that the identity provider signed it for us. It returns the
// signed assertion. A rejected response yields an *Error; any other error is ours.
func (sp *ServiceProvider) Verify(r *Response, requestID string) (*Assertion, error) {
	if err := r.StatusError(); err != nil {
		return nil, err
	}
	if err := r.checkStructure(); err != nil {
		return nil, err
	}
	assertion, err := sp.verifyContent(r, requestID)
	if _, rejected := errors.AsType[*Error](err); rejected && r.encrypted && sp.HasSharedKey {
		// Any identity provider can sign a response around a ciphertext that was meant for another. Details would be an oracle.
		return nil, &Error{Problem: Undisclosed}
	}
	return assertion, err
}

func (sp *ServiceProvider) verifyContent(r *Response, requestID string) (*Assertion, error) {
	lib, err := sp.toLibrary()
	if err != nil {
		return nil, err
	}
	if r.encrypted {
		if err := sp.addDecryptionKeys(lib); err != nil {
			return nil, err
		}
	}
	document, err := r.normalizedDocument()
	if err != nil {
		return nil, err
	}
	v := &verifier{sp: sp, trusted: loadSigners(sp.Provider.Certificates)}
	lib.SignatureVerifier, lib.IDPCertificate = v, new(keylessCertificate)
	lib.ValidateAudienceRestriction, lib.ValidateUnknownConditions = sp.checkAudience, rejectUnknownConditions
	verified, err := lib.ParseXMLResponse(document, []string{requestID}, lib.AcsURL)
	if invalid, ok := errors.AsType[*crewjam.InvalidResponseError](err); ok {
		// The library's error holds the whole document, so it must not leave this function.
		return nil, sp.explain(r, invalid.PrivateErr)
	}
	if err != nil || verified.ID == "" {
		return nil, &Error{Problem: Malformed}
	}
	statement, err := sp.findAuthentication(verified)
	if err != nil {
		return nil, err
	}
	verified.AttributeStatements = append(verified.AttributeStatements, crewjam.AttributeStatement{Attributes: v.attributes})
	assertion := newAssertion(verified, statement, r.encrypted)
	assertion.Signers, assertion.SessionEnds = v.signers, findSessionEnd(verified, sp.Now)
	return assertion, nil
}

// findAuthentication returns the first statement with an accepted context. If there are several statements, the time of the
// authentication must come from that one.
func (sp *ServiceProvider) findAuthentication(assertion *crewjam.Assertion) (*crewjam.AuthnStatement, error) {
	var received []string
	for i := range assertion.AuthnStatements {
		statement := &assertion.AuthnStatements[i]
		if len(sp.ACRValues) == 0 || slices.Contains(sp.ACRValues, contextOf(statement)) {
			return statement, nil
		}
		received = append(received, contextOf(statement))
	}
	return nil, &Error{BadContext, strings.Join(sp.ACRValues, ", "), strings.Join(received, ", ")}
}

func contextOf(statement *crewjam.AuthnStatement) string {
	if class := statement.AuthnContext.AuthnContextClassRef; class != nil {
		return strings.TrimSpace(class.Value)
	}
	return ""
}

// rejectUnknownConditions rejects an assertion whose validity depends on something that we cannot check (SAML Core §2.5.1.1).
func rejectUnknownConditions(assertion *crewjam.Assertion) error {
	return &Error{UnknownCondition, "AudienceRestriction, OneTimeUse or ProxyRestriction", assertion.Conditions.UnknownConditions[0].Local}
}

func (sp *ServiceProvider) addDecryptionKeys(lib *crewjam.ServiceProvider) error {
	if len(sp.Keys) == 0 {
		return errKey
	}
	for _, key := range sp.Keys {
		loaded, err := loadKey(key)
		if err != nil {
			return err
		}
		lib.DecryptionKeys = append(lib.DecryptionKeys, loaded.private)
	}
	lib.EncryptionKey, lib.DecryptionKeys = lib.DecryptionKeys[0], lib.DecryptionKeys[1:]
	return nil
}

// checkAudience requires at least one audience restriction, and our entity ID in each. It replaces the library's check in order
// to report the received value, which may have been encrypted.
func (sp *ServiceProvider) checkAudience(assertion *crewjam.Assertion) error {
	restrictions := assertion.Conditions.AudienceRestrictions
	if len(restrictions) == 0 {
		return &Error{BadAudience, sp.EntityID, ""}
	}
	for i := range restrictions {
		var audiences []string
		for _, audience := range restrictions[i].AllAudiences() {
			audiences = append(audiences, strings.TrimSpace(audience.Value))
		}
		if !slices.Contains(audiences, sp.EntityID) {
			return &Error{BadAudience, sp.EntityID, strings.Join(audiences, ", ")}
		}
	}
	return nil
}

// explain converts an error of the library.
func (sp *ServiceProvider) explain(r *Response, err error) *Error {
	if own, ok := errors.AsType[*Error](err); ok {
		return own
	}
	is := func(kind error) bool { return errors.Is(err, kind) }
	switch {
	case is(errTooLarge):
		return &Error{Problem: TooLarge}
	case is(crewjam.ErrInvalidSignature) && is(crewjam.ErrUnsupported):
		return &Error{WeakSignature, "SHA-256", r.findAlgorithm("sha1")}
	case is(crewjam.ErrInvalidSignature):
		return &Error{Problem: BadSignature}
	case is(crewjam.ErrIssuerMismatch):
		return &Error{BadIssuer, sp.Provider.EntityID, firstOtherThan(sp.Provider.EntityID, r.issuers)}
	case is(crewjam.ErrDestinationMismatch):
		return &Error{BadDestination, sp.ACSURL, firstOtherThan(sp.ACSURL, r.destinations)}
	case is(crewjam.ErrRequestIDMismatch):
		return &Error{Problem: BadRequestID}
	case is(crewjam.ErrExpired), is(crewjam.ErrNotYetValid):
		return &Error{BadTime, sp.Now.UTC().Format(time.RFC3339), r.issued}
	case is(crewjam.ErrDecryptionFailed) && r.findAlgorithm("tripledes-cbc", "rsa-1_5") != "":
		return &Error{BadEncryption, "AES and RSA-OAEP", r.findAlgorithm("tripledes-cbc", "rsa-1_5")}
	case is(crewjam.ErrDecryptionFailed):
		return &Error{Problem: BadEncryption}
	// The library has no distinct errors for the remaining cases.
	case strings.Contains(err.Error(), "signature element not present"):
		return &Error{Problem: Unsigned}
	}
	for _, name := range []string{"Subject", "AuthnStatement", "Conditions", "bearer SubjectConfirmation", "SubjectConfirmationData"} {
		if is(crewjam.ErrMissingElement) && strings.HasSuffix(err.Error(), "has no "+name) {
			return &Error{Problem: Malformed, Expected: "an assertion with " + name}
		}
	}
	return &Error{Problem: Malformed}
}

// findAlgorithm returns the first algorithm in the response that ends with one of the suffixes.
func (r *Response) findAlgorithm(suffixes ...string) string {
	for _, algorithm := range r.algorithms {
		if slices.ContainsFunc(suffixes, func(suffix string) bool { return strings.HasSuffix(algorithm, suffix) }) {
			return algorithm
		}
	}
	return ""
}
