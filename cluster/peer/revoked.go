package peer

import (
	"crypto/tls"
	"maps"
	"net"
	"slices"
	"time"
)

// recheckEvery is how long a connection may outlast the trust in its certificate.
const recheckEvery = 2 * time.Second

// proved notes with which certificate the other end of a connection shook hands.
func proved(conn *tls.Conn) {
	conn.NetConn().(*trackedConn).certificate.Store(conn.ConnectionState().PeerCertificates[0])
}

// recheck closes connections whose certificate was revoked, or whose authority was dropped, until the fence.
func (l *Link) recheck() {
	ticker := time.NewTicker(recheckEvery)
	defer ticker.Stop()
	for {
		select {
		case <-l.stopped:
			return
		case <-ticker.C:
		}
		l.checkCredentials()
		authorities := l.config.Credentials.Authorities()
		for _, conn := range l.open() {
			tracked := conn.(*trackedConn)
			certificate := tracked.certificate.Load()
			if certificate == nil || tracked.checked == authorities {
				continue
			}
			tracked.checked = authorities
			if err := authorities.Trust(certificate); err != nil {
				l.config.Logger.Warn("closed a peer connection", "remote", conn.RemoteAddr().String(), "error", err)
				_ = conn.Close()
			}
		}
	}
}

func (l *Link) open() []net.Conn {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Collect(maps.Keys(l.conns))
}
