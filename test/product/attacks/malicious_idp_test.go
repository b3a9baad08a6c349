package attacks_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

func mustParseAddrs(texts ...string) []netip.Addr {
	list := make([]netip.Addr, len(texts))
	for i, text := range texts {
		list[i] = netip.MustParseAddr(text)
	}
	return list
}

// trapListener is a loopback listener that simulates a service on the internal network. It counts connections and
// closes them immediately.
type trapListener struct {
	port       string
	portNumber uint16
	hits       atomic.Int32
}

func newTrapListener(t *testing.T) *trapListener {
	t.Helper()
	listener, err := net.Listen("tcp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	tl := &trapListener{portNumber: listener.Addr().(*net.TCPAddr).AddrPort().Port()}
	tl.port = strconv.Itoa(int(tl.portNumber))
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			tl.hits.Add(1)
			_ = conn.Close()
		}
	}()
	t.Cleanup(func() {
		_ = listener.Close()
		<-done
	})
	conn, err := net.Dial("tcp4", "0.0.0.0:"+tl.port) // verify that dialing the unspecified address reaches this listener
	if err != nil {
		t.Fatal(err)
	}
	_, _ = io.Copy(io.Discard, conn)
	_ = conn.Close()
	if n := tl.hits.Swap(0); n != 1 {
		t.Fatalf("the listener accepted %d connections, want 1", n)
	}
	return tl
}

// checkNoConnections checks that the listener has accepted no connections since the last check.
func (tl *trapListener) checkNoConnections(t *testing.T) {
	t.Helper()
	if n := tl.hits.Swap(0); n != 0 {
		t.Errorf("%d connections reached the internal network", n)
	}
}

// internalHosts returns host:port pairs for internal hosts that no legitimate identity provider would use. Every pair
// uses the listener's port. A short run gets only the first three.
func (tl *trapListener) internalHosts() []string {
	var hosts []string
	for _, host := range []string{
		"0.0.0.0", "[::ffff:0.0.0.0]", "metadata.acme.example", "[::]", "[64:ff9b::7f00:1]", "169.254.169.254",
		"[fd00:ec2::254]", "[fe80::1]", "10.0.0.1", "192.168.0.1", "172.16.0.1", "100.64.0.1", "100.100.100.200", "0", "0x0.0x0",
	} {
		hosts = append(hosts, host+":"+tl.port)
	}
	return hosts
}

// maliciousIdP is an attacker-controlled identity provider that tries to reach our internal network. It closes the
// connection after each response, and always authenticates the user as Alice.
type maliciousIdP struct {
	*regiontest.Env
	*regiontest.Tenant
	port      string
	issuer    string
	key       *ecdsa.PrivateKey
	ca        *testCA
	validCert tls.Certificate // certificate for maliciousIdPHost

	conns atomic.Int32

	mu            sync.Mutex
	document      map[string]any              // this field and the following ones are guarded by mu
	redirects     map[string]string           // redirect targets by path
	after         map[string]func()           // hooks that run after a request, by path
	overrides     map[string]http.HandlerFunc // replacement handlers by path
	certs         map[string]tls.Certificate  // certificates by host name
	requestCounts map[string]int              // request counts by host name
	nonce         string
	omitProfile   bool // omit profile claims from the ID token, which forces a userinfo request
}

const maliciousIdPHost = "idp.acme.example"

