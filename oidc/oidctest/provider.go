package oidctest

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"errors"
	"fmt"
	"html/template"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// ErrNotLoopback is returned by New if the listen address is not a loopback address.
var ErrNotLoopback = errors.New("test provider can listen only on a loopback IP address")

// User is an account that can sign in to the provider.
type User struct {
	Subject       string // sub claim; required
	Email         string // also the login name
	EmailVerified bool
	Name          string
	Password      string         // if empty, the user can sign in only with a demo button
	Claims        map[string]any // additional claims for the ID token and UserInfo
}

// Client is a relying party.
type Client struct {
	ID     string // required
	Secret string // if empty, the client uses private_key_jwt; a client with no secret and no keys is public

	Keys    *jose.JSONWebKeySet // public keys for private_key_jwt
	KeysURL string              // alternative to Keys; fetched on every use

	RedirectURIs           []string // matched exactly; if empty, any loopback URI is allowed
	PostLogoutRedirectURIs []string // matched exactly; if empty, any loopback URI is allowed
	BackchannelLogoutURI   string   // optional
}

// Config configures a Provider. The zero value is valid and has no users or clients.
type Config struct {
	Addr       string                  // loopback address to listen on; defaults to 127.0.0.1:0
	TLS        *tls.Config             // if nil, the provider serves plain HTTP
	Issuer     string                  // defaults to the scheme and listen address, followed by IssuerPath
	IssuerPath string                  // for example "", "/tenant", or "/" for an issuer with a trailing slash
	Algorithm  jose.SignatureAlgorithm // any RS, PS or ES algorithm, or EdDSA; defaults to ES256
	Users      []User
	Clients    []Client
	Demo       bool             // show a one-click sign-in button for each user
	Now        func() time.Time // defaults to time.Now
	Outbound   *http.Client     // sends requests to relying parties; the default client trusts the system's root CAs

	// LocalEndpoints puts the endpoints at the listen address, even if Issuer names another host.
	LocalEndpoints bool
	// Wrap returns the server's handler, given the provider's. It may be nil.
	Wrap func(http.Handler) http.Handler
	// IssueRefreshToken is called for a request with access_type=offline and prompt=consent. It may be nil. A lifetime of 0 is unlimited.
	IssueRefreshToken func(client, subject string, scopes []string) (token string, lifetime time.Duration)
}

// Request describes a request that the provider received. It does not include the query.
type Request struct {
	Endpoint Endpoint
	Method   string
	Path     string
}

// Endpoint identifies one of the provider's endpoints.
type Endpoint string

// Endpoints of the provider.
const (
	EndpointDiscovery  Endpoint = "discovery"
	EndpointKeys       Endpoint = "keys"
	EndpointAuthorize  Endpoint = "authorize"
	EndpointLogin      Endpoint = "login"
	EndpointToken      Endpoint = "token"
	EndpointUserinfo   Endpoint = "userinfo"
	EndpointEndSession Endpoint = "end_session"
)

// maxRequests is the maximum number of entries in the request log.
const maxRequests = 10_000

// Provider is a running OpenID provider. It is safe for concurrent use.
type Provider struct {
	issuer   string
	base     string // issuer without a trailing slash, used as the prefix of endpoint URLs
	demo     bool
	now      func() time.Time
	cookie   string
	listener net.Listener
	server   *http.Server
	outbound *http.Client
	pages    *template.Template
	closing  chan struct{} // closed by Close to unblock hanging handlers
	served   chan struct{}

	issueRefreshToken func(client, subject string, scopes []string) (token string, lifetime time.Duration)

	mu             sync.Mutex
	algorithm      jose.SignatureAlgorithm // this and all following fields are guarded by mu
	advertised     []jose.SignatureAlgorithm
	caching        map[Endpoint]string // Cache-Control values that override no-store
	keys           map[keyName]*signingKey
	rsaKeys        []*rsa.PrivateKey // all that it has taken, including those that are not published
	users          []User
	clients        map[string]Client
	codes          map[string]grant
	access         map[string]grant
	sessions       map[string]*session
	usedAssertions map[string]bool // jti values of client assertions that have been used
	script         Faults
	requests       []Request
}

// session is a browser's session at the provider.
type session struct {
	sid      string
	subject  string
	authTime time.Time
	clients  []string
}

