package saml

import (
	"bytes"
	"crypto/x509"
	"errors"
	"slices"
	"time"
)

// Signers returns the certificates whose keys can sign users in. The others belong to the certificate authorities that issued
// them. All must come from ParseCertificates.
func Signers(certificates []string) (signers []string) {
	all := parseAll(certificates)
	for _, certificate := range all {
		if !isAuthority(certificate, all) {
			signers = append(signers, string(certificate.Raw))
		}
	}
	return signers
}

// Expiry returns when the last of the Signers expires.
func Expiry(certificates ...string) (last time.Time) {
	all := parseAll(certificates)
	for _, certificate := range all {
		if certificate.NotAfter.After(last) && !isAuthority(certificate, all) {
			last = certificate.NotAfter
		}
	}
	return last
}

// HaveSameKey reports whether two certificates in DER format are for the same key.
func HaveSameKey(a, b string) bool {
	both := parseAll([]string{a, b})
	return len(both) == 2 && bytes.Equal(both[0].RawSubjectPublicKeyInfo, both[1].RawSubjectPublicKeyInfo)
}

// isAuthority reports whether a certificate issued one for another key in the set. CA:TRUE alone proves nothing, because OpenSSL
// puts it into every self-signed certificate. CA:FALSE marks a signer, even one that has signed its successor.
func isAuthority(c *x509.Certificate, all []*x509.Certificate) bool {
	return (c.IsCA || !c.BasicConstraintsValid) &&
		slices.ContainsFunc(all, func(other *x509.Certificate) bool { return hasIssued(c, other) && !hasIssued(other, c) })
}

func hasIssued(parent, child *x509.Certificate) bool {
	if !bytes.Equal(parent.RawSubject, child.RawIssuer) || bytes.Equal(parent.RawSubjectPublicKeyInfo, child.RawSubjectPublicKeyInfo) {
		return false
	}
	// Names do not suffice, because successive self-signed certificates often have the same one. CheckSignatureFrom rejects SHA-1.
	err := parent.CheckSignature(child.SignatureAlgorithm, child.RawTBSCertificate, child.Signature)
	if _, insecure := errors.AsType[x509.InsecureAlgorithmError](err); insecure || errors.Is(err, x509.ErrUnsupportedAlgorithm) {
		return !bytes.Equal(child.RawSubject, child.RawIssuer)
	}
	return err == nil
}

// parseAll parses certificates in DER format, and leaves out those that cannot be read.
func parseAll(certificates []string) (all []*x509.Certificate) {
	for _, der := range certificates {
		if certificate, err := parseCertificate([]byte(der)); err == nil {
			all = append(all, certificate)
		}
	}
	return all
}
