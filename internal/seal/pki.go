package seal

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"time"
)

const (
	// authorityValidity is the lifetime of a CA certificate. It is long because a CA should be replaced before it
	// expires. To rotate a region's CA, add a second one (see RenewAuthority).
	authorityValidity = 10 * 365 * 24 * time.Hour

	// backdating is subtracted from a new certificate's start time, so that nodes whose clocks are behind accept the
	// certificate.
	backdating = 5 * time.Minute

	identityScheme = "domicile"
)

// Identity identifies the region, cluster and node that a certificate belongs to. It is stored in the certificate as
// the URI domicile://{cluster}/{region}/node/{node}. For a CA, Node is empty and the URI is
// domicile://{cluster}/{region}/ca.
type Identity struct{ Region, Cluster, Node string }

// String returns the URI form.
func (i Identity) String() string { return i.uri().String() }

// IsSameCluster reports whether two identities belong to the same region and cluster.
func (i Identity) IsSameCluster(other Identity) bool {
	return i.Region == other.Region && i.Cluster == other.Cluster
}

// NewAuthority creates the CA of a new cluster. It returns a self-signed ECDSA P-256 certificate and its PKCS #8
// private key, both in PEM. The certificate is valid for ten years, and contains the region and a new random cluster
// ID. The region name must consist of lowercase letters, digits and hyphens.
func NewAuthority(region string, now time.Time) (certPEM []byte, keyPEM Secret, err error) {
	return newAuthority(Identity{Region: region, Cluster: NewID()}, now)
}

// RenewAuthority creates a second CA for the same cluster as an existing CA. The new CA has a new key. To rotate the
// CA, put both certificates in every node's CA file, issue new node certificates, and then remove the old CA.
func RenewAuthority(oldPEM []byte, now time.Time) (certPEM []byte, keyPEM Secret, err error) {
	old, err := ParseAuthorities(oldPEM)
	if err != nil {
		return nil, Secret{}, fmt.Errorf("renew authority: %w", err)
	}
	return newAuthority(old.Identity, now)
}

// IssueNodeCertificate creates a certificate and private key for a node, for both server and client authentication. The
// certificate is signed by the given CA and inherits the CA's region and cluster. It is valid for the given period and
// is backdated by five minutes. It never outlives the CA.
//
// The node name must consist of lowercase letters, digits, hyphens and dots. The given DNS names and IP addresses are
// included only for ordinary TLS clients. Other nodes verify the identity in the certificate instead.
func IssueNodeCertificate(
	caCertPEM []byte, caKeyPEM Secret, node string, hosts []string, now time.Time, validity time.Duration,
) (certPEM []byte, keyPEM Secret, err error) {
	authority, err := tls.X509KeyPair(caCertPEM, []byte(caKeyPEM.Reveal()))
	if err != nil {
		return nil, Secret{}, fmt.Errorf("cannot issue node certificate: invalid CA: %w", err)
	}
	identity, err := AuthorityIdentity(authority.Leaf)
	if err != nil {
		return nil, Secret{}, fmt.Errorf("cannot issue node certificate: %w", err)
	}
	if !isValidName(node) {
		return nil, Secret{}, fmt.Errorf("cannot issue node certificate: invalid node name %q", node)
	}
	identity.Node = node
	notAfter := now.Add(validity)
	if notAfter.After(authority.Leaf.NotAfter) {
		notAfter = authority.Leaf.NotAfter
	}
	if !notAfter.After(now) {
		return nil, Secret{}, errors.New("cannot issue node certificate: the expiration time is in the past")
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: node},
		URIs:                  []*url.URL{identity.uri()},
		NotBefore:             now.Add(-backdating),
		NotAfter:              notAfter,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		BasicConstraintsValid: true,
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, host)
	}
	key := newECKey()
	certPEM, err = signCertificate(template, authority.Leaf, key, authority.PrivateKey)
	if err != nil {
		return nil, Secret{}, fmt.Errorf("cannot issue node certificate: %w", err)
	}
	keyPEM, err = encodeKey(key)
	return certPEM, keyPEM, err
}

