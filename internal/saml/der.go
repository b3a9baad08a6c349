package saml

import (
	"bytes"
	"crypto/x509"
	"encoding/asn1"
	"slices"

	"domicile/internal/message"
)

// This file reads the binary formats in which certificates are exported.

// parseCertificate is like x509.ParseCertificate, but accepts a negative serial number. Older Java and Windows tools generate
// one half of the time, and we never use the number.
func parseCertificate(der []byte) (*x509.Certificate, error) {
	certificate, err := x509.ParseCertificate(withPositiveSerial(der))
	if err == nil && !bytes.Equal(certificate.Raw, der) {
		start := bytes.Index(certificate.Raw, certificate.RawTBSCertificate)
		certificate.Raw, certificate.RawTBSCertificate = der, der[start:start+len(certificate.RawTBSCertificate)]
	}
	return certificate, err
}

// withPositiveSerial returns a certificate that the standard library can parse. If the serial number is negative, the result is
// a copy of the same length with another number.
func withPositiveSerial(der []byte) []byte {
	var certificate struct {
		Signed struct {
			Version int `asn1:"optional,explicit,default:0,tag:0"`
			Serial  asn1.RawValue
		}
	}
	patched := bytes.Clone(der)
	if _, err := asn1.Unmarshal(patched, &certificate); err == nil {
		if serial := certificate.Signed.Serial.Bytes; len(serial) > 0 && serial[0] >= 0x80 {
			serial[0] = 0x7f // a RawValue refers to the input
		}
	}
	return patched
}

// The encoded object identifiers of PKCS #7's content types.
var (
	pkcs7Data       = []byte("\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x01")
	pkcs7SignedData = []byte("\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02")
)

// parseDER reads a sequence of certificates or PKCS #7 bundles. If the data is neither, it returns nothing and the cause.
func parseDER(data []byte) (all []*x509.Certificate, err error) {
	for {
		var value asn1.RawValue
		rest, err := asn1.Unmarshal(data, &value)
		if err != nil {
			return nil, explainDER(data, nil)
		}
		if bundled := unwrapPKCS7(value.FullBytes); len(bundled) > 0 {
			data = slices.Concat(bundled, rest)
			continue
		}
		certificate, err := parseCertificate(value.FullBytes)
		if err != nil {
			return nil, explainDER(value.FullBytes, err)
		}
		all, data = append(all, certificate), bytes.TrimLeft(rest, " \t\r\n\x00\x1a")
		if len(data) == 0 {
			return all, nil
		}
	}
}

// unwrapPKCS7 returns the certificates of a bundle (RFC 2315 §9.1), or nothing if the data is not one.
func unwrapPKCS7(data []byte) []byte {
	var bundle struct {
		Type       asn1.RawValue
		SignedData struct {
			Version             int
			Algorithms, Content asn1.RawValue
			Certificates        asn1.RawValue `asn1:"tag:0"`
		} `asn1:"explicit,tag:0"`
	}
	if _, err := asn1.Unmarshal(data, &bundle); err != nil || !bytes.Equal(bundle.Type.FullBytes, pkcs7SignedData) {
		return nil
	}
	if certificates := bundle.SignedData.Certificates.Bytes; !isPKCS7(certificates) { // each level of nesting would be copied
		return certificates
	}
	return nil
}

func isPKCS7(data []byte) bool { return bytes.Contains(data[:min(len(data), 20)], pkcs7SignedData) }

// explainDER returns the error for data that is not a certificate. The cause is nil if the data is not even complete.
func explainDER(data []byte, cause error) error {
	switch {
	case isPKCS7(data):
		return message.Errorf(
			"this PKCS #7 file has no certificate that can be read. Export the certificate as Base-64 encoded X.509 (.cer)")
	case bytes.Contains(data[:min(len(data), 32)], pkcs7Data):
		return message.Errorf(
			"this is a PKCS #12 file, which usually holds a private key. Export only the certificate, as Base-64 encoded X.509 (.cer)")
	case cause == nil:
		return errUnreadableCertificate
	case succeeds(x509.ParsePKCS8PrivateKey(data)), succeeds(x509.ParsePKCS1PrivateKey(data)), succeeds(x509.ParseECPrivateKey(data)):
		return errPrivateKey
	case succeeds(x509.ParsePKIXPublicKey(data)), succeeds(x509.ParsePKCS1PublicKey(data)):
		return errPublicKey
	case succeeds(x509.ParseCertificateRequest(data)):
		return message.Errorf("this is a request for a certificate. Enter the certificate that was issued for it")
	}
	return message.Errorf("a certificate cannot be read (%v). Create a new one at your identity provider", cause)
}

func succeeds[T any](_ T, err error) bool { return err == nil }

var (
	errUnreadableCertificate = message.Errorf("the certificate cannot be read. Use the X.509 certificate in PEM or Base64 format")
	errPrivateKey            = message.Errorf("this is a private key. Keep it secret, and enter the certificate instead")
	errPublicKey             = message.Errorf("this is a public key. Enter the certificate that contains it")
)