func newMaliciousIdP(t *testing.T) *maliciousIdP {
	t.Helper()
	e := regiontest.NewEnv(t, false)
	m := &maliciousIdP{Env: e, Tenant: &regiontest.Tenant{Env: e, ID: "acme", Slug: "acme", Connection: "mole"}, ca: newTestCA(t)}
	m.key = newECDSAKey(t)
	m.DNS.SetAddresses(maliciousIdPHost, mustParseAddrs("127.0.0.1"))
	e.Roots.AddCert(m.ca.certificate)

	server := httptest.NewUnstartedServer(m)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // silence the expected TLS handshake errors
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			m.conns.Add(1)
		}
	}
	server.TLS = &tls.Config{GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
		m.mu.Lock()
		defer m.mu.Unlock()
		cert := m.certs[hello.ServerName]
		return &cert, nil
	}}
	server.StartTLS()
	t.Cleanup(server.Close)
	_, m.port, _ = net.SplitHostPort(server.Listener.Addr().String())
	m.issuer = "https://" + maliciousIdPHost + ":" + m.port
	m.validCert = m.ca.issueCertificate(t, maliciousIdPHost, time.Now())
	m.requestCounts = make(map[string]int)
	m.certs = map[string]tls.Certificate{maliciousIdPHost: m.validCert}

	secret, err := e.Parts.Keyring.Seal(oidc.ClientSecretScope(regiontest.Identity, m.ID, m.Connection), seal.NewSecret("hush"))
	if err != nil {
		t.Fatal(err)
	}
	m.CreateOrg("Acme", "acme.example")
	m.Propose(&command.PutConnection{
		ID: m.Connection, Issuer: m.issuer, ClientID: "client", ClientSecret: secret, Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	m.AddUser(directory.SourceSCIM, "alice@acme.example", "alice@acme.example")
	m.resetBehavior()
	return m
}

// resetBehavior restores the identity provider's normal behavior. It also replaces the node, to discard any cached data
// about the identity provider.
func (m *maliciousIdP) resetBehavior() {
	m.mu.Lock()
	m.document = map[string]any{
		"issuer": m.issuer, "authorization_endpoint": m.issuer + "/authorize", "token_endpoint": m.issuer + "/token",
		"jwks_uri":          m.issuer + "/keys",
		"userinfo_endpoint": m.issuer + "/userinfo", "id_token_signing_alg_values_supported": []string{"ES256"},
	}
	m.redirects, m.after, m.overrides, m.omitProfile = make(map[string]string), make(map[string]func()), nil, false
	m.mu.Unlock()
	m.DNS.SetAddresses(maliciousIdPHost, mustParseAddrs("127.0.0.1"))
	m.ReplaceNodes(1)
}

// withLock calls change while holding m.mu.
func (m *maliciousIdP) withLock(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

func (m *maliciousIdP) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	m.mu.Lock()
	override := m.overrides[r.URL.Path]
	m.mu.Unlock()
	if override != nil { // run without the lock, because the handler may block
		override(w, r)
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	host, _, _ := strings.Cut(r.Host, ":")
	m.requestCounts[host]++
	if hook := m.after[r.URL.Path]; hook != nil {
		defer hook()
	}
	w.Header().Set("Connection", "close")
	w.Header().Set("Content-Type", "application/json")
	if location, ok := m.redirects[r.URL.Path]; ok {
		http.Redirect(w, r, location, http.StatusTemporaryRedirect)
		return
	}
	var body any
	switch r.URL.Path {
	case "/.well-known/openid-configuration":
		body = m.document
	case "/token":
		body = map[string]any{"access_token": "access", "token_type": "Bearer", "id_token": m.newIDToken()}
	case "/keys":
		body = jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: m.key.Public(), KeyID: "k", Algorithm: "ES256", Use: "sig"}}}
	case "/userinfo":
		body = map[string]any{
			"sub": "sub-alice", "email": "alice@acme.example", "email_verified": true,
			"preferred_username": "alice@acme.example",
		}
	default:
		http.NotFound(w, r)
		return
	}
	_ = json.NewEncoder(w).Encode(body)
}

// newIDToken returns a valid ID token.
func (m *maliciousIdP) newIDToken() string {
	now := m.Ledger.Now().Unix()
	claims := map[string]any{
		"iss": m.issuer, "aud": "client", "sub": "sub-alice", "iat": now, "exp": now + 300, "nonce": m.nonce,
	}
	if !m.omitProfile {
		claims["email"], claims["email_verified"], claims["preferred_username"] = "alice@acme.example", true, "alice@acme.example"
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		panic(err) // cannot happen with these values
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: m.key, KeyID: "k"}}, nil)
	if err != nil {
		panic(err)
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		panic(err)
	}
	text, _ := signed.CompactSerialize()
	return text
}

// runSignIn runs a complete sign-in, skipping the identity provider's own page, and returns the last response.
func (m *maliciousIdP) runSignIn(b *oidctest.Browser) regiontest.Reply {
	idpURL, page := m.StartSignIn(b, url.Values{"organization": {m.Slug}})
	if idpURL == "" {
		return page
	}
	sent := parseURLOrEmpty(idpURL).Query()
	m.withLock(func() { m.nonce = sent.Get("nonce") })
	return m.Get(b,
		"/signin-oidc/"+string(m.Connection)+"?"+url.Values{"code": {"code"}, "state": {sent.Get("state")}}.Encode())
}

// testCA is a certificate authority for tests.
type testCA struct {
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

func newECDSAKey(t *testing.T) *ecdsa.PrivateKey {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func newTestCA(t *testing.T) *testCA {
	t.Helper()
	c := &testCA{key: newECDSAKey(t)}
	c.certificate = &x509.Certificate{
		SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
		IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign,
	}
	der, err := x509.CreateCertificate(rand.Reader, c.certificate, c.certificate, c.key.Public(), c.key)
	if err != nil {
		t.Fatal(err)
	}
	if c.certificate, err = x509.ParseCertificate(der); err != nil {
		t.Fatal(err)
	}
	return c
}

// issueCertificate returns a certificate for the host. The certificate is valid from 15 minutes before the given time until 15
// minutes after it.
func (c *testCA) issueCertificate(t *testing.T, host string, around time.Time) tls.Certificate {
	t.Helper()
	key := newECDSAKey(t)
	leaf := &x509.Certificate{
		SerialNumber: big.NewInt(2), DNSNames: []string{host}, NotBefore: around.Add(-15 * time.Minute),
		NotAfter:    around.Add(15 * time.Minute),
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, leaf, c.certificate, key.Public(), c.key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}
}
