package egress

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"syscall"
	"time"
)

const (
	defaultConnectTimeout = 5 * time.Second // enough for two lost DNS queries, or two lost packets of a connection
	defaultHeaderTimeout  = 10 * time.Second
	defaultTotalTimeout   = 15 * time.Second
	defaultMaxBody        = 768 << 10
	defaultAgent          = "Domicile"
	maxHeaderBytes        = 32 << 10
	idleConnections       = 64
	idlePerHost           = 8
	pingAfter             = 5 * time.Second // of silence on a connection that many requests share
)

// Config says what is reachable and for how long; the zero value is the
// strictest: public addresses, https, port 443.
type Config struct {
	Kind Kind // under which its calls are counted

	AllowPrivate  []netip.Prefix  // private ranges the operator opens (RFC 1918, CGNAT, ULA); nothing else opens
	AllowLoopback bool            // development and tests: loopback, any port
	AllowHTTP     bool            // development and tests: http and port 80 as well
	AllowPorts    []uint16        // beside 443
	Ports         func() []uint16 // likewise, read at each call; nil = none
	RootCAs       *x509.CertPool  // nil = the system's

	ConnectTimeout time.Duration // resolve and connect, and again for TLS; 0 = 5 s
	HeaderTimeout  time.Duration // until the answer's headers; 0 = 10 s
	TotalTimeout   time.Duration // all of it, body included; 0 = 15 s
	MaxBody        int64         // bytes of an answer; 0 = 768 KiB

	UserAgent string // says who calls; empty = "Domicile"

	Resolver      *net.Resolver              // tests: finds the addresses of hosts; nil = the process's
	BeforeConnect func(netip.AddrPort) error // tests: called after the guard, before a connection is opened; may be nil
}

// Client is the guarded client for outgoing calls. Safe for concurrent use; create one and share it.
type Client struct {
	cfg       Config
	addresses addressClassifier
	dialer    *net.Dialer
	transport *http.Transport
	http      *http.Client
}

// New returns a client.
func New(cfg Config) *Client {
	cfg.ConnectTimeout = positiveOrDefault(cfg.ConnectTimeout, defaultConnectTimeout)
	cfg.HeaderTimeout = positiveOrDefault(cfg.HeaderTimeout, defaultHeaderTimeout)
	cfg.TotalTimeout = positiveOrDefault(cfg.TotalTimeout, defaultTotalTimeout)
	cfg.MaxBody = positiveOrDefault(cfg.MaxBody, defaultMaxBody)
	cfg.UserAgent = cmp.Or(cfg.UserAgent, defaultAgent)

	c := &Client{cfg: cfg, addresses: newAddressClassifier()}
	c.dialer = &net.Dialer{Timeout: cfg.ConnectTimeout, Control: c.control, Resolver: cfg.Resolver}
	c.transport = &http.Transport{
		Proxy:                  nil, // never from the environment
		DialContext:            c.dial,
		TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: cfg.RootCAs},
		TLSHandshakeTimeout:    cfg.ConnectTimeout,
		ResponseHeaderTimeout:  cfg.HeaderTimeout,
		MaxResponseHeaderBytes: maxHeaderBytes,
		ForceAttemptHTTP2:      true, // tenants share hosts, so there is no limit per host: callers limit per tenant
		HTTP2:                  &http.HTTP2Config{SendPingTimeout: pingAfter, PingTimeout: pingAfter},
		MaxIdleConns:           idleConnections,
		MaxIdleConnsPerHost:    idlePerHost,
		IdleConnTimeout:        30 * time.Second,
		DisableCompression:     true, // so that size limits apply to the real size
	}
	c.http = &http.Client{
		Transport:     guardedTransport{c},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c
}

// HTTP returns the guarded http.Client, for libraries that want one. Its errors
// are *url.Error around *Error; answers to redirects are returned as they are.
func (c *Client) HTTP() *http.Client { return c.http }

// Dial opens a guarded TCP connection.
func (c *Client) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.dial(ctx, network, address)
	if err != nil {
		return nil, wrapError(err)
	}
	return conn, nil
}

func (c *Client) dial(ctx context.Context, network, address string) (net.Conn, error) {
	return c.dialer.DialContext(WithCounting(ctx, c.cfg.Kind, address), network, address)
}

// ValidateURL checks whether a URL resolves to an allowed address, without calling it. The address is checked again at each call. Its
// errors are *Error: ErrRefusedURL, ErrRefusedAddress, or why its host has no address.
func (c *Client) ValidateURL(ctx context.Context, rawURL string) error {
	u, err := url.Parse(rawURL)
	if err != nil {
		return &Error{Reason: ErrRefusedURL, Cause: err}
	}
	if err := c.checkURL(u); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, c.cfg.ConnectTimeout)
	defer cancel()
	resolver := cmp.Or(c.dialer.Resolver, net.DefaultResolver)
	port, err := resolver.LookupPort(ctx, "tcp", cmp.Or(u.Port(), u.Scheme))
	if err != nil {
		return &Error{Reason: ErrRefusedURL, Cause: err}
	}
	addresses, err := resolver.LookupNetIP(ctx, "ip", u.Hostname())
	if err != nil {
		return wrapError(err)
	}
	for _, address := range addresses {
		if c.isAllowed(netip.AddrPortFrom(address, uint16(port))) {
			return nil
		}
	}
	return &Error{Reason: ErrRefusedAddress, Cause: fmt.Errorf("%s: %v", u.Host, addresses)}
}