// CertificateIdentity returns the node identity in a certificate. It does not verify the signature.
func CertificateIdentity(cert *x509.Certificate) (Identity, error) {
	identity, err := parseIdentity(cert)
	if err != nil {
		return Identity{}, err
	}
	if cert.IsCA || identity.Node == "" {
		return Identity{}, fmt.Errorf("%s is not a node certificate", identity)
	}
	return identity, nil
}

// AuthorityIdentity returns the region and cluster in a CA certificate. Node is empty in the result.
func AuthorityIdentity(cert *x509.Certificate) (Identity, error) {
	identity, err := parseIdentity(cert)
	if err != nil {
		return Identity{}, err
	}
	if !cert.IsCA || identity.Node != "" {
		return Identity{}, fmt.Errorf("%s is not a CA certificate", identity)
	}
	return identity, nil
}

func newAuthority(identity Identity, now time.Time) (certPEM []byte, keyPEM Secret, err error) {
	if !isValidLabel(identity.Region) {
		return nil, Secret{}, fmt.Errorf("cannot create CA: invalid region name %q", identity.Region)
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "domicile " + identity.Region},
		URIs:                  []*url.URL{identity.uri()},
		NotBefore:             now.Add(-backdating),
		NotAfter:              now.Add(authorityValidity),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:                  true,
		BasicConstraintsValid: true,
		MaxPathLenZero:        true, // may sign node certificates but not other CAs
	}
	key := newECKey()
	certPEM, err = signCertificate(template, template, key, key)
	if err != nil {
		return nil, Secret{}, fmt.Errorf("new authority: %w", err)
	}
	keyPEM, err = encodeKey(key)
	return certPEM, keyPEM, err
}

func signCertificate(template, parent *x509.Certificate, key *ecdsa.PrivateKey, signer any) ([]byte, error) {
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: blockCertificate, Bytes: der}), nil
}

func (i Identity) uri() *url.URL {
	path := "/" + i.Region + "/ca"
	if i.Node != "" {
		path = "/" + i.Region + "/node/" + i.Node
	}
	return &url.URL{Scheme: identityScheme, Host: i.Cluster, Path: path}
}

// parseIdentity parses the identity URI, which must be the only URI in the certificate. To rule out ambiguity, the URI
// must exactly match the output of Identity.uri, with no port, query or escapes.
func parseIdentity(cert *x509.Certificate) (Identity, error) {
	if len(cert.URIs) != 1 || cert.URIs[0].Scheme != identityScheme {
		return Identity{}, errors.New("the certificate does not contain a Domicile identity URI")
	}
	uri := cert.URIs[0]
	identity := Identity{Cluster: uri.Host}
	parts := strings.Split(uri.Path, "/")
	switch {
	case len(parts) == 3 && parts[2] == "ca":
		identity.Region = parts[1]
	case len(parts) == 4 && parts[2] == "node" && isValidName(parts[3]):
		identity.Region, identity.Node = parts[1], parts[3]
	}
	if !isValidLabel(identity.Region) || !isValidLabel(identity.Cluster) || identity.String() != uri.String() {
		return Identity{}, fmt.Errorf("the certificate has an invalid identity %q", uri)
	}
	return identity, nil
}

// isValidLabel reports whether s consists of 1 to 63 lowercase letters, digits and hyphens, and does not start with a
// hyphen.
func isValidLabel(s string) bool { return isValidName(s) && !strings.Contains(s, ".") }

// isValidName reports whether s consists of 1 to 63 lowercase letters, digits, hyphens and dots, and starts with a
// letter or digit.
func isValidName(s string) bool {
	if s == "" || len(s) > 63 || s[0] == '-' || s[0] == '.' {
		return false
	}
	for _, c := range []byte(s) {
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '-' && c != '.' {
			return false
		}
	}
	return true
}
