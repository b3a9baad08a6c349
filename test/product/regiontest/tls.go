package regiontest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"sync"
	"time"
)

// serverCertificate returns the self-signed certificate of all test servers. It replaces the RSA certificate of httptest, whose
// signature takes most of the time of a handshake.
var serverCertificate = sync.OnceValues(func() (tls.Certificate, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return tls.Certificate{}, err
	}
	template := &x509.Certificate{
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0),
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback}, DNSNames: []string{"example.com", "*.example.com"},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, err
})

// startTLS starts the region's server with HTTPS, and sets e.TLS for the servers of identity providers.
func (e *Env) startTLS() {
	e.T.Helper()
	certificate, err := serverCertificate()
	if err != nil {
		e.T.Fatal(err)
	}
	// The default key exchange is post-quantum, and several times slower.
	e.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, CurvePreferences: []tls.CurveID{tls.X25519}}
	e.Server.TLS = e.TLS
	e.Server.StartTLS()
	e.Roots.AddCert(e.Server.Certificate())
}

// newTransport returns a transport that trusts the region and its identity providers.
func (e *Env) newTransport() *http.Transport {
	return &http.Transport{TLSClientConfig: &tls.Config{RootCAs: e.Roots, CurvePreferences: []tls.CurveID{tls.X25519}}}
}