// New starts a provider.
func New(cfg Config) (*Provider, error) {
	if cfg.Addr == "" {
		cfg.Addr = "127.0.0.1:0"
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Algorithm == "" {
		cfg.Algorithm = jose.ES256
	}
	if !isLoopbackAddress(cfg.Addr) {
		return nil, fmt.Errorf("%w: %q", ErrNotLoopback, cfg.Addr)
	}
	if cfg.Outbound == nil {
		cfg.Outbound = &http.Client{Timeout: 5 * time.Second}
	}
	parsed, err := template.New("pages").Parse(pages)
	if err != nil {
		return nil, fmt.Errorf("cannot start test provider: %w", err)
	}
	listener, err := net.Listen("tcp", cfg.Addr)
	if err != nil {
		return nil, fmt.Errorf("cannot start test provider: %w", err)
	}
	p := &Provider{
		demo:           cfg.Demo,
		now:            cfg.Now,
		listener:       listener,
		outbound:       cfg.Outbound,
		pages:          parsed,
		closing:        make(chan struct{}),
		served:         make(chan struct{}),
		algorithm:      cfg.Algorithm,
		caching:        map[Endpoint]string{},
		keys:           map[keyName]*signingKey{},
		users:          slices.Clone(cfg.Users),
		clients:        map[string]Client{},
		codes:          map[string]grant{},
		access:         map[string]grant{},
		sessions:       map[string]*session{},
		usedAssertions: map[string]bool{},

		issueRefreshToken: cfg.IssueRefreshToken,
	}
	for _, c := range cfg.Clients {
		p.clients[c.ID] = c
	}
	if err := p.initIssuer(cfg); err != nil {
		_ = listener.Close()
		return nil, err
	}
	if _, err := p.findOrCreateKey(keyName(cfg.Algorithm)); err != nil {
		_ = listener.Close()
		return nil, err
	}
	p.startServer(cfg)
	return p, nil
}

// initIssuer sets the issuer, the base URL and the cookie name.
func (p *Provider) initIssuer(cfg Config) error {
	scheme := "http"
	if cfg.TLS != nil {
		scheme = "https"
	}
	p.issuer = cfg.Issuer
	if p.issuer == "" {
		p.issuer = scheme + "://" + p.listener.Addr().String() + cfg.IssuerPath
	}
	u, err := url.Parse(p.issuer)
	if err != nil || u.Host == "" {
		return fmt.Errorf("cannot start test provider: issuer %q is not a URL", p.issuer)
	}
	if p.base = strings.TrimSuffix(p.issuer, "/"); cfg.LocalEndpoints {
		p.base = scheme + "://" + p.listener.Addr().String()
	}
	// Include the port in the cookie name, because browsers ignore ports for cookies and several providers may share
	// 127.0.0.1.
	p.cookie = "oidctest_" + portOf(p.listener.Addr())
	return nil
}

func (p *Provider) startServer(cfg Config) {
	listener, handler := p.listener, p.newRouter()
	if cfg.TLS != nil {
		listener = tls.NewListener(listener, cfg.TLS)
	}
	if cfg.Wrap != nil {
		handler = cfg.Wrap(handler)
	}
	p.server = &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	go func() {
		defer close(p.served)
		_ = p.server.Serve(listener) // returns ErrServerClosed after Close
	}()
}

func (p *Provider) newRouter() http.Handler {
	prefix := ""
	if u, err := url.Parse(p.base); err == nil {
		prefix = u.Path
	}
	mux := http.NewServeMux()
	handle := func(method, path string, endpoint Endpoint, h http.HandlerFunc) {
		mux.HandleFunc(method+" "+prefix+path, func(w http.ResponseWriter, r *http.Request) {
			p.recordRequest(endpoint, r)
			w.Header().Set("Cache-Control", p.cacheControl(endpoint))
			w.Header().Set("Date", p.now().UTC().Format(http.TimeFormat))
			h(w, r)
		})
	}
	handle("GET", "/.well-known/openid-configuration", EndpointDiscovery, p.handleDiscovery)
	handle("GET", "/keys", EndpointKeys, p.handleJWKS)
	handle("GET", "/authorize", EndpointAuthorize, p.handleAuthorize)
	handle("POST", "/authorize", EndpointAuthorize, p.handleAuthorize)
	handle("POST", "/login", EndpointLogin, p.handleLogin)
	handle("POST", "/token", EndpointToken, p.handleToken)
	handle("GET", "/userinfo", EndpointUserinfo, p.handleUserInfo)
	handle("POST", "/userinfo", EndpointUserinfo, p.handleUserInfo)
	handle("GET", "/logout", EndpointEndSession, p.handleEndSession)
	handle("POST", "/logout", EndpointEndSession, p.handleEndSession)
	return mux
}

// Issuer returns the iss claim of the provider's tokens.
func (p *Provider) Issuer() string { return p.issuer }

// URL returns the prefix of the provider's endpoints.
func (p *Provider) URL() string { return p.base }

// Close stops the provider and closes all connections, including those with hanging requests.
func (p *Provider) Close() {
	p.mu.Lock()
	select {
	case <-p.closing:
	default:
		close(p.closing)
	}
	p.mu.Unlock()
	_ = p.server.Close()
	<-p.served
	p.outbound.CloseIdleConnections()
	p.releaseRSAKeys()
}

// AddUser adds a user, replacing any existing user with the same subject.
func (p *Provider) AddUser(u User) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.users {
		if p.users[i].Subject == u.Subject {
			p.users[i] = u
			return
		}
	}
	p.users = append(p.users, u)
}

