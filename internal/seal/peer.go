package seal

import (
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"domicile/internal/textfile"
)

// RenewAdvice tells the operator how to fix a node whose certificate is not trusted.
const RenewAdvice = "issue a new certificate with 'domicile pki node --replace', then copy the certificate and the current ca.pem to the node"

// PeerCredentials holds the certificate, private key and CAs that a node uses to connect to the other nodes of its
// region. The three files are reread for every handshake, so they can be replaced without a restart. PeerCredentials is
// safe for concurrent use.
type PeerCredentials struct {
	certFile, keyFile, caFile string

	mu      sync.Mutex
	current *peerFiles // guarded by mu; the value it points to is immutable
}

// peerFiles is the parsed content of the three files at one point in time.
type peerFiles struct {
	digest      [sha256.Size]byte
	identity    Identity
	pair        tls.Certificate
	authorities *Authorities
}

// LoadPeerCredentials loads a node's certificate, private key and CA file. The key file must be accessible only to its
// owner and group. The CA file holds one CA, or two during a rotation.
//
// LoadPeerCredentials returns an error unless the certificate is currently valid, was signed by one of the CAs, and
// belongs to the same region and cluster as the CAs.
func LoadPeerCredentials(certFile, keyFile, caFile string) (*PeerCredentials, error) {
	p := &PeerCredentials{certFile: certFile, keyFile: keyFile, caFile: caFile}
	if err := p.Refresh(); err != nil {
		return nil, err
	}
	return p, nil
}

// Refresh reloads the files if they have changed. If reloading fails, for example because the files belong to another
// node, the previous credentials stay in use. Handshakes also reload the files, but they ignore errors. A health check
// calls Refresh so that the operator sees those errors.
func (p *PeerCredentials) Refresh() error {
	_, err := p.reloadFiles()
	return err
}

// Identity returns the identity of this node, which never changes.
func (p *PeerCredentials) Identity() Identity { return p.cachedFiles().identity }

// NotAfter returns the time when the node's certificate expires.
func (p *PeerCredentials) NotAfter() time.Time { return p.cachedFiles().pair.Leaf.NotAfter }

// Certificate returns the certificate that the node presents, without reading any file. It returns the same pointer
// until a file changes.
func (p *PeerCredentials) Certificate() *x509.Certificate { return p.cachedFiles().pair.Leaf }

// CheckTrusted returns an error if the node's own certificate is no longer trusted, for example because it was revoked.
// It reads the CA file from disk, because a file that revokes the node's own certificate is never cached. If the file
// cannot be read or belongs to another cluster, CheckTrusted uses the cached CAs.
func (p *PeerCredentials) CheckTrusted() error {
	files := p.loadLatestFiles()
	authorities, err := LoadAuthorities(p.caFile)
	if err != nil || !authorities.Identity.IsSameCluster(files.identity) {
		authorities = files.authorities
	}
	return authorities.CheckTrusted(files.pair.Leaf)
}

// Authorities returns the current content of the CA file. It returns the same pointer until a file changes. The caller
// must not modify the result.
func (p *PeerCredentials) Authorities() *Authorities { return p.loadLatestFiles().authorities }

// ServerConfig returns a new TLS configuration for accepting connections from peers. It requires TLS 1.3, and both
// sides must present a certificate from this region and cluster. The caller may set NextProtos.
func (p *PeerCredentials) ServerConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &p.loadLatestFiles().pair, nil
		},
		ClientAuth: tls.RequireAnyClientCert, // VerifyConnection verifies the certificate instead, with better error messages
		VerifyConnection: func(cs tls.ConnectionState) error {
			_, err := p.loadLatestFiles().verify(cs, x509.ExtKeyUsageClientAuth)
			return err
		},
		SessionTicketsDisabled: true, // ensures that every connection is verified against the current CA file
	}
}

// ClientConfig returns a new TLS configuration for connecting to peers. It is the counterpart of ServerConfig. If a
// node name is given, the peer must be that node. The peer is verified by the identity in its certificate rather than
// by its host name, because a node's network address can change. The caller may set NextProtos.
func (p *PeerCredentials) ClientConfig(node string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &p.loadLatestFiles().pair, nil
		},
		// This disables only the standard verification, which checks the host name but not the region. VerifyConnection
		// verifies the peer instead.
		InsecureSkipVerify: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			peer, err := p.loadLatestFiles().verify(cs, x509.ExtKeyUsageServerAuth)
			if err != nil {
				return err
			}
			if node != "" && peer.Node != node {
				return fmt.Errorf("expected node %q, but the peer is node %q", node, peer.Node)
			}
			return nil
		},
	}
}