// GetJSON fetches one JSON document of at most maxBytes (0 = the client's
// limit) into v. Its errors are *Error or *StatusError.
func (c *Client) GetJSON(ctx context.Context, rawURL string, maxBytes int64, v any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, rawURL, nil)
	if err != nil {
		return &Error{Reason: ErrRefusedURL, Cause: err}
	}
	req.Header.Set("Accept", "application/json")
	resp, err := c.http.Do(req)
	if err != nil {
		return unwrapURLError(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return &StatusError{Code: resp.StatusCode}
	}
	if maxBytes <= 0 || maxBytes > c.cfg.MaxBody {
		maxBytes = c.cfg.MaxBody
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxBytes+1))
	if err != nil {
		return wrapError(err)
	}
	if int64(len(body)) > maxBytes {
		return newTooLargeError()
	}
	err = json.Unmarshal(bytes.TrimPrefix(body, byteOrderMark), v)
	if typeErr, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && typeErr.Field != "" {
		return &Error{Reason: &FieldTypeError{typeErr.Field}, Cause: err}
	}
	if err != nil {
		return &Error{Reason: ErrNotJSON, Cause: err}
	}
	return nil
}

// byteOrderMark is what some programs put before UTF-8 text.
var byteOrderMark = []byte("\xef\xbb\xbf")

// unwrapURLError strips the method and URL that http.Client puts before an error.
func unwrapURLError(err error) error {
	var wrapped *url.Error
	if errors.As(err, &wrapped) {
		err = wrapped.Err
	}
	return wrapError(err)
}

// control sees every address that is about to be dialled, after DNS, and
// refuses before a packet leaves.
func (c *Client) control(network, address string, _ syscall.RawConn) error {
	if network != "tcp4" && network != "tcp6" {
		return fmt.Errorf("%w: network %s", ErrRefusedAddress, network)
	}
	target, err := netip.ParseAddrPort(address)
	if err != nil {
		return fmt.Errorf("%w: %s", ErrRefusedAddress, address)
	}
	if !c.isAllowed(target) {
		return fmt.Errorf("%w: %s", ErrRefusedAddress, target)
	}
	if c.cfg.BeforeConnect != nil {
		return c.cfg.BeforeConnect(target)
	}
	return nil
}

func (c *Client) isAllowed(target netip.AddrPort) bool {
	switch c.addresses.classify(target.Addr()) {
	case public:
		return c.isAllowedPort(target.Port())
	case private:
		return c.isAllowedPort(target.Port()) && containsAddr(c.cfg.AllowPrivate, target.Addr().Unmap().WithZone(""))
	case loopback:
		return c.cfg.AllowLoopback
	default:
		return false
	}
}

func (c *Client) isAllowedPort(port uint16) bool {
	return port == 443 || (port == 80 && c.cfg.AllowHTTP) || slices.Contains(c.cfg.AllowPorts, port) ||
		c.cfg.Ports != nil && slices.Contains(c.cfg.Ports(), port)
}

// guardedTransport is the transport: it checks the URL, limits time and size, and explains
// errors. The total time is limited here and not by http.Client.Timeout, which
// would replace typed errors with its own.
type guardedTransport struct{ c *Client }

func (g guardedTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := g.c.checkURL(req.URL); err != nil {
		if req.Body != nil {
			_ = req.Body.Close() // a RoundTripper closes the body, errors included
		}
		return nil, err
	}
	ctx, cancel := context.WithTimeout(req.Context(), g.c.cfg.TotalTimeout)
	req = req.WithContext(ctx)
	if _, ok := req.Header["User-Agent"]; !ok {
		req.Header = req.Header.Clone()
		req.Header.Set("User-Agent", g.c.cfg.UserAgent)
	}
	resp, err := g.c.transport.RoundTrip(req)
	if err != nil {
		cancel()
		return nil, wrapError(err)
	}
	body := &cappedBody{body: resp.Body, left: g.c.cfg.MaxBody, release: cancel}
	if resp.ContentLength > g.c.cfg.MaxBody {
		_ = body.Close()
		return nil, &Error{Reason: ErrTooLarge, Cause: fmt.Errorf("content length %d", resp.ContentLength)}
	}
	resp.Body = body
	return resp, nil
}

func (c *Client) checkURL(u *url.URL) error {
	if u.Scheme != "https" && (u.Scheme != "http" || !c.cfg.AllowHTTP) {
		return &Error{Reason: ErrRefusedURL, Cause: fmt.Errorf("scheme %q", u.Scheme)}
	}
	if u.User != nil {
		return &Error{Reason: ErrRefusedURL, Cause: errors.New("credentials in URL")}
	}
	return nil
}

// cappedBody fails with ErrTooLarge instead of reading past its limit.
type cappedBody struct {
	body    io.ReadCloser
	left    int64
	release context.CancelFunc
}

// Read returns at most what is left; one byte more is the error.
func (b *cappedBody) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	if int64(len(p)) > b.left+1 {
		p = p[:b.left+1]
	}
	n, err := b.body.Read(p)
	if int64(n) > b.left {
		n = int(b.left)
		b.left = 0
		return n, newTooLargeError()
	}
	b.left -= int64(n)
	if err != nil && err != io.EOF {
		err = wrapError(err)
	}
	return n, err
}

// Close ends the request's time limit with the body.
func (b *cappedBody) Close() error {
	err := b.body.Close()
	b.release()
	return err
}

func newTooLargeError() error {
	return &Error{Reason: ErrTooLarge, Cause: errors.New("body exceeds its limit")}
}

func positiveOrDefault[T int | int64 | time.Duration](value, fallback T) T {
	if value > 0 {
		return value
	}
	return fallback
}
