package seal

import (
	"crypto"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"

	"domicile/internal/textfile"
)

const (
	blockCertificate = "CERTIFICATE"
	blockRevocations = "X509 CRL"
)

// Reasons why a node's certificate is not trusted.
var (
	ErrRevoked          = errors.New("certificate has been revoked")
	ErrUnknownAuthority = errors.New("certificate was issued by an unknown authority")
	ErrExpired          = errors.New("certificate has expired or is not yet valid")
)

// Authorities is the content of a CA file, which holds one cluster's CAs and their revocation lists. Everything in the
// file is trusted, so a revocation applies no matter which CA signed the list. Revocations never expire.
type Authorities struct {
	Identity     Identity
	certificates []*x509.Certificate // CA certificates; the first one signs new node certificates
	revocations  []*x509.RevocationList
}

// LoadAuthorities reads a CA file from disk.
func LoadAuthorities(path string) (*Authorities, error) {
	raw, err := textfile.Read(path)
	if err != nil {
		return nil, err
	}
	return ParseAuthorities(raw)
}

// ParseAuthorities parses the content of a CA file.
func ParseAuthorities(raw []byte) (*Authorities, error) {
	a := new(Authorities)
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		if err := a.addPEMBlock(block); err != nil {
			return nil, fmt.Errorf("authorities: %w", err)
		}
	}
	if len(a.certificates) == 0 {
		return nil, errors.New("no PEM certificate found in the CA file")
	}
	return a, nil
}

func (a *Authorities) addPEMBlock(block *pem.Block) error {
	if block.Type == blockRevocations {
		list, err := x509.ParseRevocationList(block.Bytes)
		a.revocations = append(a.revocations, list)
		return err
	}
	if block.Type != blockCertificate {
		return fmt.Errorf("unexpected PEM block %q in the CA file", block.Type)
	}
	certificate, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return err
	}
	identity, err := AuthorityIdentity(certificate)
	if err != nil {
		return err
	}
	if len(a.certificates) > 0 && !identity.IsSameCluster(a.Identity) {
		return newWrongClusterError(identity, a.Identity)
	}
	a.Identity, a.certificates = identity, append(a.certificates, certificate)
	return nil
}

// Encode returns the content of the CA file.
func (a *Authorities) Encode() (raw []byte) {
	for _, certificate := range a.certificates {
		raw = append(raw, pem.EncodeToMemory(&pem.Block{Type: blockCertificate, Bytes: certificate.Raw})...)
	}
	for _, list := range a.revocations {
		raw = append(raw, pem.EncodeToMemory(&pem.Block{Type: blockRevocations, Bytes: list.Raw})...)
	}
	return raw
}

// NewestID returns the ID of the CA that signs new certificates.
func (a *Authorities) NewestID() string { return authorityID(a.certificates[0]) }

// IssuerID returns the ID of the CA that signed a certificate, or "" if that CA is not in the CA file.
func (a *Authorities) IssuerID(leaf *x509.Certificate) string {
	for _, certificate := range a.certificates {
		if leaf.CheckSignatureFrom(certificate) == nil {
			return authorityID(certificate)
		}
	}
	return ""
}

// authorityID returns a prefix of the certificate's SHA-256 fingerprint. The subject cannot serve as an ID, because all
// of a region's CAs share the same subject.
func authorityID(certificate *x509.Certificate) string {
	sum := sha256.Sum256(certificate.Raw)
	return hex.EncodeToString(sum[:8])
}

// RemoveOldCAs removes all CAs except the one that signs new certificates, and returns the number removed.
func (a *Authorities) RemoveOldCAs() int {
	older := len(a.certificates) - 1
	a.certificates = a.certificates[:1]
	return older
}