// RemoveUser deletes the user and ends their sessions at the provider.
func (p *Provider) RemoveUser(subject string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.users = slices.DeleteFunc(p.users, func(u User) bool { return u.Subject == subject })
	for id, s := range p.sessions {
		if s.subject == subject {
			delete(p.sessions, id)
		}
	}
}

// SetClient adds a client, replacing any existing client with the same ID.
func (p *Provider) SetClient(c Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clients[c.ID] = c
}

// Requests returns the requests that the provider has received, oldest first. ResetRequests clears the list. At most
// 10,000 requests are recorded.
func (p *Provider) Requests() []Request {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.requests)
}

// CountRequests returns the number of recorded requests to an endpoint.
func (p *Provider) CountRequests(endpoint Endpoint) int {
	n := 0
	for _, r := range p.Requests() {
		if r.Endpoint == endpoint {
			n++
		}
	}
	return n
}

// ResetRequests clears the request log.
func (p *Provider) ResetRequests() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.requests = nil
}

func (p *Provider) recordRequest(endpoint Endpoint, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.requests) < maxRequests {
		p.requests = append(p.requests, Request{Endpoint: endpoint, Method: r.Method, Path: r.URL.Path})
	}
}

func (p *Provider) lookupClient(id string) (Client, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c, ok := p.clients[id]
	return c, ok
}

func (p *Provider) findUser(match func(User) bool) (User, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, u := range p.users {
		if match(u) {
			return u, true
		}
	}
	return User{}, false
}

func bySubject(subject string) func(User) bool {
	return func(u User) bool { return u.Subject == subject }
}

func byEmail(email string) func(User) bool {
	return func(u User) bool { return u.Email != "" && strings.EqualFold(u.Email, email) }
}

// blockUntilCanceled blocks until the request is canceled or the provider is closed.
func (p *Provider) blockUntilCanceled(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-p.closing:
	}
}

// newSecret returns an unguessable string for use as a code, token or session ID.
func newSecret() string { return rand.Text() }

func portOf(addr net.Addr) string {
	_, port, err := net.SplitHostPort(addr.String())
	if err != nil {
		return "0"
	}
	return port
}

func isLoopbackAddress(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && isLoopbackHost(host)
}

func isLoopbackHost(host string) bool {
	if host == "localhost" || strings.HasSuffix(host, ".localhost") {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// isAllowedURI reports whether the list contains the given URI. An empty list allows any HTTP or HTTPS loopback URI
// without a fragment.
func isAllowedURI(list []string, uri string) bool {
	if len(list) > 0 {
		return slices.Contains(list, uri)
	}
	u, err := url.Parse(uri)
	if err != nil || u.Fragment != "" || (u.Scheme != "http" && u.Scheme != "https") {
		return false
	}
	return isLoopbackHost(u.Hostname())
}
