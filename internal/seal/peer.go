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

// RenewAdvice is the next step for a node whose certificate is not trusted.
const RenewAdvice = "give the node a new certificate (domicile pki node --replace) and the current ca.pem"

// PeerCredentials are a node's certificate, key and authorities, with which it meets the other nodes of its region. It
// reads the three files again at every handshake, so replacing them needs no restart. Safe for concurrent use.
type PeerCredentials struct {
	certFile, keyFile, caFile string

	mu      sync.Mutex
	current *peerFiles // guarded by mu, immutable itself
}

// peerFiles is what one reading of the files gave.
type peerFiles struct {
	digest      [sha256.Size]byte
	identity    Identity
	pair        tls.Certificate
	authorities *Authorities
}

// PeerTLS reads a node's certificate, its private key (which other users must not be able to read) and the file of its
// authorities: one, or two while they are being rotated. It refuses authorities of another region or cluster than the
// certificate's, and a certificate that they did not sign or that is not valid now.
func PeerTLS(certFile, keyFile, caFile string) (*PeerCredentials, error) {
	p := &PeerCredentials{certFile: certFile, keyFile: keyFile, caFile: caFile}
	if err := p.Refresh(); err != nil {
		return nil, err
	}
	return p, nil
}

// Refresh reloads the files if they changed. If it fails, for example because they belong to another node, the credentials stay as they
// were. Handshakes call it and ignore the error; a health check calls it to tell the operator.
func (p *PeerCredentials) Refresh() error {
	_, err := p.refresh()
	return err
}

// Identity says who this node is. It never changes.
func (p *PeerCredentials) Identity() Identity { return p.cachedFiles().identity }

// NotAfter returns the time when the node's certificate expires.
func (p *PeerCredentials) NotAfter() time.Time { return p.cachedFiles().pair.Leaf.NotAfter }

// Certificate returns the certificate that the node presents: the same value for as long as no file changes. It reads no file.
func (p *PeerCredentials) Certificate() *x509.Certificate { return p.cachedFiles().pair.Leaf }

// CheckTrusted returns why the CA file on disk does not trust the certificate that the node presents, or nil. Refresh refuses such a
// file, so this is how a node learns that it was revoked. A CA file that cannot be read proves nothing.
func (p *PeerCredentials) CheckTrusted() error {
	files := p.latestFiles()
	authorities, err := LoadAuthorities(p.caFile)
	if err != nil || !authorities.Identity.SameCluster(files.identity) {
		authorities = files.authorities
	}
	return authorities.CheckTrusted(files.pair.Leaf)
}

// Authorities returns what the CA file says now: the same value for as long as no file changes. It must not be changed.
func (p *PeerCredentials) Authorities() *Authorities { return p.latestFiles().authorities }

// ServerConfig returns a new configuration for accepting peers: TLS 1.3, both sides with certificates of this region and
// cluster. The caller may set NextProtos.
func (p *PeerCredentials) ServerConfig() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return &p.latestFiles().pair, nil
		},
		ClientAuth: tls.RequireAnyClientCert, // VerifyConnection does the checking, with better error messages
		VerifyConnection: func(cs tls.ConnectionState) error {
			_, err := p.latestFiles().verify(cs, x509.ExtKeyUsageClientAuth)
			return err
		},
		SessionTicketsDisabled: true, // every connection is checked against the current files
	}
}

// ClientConfig returns a new configuration for calling peers, the counterpart of ServerConfig. If node is not "", the
// other side must be that node. Host names are not compared: the identity in the certificate is what counts, and nodes
// move between addresses. The caller may set NextProtos.
func (p *PeerCredentials) ClientConfig(node string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return &p.latestFiles().pair, nil
		},
		// This turns off only the standard check, which knows host names but no regions. VerifyConnection replaces it.
		InsecureSkipVerify: true, //nolint:gosec // see VerifyConnection
		VerifyConnection: func(cs tls.ConnectionState) error {
			peer, err := p.latestFiles().verify(cs, x509.ExtKeyUsageServerAuth)
			if err != nil {
				return err
			}
			if node != "" && peer.Node != node {
				return fmt.Errorf("called node %q, but node %q answered", node, peer.Node)
			}
			return nil
		},
	}
}

// PeerIdentity says who is at the other end of a connection that was made with ServerConfig or ClientConfig.
func PeerIdentity(cs tls.ConnectionState) (Identity, error) {
	if len(cs.PeerCertificates) == 0 {
		return Identity{}, errors.New("the peer presented no certificate")
	}
	return CertificateIdentity(cs.PeerCertificates[0])
}

// Format hides the private key, for every verb.
func (p *PeerCredentials) Format(f fmt.State, _ rune) {
	_, _ = io.WriteString(f, "[peer credentials]")
}

// LogValue hides the private key.
func (p *PeerCredentials) LogValue() slog.Value { return slog.StringValue("[peer credentials]") }

func (p *PeerCredentials) cachedFiles() *peerFiles {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.current
}

// latestFiles reads the files again. A handshake costs far more than three small reads; comparing contents instead of times
// misses no change.
func (p *PeerCredentials) latestFiles() *peerFiles {
	files, _ := p.refresh() // on failure the old ones stay in use; Refresh reports it
	return files
}

func (p *PeerCredentials) refresh() (*peerFiles, error) {
	old := p.cachedFiles()
	fresh, err := p.readFiles(old)
	if err != nil {
		return old, fmt.Errorf("load peer credentials: %w", err)
	}
	if fresh == old {
		return old, nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.current = fresh
	return fresh, nil
}

// readFiles returns the files' present content, or old if that is still the same.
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
	digest := sha256.Sum256(joinParts(string(certPEM), string(keyPEM), string(caPEM)))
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
	if !authorities.Identity.SameCluster(identity) {
		return nil, fmt.Errorf("authorities: %w", newWrongClusterError(authorities.Identity, identity))
	}
	for _, usage := range []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth} {
		if _, err := authorities.verify(pair.Leaf, usage, time.Now()); err != nil {
			return nil, fmt.Errorf("%w; %s", err, RenewAdvice)
		}
	}
	return &peerFiles{identity: identity, pair: pair, authorities: authorities}, nil
}

// verify checks the other side.
func (f *peerFiles) verify(cs tls.ConnectionState, usage x509.ExtKeyUsage) (Identity, error) {
	if _, err := PeerIdentity(cs); err != nil {
		return Identity{}, err
	}
	return f.authorities.verify(cs.PeerCertificates[0], usage, time.Now())
}

func newWrongClusterError(presented, own Identity) error {
	return fmt.Errorf("the certificate presented is of region %q, cluster %q; this node belongs to region %q, cluster %q",
		presented.Region, presented.Cluster, own.Region, own.Cluster)
}
