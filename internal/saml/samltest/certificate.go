package samltest

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"time"
)

// Certify returns the same key with a new certificate that says CA:TRUE, as OpenSSL's do by default. If the issuer is nil, the
// certificate is self-signed.
func (k *Key) Certify(name string, expires time.Time, issuer *Key, changes ...func(*x509.Certificate)) *Key {
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, NotBefore: expires.AddDate(-30, 0, 0), NotAfter: expires,
		SerialNumber: new(big.Int).SetBytes([]byte(serialNumber)), BasicConstraintsValid: true, IsCA: true,
	}
	for _, change := range changes {
		change(template)
	}
	parent, signer := template, k.Private
	if issuer != nil {
		parent, signer = must(x509.ParseCertificate(issuer.Certificate)), issuer.Private
	}
	return &Key{k.Private, must(x509.CreateCertificate(rand.Reader, template, parent, k.Private.Public(), signer))}
}

const serialNumber = "serial number"

// WithNegativeSerial changes the serial number of a certificate from Certify. The certificate's own signature becomes invalid.
func (k *Key) WithNegativeSerial() *Key {
	return &Key{k.Private, bytes.Replace(k.Certificate, []byte(serialNumber), []byte("\x9c"+serialNumber[1:]), 1)}
}

// EncodePKCS7 returns the certificates as a binary .p7b file.
func EncodePKCS7(keys ...*Key) []byte {
	var bundle struct {
		Type       asn1.ObjectIdentifier
		SignedData struct {
			Version      int
			Algorithms   []int `asn1:"set"`
			Content      struct{ Type asn1.ObjectIdentifier }
			Certificates asn1.RawValue
			Signers      []int `asn1:"set"`
		} `asn1:"explicit,tag:0"`
	}
	data := &bundle.SignedData
	bundle.Type, data.Content.Type = asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 2}, asn1.ObjectIdentifier{1, 2, 840, 113549, 1, 7, 1}
	data.Version, data.Certificates = 1, asn1.RawValue{Class: asn1.ClassContextSpecific, IsCompound: true}
	for _, key := range keys {
		data.Certificates.Bytes = append(data.Certificates.Bytes, key.Certificate...)
	}
	return must(asn1.Marshal(bundle))
}