// PeerIdentity returns the identity of the peer on a connection that was established with ServerConfig or ClientConfig.
func PeerIdentity(cs tls.ConnectionState) (Identity, error) {
	if len(cs.PeerCertificates) == 0 {
		return Identity{}, errors.New("the peer presented no certificate")
	}
	return CertificateIdentity(cs.PeerCertificates[0])
}

// Format prints a placeholder for every verb, so that the private key is never printed.
func (p *PeerCredentials) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, "[peer credentials]")
}

// LogValue returns a placeholder, so that the private key is never logged.
func (p *PeerCredentials) LogValue() slog.Value { return slog.StringValue("[peer credentials]") }

func (p *PeerCredentials) cachedFiles() *peerFiles {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// loadLatestFiles reloads the files and returns their content. Reading three small files costs far less than a handshake.
// Changes are detected by comparing content, because modification times are unreliable.
func (p *PeerCredentials) loadLatestFiles() *peerFiles {
	files, _ := p.reloadFiles() // on failure, keep the previous files; Refresh reports the error
	return files
}

func (p *PeerCredentials) reloadFiles() (*peerFiles, error) {
	old := p.cachedFiles()
	fresh, err := p.readFiles(old)
	if err != nil {
		return old, fmt.Errorf("cannot load peer credentials: %w", err)
	}
	if fresh == old {
		return old, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = fresh
	return fresh, nil
}

// readFiles reads and parses the certificate, key and CA files. If they have not changed, it returns the given previous
// result.
func (p *PeerCredentials) readFiles(old *peerFiles) (*peerFiles, error) {
	certPEM, err := textfile.Read(p.certFile)
	if err != nil {
		return nil, err
	}
	keyPEM, err := textfile.ReadPrivate(p.keyFile)
	if err != nil {
		return nil, err
	}
	caPEM, err := textfile.Read(p.caFile)
	if err != nil {
		return nil, err
	}
	digest := sha256.Sum256(joinLengthPrefixed(string(certPEM), string(keyPEM), string(caPEM)))
	if old != nil && old.digest == digest {
		return old, nil
	}
	fresh, err := newPeerFiles(certPEM, keyPEM, caPEM)
	if err != nil {
		return nil, fmt.Errorf("%s, %s and %s: %w", p.certFile, p.keyFile, p.caFile, err)
	}
	if old != nil && old.identity != fresh.identity {
		return nil, fmt.Errorf("this node is %s, but the new certificate is for %s", old.identity, fresh.identity)
	}
	fresh.digest = digest
	return fresh, nil
}

func newPeerFiles(certPEM, keyPEM, caPEM []byte) (*peerFiles, error) {
	pair, err := tls.X509KeyPair(certPEM, keyPEM)
	if err != nil {
		return nil, err
	}
	identity, err := CertificateIdentity(pair.Leaf)
	if err != nil {
		return nil, err
	}
	authorities, err := ParseAuthorities(caPEM)
	if err != nil {
		return nil, err
	}
	if !authorities.Identity.IsSameCluster(identity) {
		return nil, fmt.Errorf("authorities: %w", newWrongClusterError(authorities.Identity, identity))
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := authorities.verify(pair.Leaf, usage, time.Now()); err != nil {
			return nil, fmt.Errorf("%w; %s", err, RenewAdvice)
		}
	}
	return &peerFiles{identity: identity, pair: pair, authorities: authorities}, nil
}

// verify checks the peer's certificate and returns its identity.
func (f *peerFiles) verify(cs tls.ConnectionState, usage x509.ExtKeyUsage) (Identity, error) {
	if _, err := PeerIdentity(cs); err != nil {
		return Identity{}, err
	}
	return f.authorities.verify(cs.PeerCertificates[0], usage, time.Now())
}

func newWrongClusterError(presented, own Identity) error {
	return fmt.Errorf("the certificate belongs to region %q (cluster %q), but this node belongs to region %q (cluster %q)",
		presented.Region, presented.Cluster, own.Region, own.Cluster)
}