// Revoke revokes a node's certificate and returns the node's identity. The revocation is signed with the given key,
// which must be the private key of the newest CA.
func (a *Authorities) Revoke(key Secret, certPEM []byte, now time.Time) (Identity, error) {
	signer, err := tls.X509KeyPair(a.Encode(), []byte(key.Reveal()))
	if err != nil {
		return Identity{}, fmt.Errorf("authority: %w", err)
	}
	block, _ := pem.Decode(certPEM)
	if block == nil || block.Type != blockCertificate {
		return Identity{}, errors.New("no PEM certificate found")
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return Identity{}, err
	}
	node, err := a.parseUnverifiedIdentity(leaf)
	if err != nil || a.isRevoked(leaf) {
		return node, err
	}
	der, err := x509.CreateRevocationList(rand.Reader, &x509.RevocationList{
		Number: big.NewInt(int64(len(a.revocations) + 1)), ThisUpdate: now, NextUpdate: signer.Leaf.NotAfter,
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: leaf.SerialNumber, RevocationTime: now}},
	}, signer.Leaf, signer.PrivateKey.(crypto.Signer))
	if err != nil {
		return node, err
	}
	return node, a.addPEMBlock(&pem.Block{Type: blockRevocations, Bytes: der})
}

// Revocations returns the serial numbers of the revoked certificates, sorted.
func (a *Authorities) Revocations() (serials []string) {
	for _, list := range a.revocations {
		for _, entry := range list.RevokedCertificateEntries {
			serials = append(serials, entry.SerialNumber.Text(16))
		}
	}
	slices.Sort(serials)
	return slices.Compact(serials)
}

func (a *Authorities) isRevoked(leaf *x509.Certificate) bool {
	return slices.ContainsFunc(a.revocations, func(list *x509.RevocationList) bool {
		return slices.ContainsFunc(list.RevokedCertificateEntries, func(e x509.RevocationListEntry) bool {
			return e.SerialNumber.Cmp(leaf.SerialNumber) == 0
		})
	})
}

// parseUnverifiedIdentity returns the unverified node identity in a certificate. It returns an error if the identity belongs to
// another cluster.
func (a *Authorities) parseUnverifiedIdentity(leaf *x509.Certificate) (Identity, error) {
	node, err := CertificateIdentity(leaf)
	if err == nil && !node.IsSameCluster(a.Identity) {
		return Identity{}, newWrongClusterError(node, a.Identity)
	}
	return node, err
}

// CheckTrusted returns an error if a previously accepted certificate is no longer trusted.
func (a *Authorities) CheckTrusted(leaf *x509.Certificate) error {
	_, err := a.verify(leaf, x509.ExtKeyUsageAny, time.Now())
	return err
}

// verify checks that a node's certificate is valid at the given time. It checks the claimed identity first, because an
// error such as "region eu, want us" is more useful to an operator than "unknown authority". It then verifies the
// chain, which proves that the identity is authentic.
func (a *Authorities) verify(leaf *x509.Certificate, usage x509.ExtKeyUsage, at time.Time) (Identity, error) {
	node, err := a.parseUnverifiedIdentity(leaf)
	if err != nil {
		return Identity{}, err
	}
	roots := x509.NewCertPool()
	for _, certificate := range a.certificates {
		roots.AddCert(certificate)
	}
	if _, err := leaf.Verify(x509.VerifyOptions{
		Roots: roots, KeyUsages: []x509.ExtKeyUsage{usage}, CurrentTime: at,
	}); err != nil {
		return Identity{}, fmt.Errorf("certificate of %s: %w", node.Node, translateChainError(leaf, err))
	}
	if a.isRevoked(leaf) {
		return Identity{}, fmt.Errorf("certificate of %s: %w", node.Node, ErrRevoked)
	}
	return node, nil
}

// translateChainError converts common x509 verification errors to this package's errors, so that callers can recognize
// them and suggest a fix.
func translateChainError(leaf *x509.Certificate, err error) error {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return ErrUnknownAuthority
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		return fmt.Errorf("%w (valid from %s to %s)", ErrExpired, leaf.NotBefore.Format(time.RFC3339),
			leaf.NotAfter.Format(time.RFC3339))
	}
	return err
}
