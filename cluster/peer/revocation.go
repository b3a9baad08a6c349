package peer

import (
	"crypto/tls"
	"maps"
	"net"
	"slices"
	"time"
)

// recheckInterval is how often the certificates of open connections are rechecked. It limits how long a connection
// stays open after its certificate is revoked.
const recheckInterval = 2 * time.Second

// recordPeerCertificate stores the certificate that the peer presented in the handshake.
func recordPeerCertificate(conn *tls.Conn) {
	conn.NetConn().(*trackedConn).certificate.Store(conn.ConnectionState().PeerCertificates[0])
}

// recheckCertificates periodically closes connections whose certificate has been revoked or whose CA is no longer
// trusted. It runs until Fence is called.
func (l *Link) recheckCertificates() {
	ticker := time.NewTicker(recheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-l.stopped:
			return
		case <-ticker.C:
		}
		l.reloadCredentials()
		authorities := l.config.Credentials.Authorities()
		for _, conn := range l.activeConns() {
			tracked := conn.(*trackedConn)
			certificate := tracked.certificate.Load()
			if certificate == nil || tracked.checked == authorities {
				continue
			}
			tracked.checked = authorities
			if err := authorities.CheckTrusted(certificate); err != nil {
				l.config.Logger.Warn("closed a peer connection", "remote", conn.RemoteAddr().String(), "error", err)
				_ = conn.Close()
			}
		}
	}
}

func (l *Link) activeConns() []net.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.conns))
}
