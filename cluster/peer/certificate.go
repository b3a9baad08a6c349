package peer

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"domicile/internal/seal"
)

// certificateState tracks the certificate problems that a link has seen.
type certificateState struct {
	mu         sync.Mutex
	distrusted error       // set if this node's certificate cannot be verified with its own CA file; guarded by mu
	rejected   dialFailure // latest rejection of this node's certificate by a peer; guarded by mu
	untrusted  dialFailure // latest rejection of a peer's certificate by this node; guarded by mu
}

// dialFailure records an outgoing connection that failed because of a certificate. Incoming connections are not
// recorded, because anyone who can reach the port can make a handshake fail.
type dialFailure struct {
	err error
	at  time.Time
	own *x509.Certificate // this node's certificate at the time of the failure
}

// CertificateError returns an error if this node or a recently dialed peer has a certificate problem. The error
// explains how to fix the problem. Failed dials older than the given duration are ignored. CertificateError never
// blocks.
func (l *Link) CertificateError(within time.Duration) error {
	own := l.config.Credentials.Certificate()
	s := &l.certificates
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.distrusted != nil {
		return s.distrusted
	}
	for _, failure := range []dialFailure{s.rejected, s.untrusted} {
		if failure.own == own && time.Since(failure.at) < within {
			return failure.err
		}
	}
	return nil
}

// recordFailure records a failed outgoing connection if the failure was caused by a certificate.
func (l *Link) recordFailure(to Address, err error) {
	name := to.Host
	if to.ID != "" {
		name = NodeName(to.ID)
	}
	s := &l.certificates
	var latest *dialFailure
	switch {
	case isCertificateRejection(err):
		latest, err = &s.rejected, newRejectionError(name)
	case errors.Is(err, seal.ErrUnknownAuthority):
		latest, err = &s.untrusted, fmt.Errorf(
			"%w; install the current ca.pem on this node, or issue a new certificate for %s", err, name)
	case errors.Is(err, seal.ErrRevoked), errors.Is(err, seal.ErrExpired):
		latest, err = &s.untrusted, fmt.Errorf(
			"%w; issue a new certificate for %s, or remove that node from the region", err, name)
	default:
		return
	}
	failure := dialFailure{err: err, at: time.Now(), own: l.config.Credentials.Certificate()}
	s.mu.Lock()
	*latest = failure
	s.mu.Unlock()
	if l.warnings.allow(err.Error()) {
		l.config.Logger.Warn("cannot connect to a peer", "peer", name, "error", err)
	}
}

// isCertificateRejection reports whether the other end sent a TLS alert about this node's certificate. Package tls does
// not export the type of received alerts.
func isCertificateRejection(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate")
}

// newRejectionError returns an error that lists the possible reasons why a peer rejected this node's certificate. The
// TLS alert does not include the reason.
func newRejectionError(peer string) error {
	return fmt.Errorf("%s rejected this node's certificate as revoked, expired, or signed by an unknown CA. To fix this, %s", peer, seal.RenewAdvice)
}

// reloadCredentials reloads this node's certificate, key and CA files, and logs an error if they cannot be used.
func (l *Link) reloadCredentials() {
	credentials := l.config.Credentials
	err := credentials.Refresh()
	var distrusted error
	if err != nil || time.Now().After(credentials.NotAfter()) {
		if distrusted = credentials.CheckTrusted(); distrusted != nil {
			distrusted = fmt.Errorf("%w; %s", distrusted, seal.RenewAdvice)
		}
	}
	l.certificates.mu.Lock()
	l.certificates.distrusted = distrusted
	l.certificates.mu.Unlock()
	switch {
	case distrusted != nil:
		if l.warnings.allow(distrusted.Error()) {
			l.config.Logger.Error("this node's certificate is no longer trusted", "error", distrusted)
		}
	case err != nil && l.warnings.allow(err.Error()):
		l.config.Logger.Warn("cannot reload credentials; still using the previous certificate and CA file", "error", err)
	}
}

// FetchIssuer returns the ID of the CA that signed a node's current certificate. It opens a new connection, because an
// existing one may predate a certificate renewal. The peer may be running any release.
func (l *Link) FetchIssuer(ctx context.Context, node Address) (string, error) {
	credentials := l.config.Credentials
	if node.ID == l.config.Self.ID {
		return credentials.Authorities().IssuerID(credentials.Certificate()), nil
	}
	conn, err := l.Dial(ctx, ProtocolWatch, node)
	if err != nil {
		return "", err
	}
	defer conn.NetConn().Close()
	return credentials.Authorities().IssuerID(conn.ConnectionState().PeerCertificates[0]), nil
}
