package egress

import (
	"context"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/internal/egress/egresstest"
)

// loopbackConfig returns a configuration that can reach httptest servers.
func loopbackConfig() Config { return Config{AllowLoopback: true, AllowHTTP: true} }

func startServer(t *testing.T, h http.HandlerFunc) string {
	t.Helper()
	s := httptest.NewServer(h)
	t.Cleanup(s.Close)
	return s.URL
}

func newTestClient(t *testing.T, cfg Config) *Client {
	t.Helper()
	cfg.BeforeConnect = egresstest.AllowLoopbackOnly(t)
	c := New(cfg)
	t.Cleanup(c.transport.CloseIdleConnections)
	return c
}

func TestGetJSON(t *testing.T) {
	url := startServer(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"accept":%q}`, r.Header.Get("Accept"))
	})
	var got struct{ Accept string }
	if err := newTestClient(t, loopbackConfig()).GetJSON(t.Context(), url, 0, &got); err != nil {
		t.Fatal(err)
	}
	if got.Accept != "application/json" {
		t.Errorf("accept = %q", got.Accept)
	}
}

func TestAttack38_rejectsUnsafeURLsAndResponses(t *testing.T) {
	baseURL := startServer(t, func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/page":
			io.WriteString(w, "<html>")
		case "/trailing":
			io.WriteString(w, `{} {}`)
		case "/chunked":
			for range 64 {
				io.WriteString(w, strings.Repeat(" ", 1<<10))
				w.(http.Flusher).Flush()
			}
		case "/announced":
			w.Header().Set("Content-Length", "1000000")
			io.WriteString(w, "{")
		case "/headers":
			w.Header().Set("X-Pad", strings.Repeat("x", 64<<10))
		}
	})
	port := baseURL[strings.LastIndexByte(baseURL, ':')+1:]
	tests := []struct {
		name string
		cfg  Config
		url  string
		want error
	}{
		{"http", Config{AllowLoopback: true}, baseURL, ErrRefusedURL},
		{"file", loopbackConfig(), "file:///etc/passwd", ErrRefusedURL},
		{"gopher", loopbackConfig(), "gopher://127.0.0.1/", ErrRefusedURL},
		{"credentials", loopbackConfig(), "http://user:secret@127.0.0.1/", ErrRefusedURL},
		{"malformed", loopbackConfig(), "http://[", ErrRefusedURL},
		{"loopback", Config{AllowHTTP: true}, baseURL, ErrRefusedAddress},
		{"localhost", Config{AllowHTTP: true}, "http://localhost:" + port, ErrRefusedAddress},
		{"hexadecimal is not a host", Config{AllowHTTP: true}, "http://0x7f000001:" + port, nil},
		{"unspecified", loopbackConfig(), "http://0.0.0.0:" + port, ErrRefusedAddress},
		{"mapped", Config{AllowHTTP: true}, "http://[::ffff:127.0.0.1]:" + port, ErrRefusedAddress},
		{"metadata", loopbackConfig(), "http://169.254.169.254/latest/meta-data", ErrRefusedAddress},
		{"private", Config{}, "https://10.0.0.1/", ErrRefusedAddress},
		{"nat64", Config{}, "https://[64:ff9b::7f00:1]/", ErrRefusedAddress},
		{"public port", Config{}, "https://8.8.8.8:6379/", ErrRefusedAddress},
		{"not json", loopbackConfig(), baseURL + "/page", ErrNotJSON},
		{"trailing data", loopbackConfig(), baseURL + "/trailing", ErrNotJSON},
		{"body in chunks", Config{AllowLoopback: true, AllowHTTP: true, MaxBody: 4 << 10}, baseURL + "/chunked", ErrTooLarge},
		{"body announced", loopbackConfig(), baseURL + "/announced", ErrTooLarge},
		{"headers", loopbackConfig(), baseURL + "/headers", ErrUnreachable},
	}
	resolver := newFakeResolver(t, func() net.IP { return net.IPv4(127, 0, 0, 1) })
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.cfg.Resolver = resolver
			c := newTestClient(t, tt.cfg)
			var v any
			// Validate every URL, but send requests only to the server that this test started.
			err := c.ValidateURL(t.Context(), tt.url)
			if strings.Contains(tt.url, port) || err == nil {
				err = c.GetJSON(t.Context(), tt.url, 0, &v)
			}
			if err == nil {
				t.Fatal("no error")
			}
			if tt.want != nil && !errors.Is(err, tt.want) {
				t.Fatalf("error = %v (%#v), want %v", err, err, tt.want)
			}
			refused := tt.want == ErrRefusedURL || tt.want == ErrRefusedAddress
			if validateErr := c.ValidateURL(t.Context(), tt.url); tt.want != nil &&
				(refused && !errors.Is(validateErr, tt.want) || !refused && validateErr != nil) {
				t.Errorf("ValidateURL = %v, want %v", validateErr, tt.want)
			}
			for _, leak := range []string{"127.0.0", "169.254", "10.0.0.1", "secret", "dial", "lookup"} {
				if strings.Contains(err.Error(), leak) {
					t.Errorf("error message %q leaks %q", err, leak)
				}
			}
		})
	}
}

func TestAttack41_enforcesPerRequestSizeLimit(t *testing.T) {
	url := startServer(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `"0123456789"`) })
	c := newTestClient(t, loopbackConfig())
	var s string
	if err := c.GetJSON(t.Context(), url, 12, &s); err != nil || s != "0123456789" {
		t.Errorf("at the limit: %q, %v", s, err)
	}
	if err := c.GetJSON(t.Context(), url, 11, &s); !errors.Is(err, ErrTooLarge) {
		t.Errorf("above the limit: %v", err)
	}
}

func TestAttack39_redirectIsNotFollowed(t *testing.T) {
	var reached atomic.Int32
	target := startServer(t, func(http.ResponseWriter, *http.Request) { reached.Add(1) })
	url := startServer(t, func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, target, http.StatusTemporaryRedirect)
	})
	c := newTestClient(t, loopbackConfig())
	var v any
	var status *StatusError
	if err := c.GetJSON(t.Context(), url, 0, &v); !errors.As(err, &status) || status.Code != 307 {
		t.Errorf("error = %v", err)
	}
	resp, err := c.HTTPClient().Post(url, "text/plain", strings.NewReader("code and secret"))
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != 307 || reached.Load() != 0 {
		t.Errorf("status %d, target reached %d times", resp.StatusCode, reached.Load())
	}
}

func TestAttack41_slowResponsesTimeOut(t *testing.T) {
	release := make(chan struct{})
	silent := startServer(t, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case <-release:
		}
	})
	drip := startServer(t, func(w http.ResponseWriter, r *http.Request) {
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-r.Context().Done():
				return
			case <-tick.C:
				io.WriteString(w, " ")
				w.(http.Flusher).Flush()
			}
		}
	})
	t.Cleanup(func() { close(release) })
	tests := []struct {
		name string
		url  string
		cfg  Config
	}{
		{"no headers", silent, Config{HeaderTimeout: 50 * time.Millisecond}},
		{"total", silent, Config{TotalTimeout: 50 * time.Millisecond}},
		{"slow drip", drip, Config{TotalTimeout: 100 * time.Millisecond}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			tt.cfg.AllowLoopback, tt.cfg.AllowHTTP = true, true
			c := newTestClient(t, tt.cfg)
			var v any
			if err := c.GetJSON(t.Context(), tt.url, 0, &v); !errors.Is(err, ErrTimeout) {
				t.Fatalf("GetJSON = %v, want timeout", err)
			}
			resp, err := c.HTTPClient().Get(tt.url)
			if err == nil {
				_, err = io.ReadAll(resp.Body)
				resp.Body.Close()
			}
			if !errors.Is(err, ErrTimeout) {
				t.Fatalf("HTTP = %v, want timeout", err)
			}
		})
	}
}

func TestGetJSON_returnsContextCanceled(t *testing.T) {
	url := startServer(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(20*time.Millisecond, cancel)
	var v any
	if err := newTestClient(t, loopbackConfig()).GetJSON(ctx, url, 0, &v); !errors.Is(err, context.Canceled) {
		t.Errorf("error = %v, want canceled", err)
	}
}

func TestAttack58_rejectsUntrustedCertificates(t *testing.T) {
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{}`) }))
	s.Config.ErrorLog = nil
	t.Cleanup(s.Close)
	pool := x509.NewCertPool()
	pool.AddCert(s.Certificate())
	port := s.URL[strings.LastIndexByte(s.URL, ':'):]
	plain := strings.TrimPrefix(startServer(t, func(http.ResponseWriter, *http.Request) {}), "http://")
	tests := []struct {
		name string
		url  string
		pool *x509.CertPool
		want error
	}{
		{"trusted", s.URL, pool, nil},
		{"self-signed", s.URL, nil, ErrCertificate},
		{"wrong host", "https://localhost" + port, pool, ErrCertificate},
		{"no tls", "https://" + plain, pool, ErrCertificate},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var v any
			err := newTestClient(t, Config{AllowLoopback: true, RootCAs: tt.pool}).GetJSON(t.Context(), tt.url, 0, &v)
			if !errors.Is(err, tt.want) {
				t.Errorf("error = %v, want %v", err, tt.want)
			}
		})
	}
}

func TestClient_ignoresProxyEnvironmentVariables(t *testing.T) {
	t.Setenv("HTTP_PROXY", "http://127.0.0.1:1")
	t.Setenv("HTTPS_PROXY", "http://127.0.0.1:1")
	url := startServer(t, func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{}`) })
	var v any
	if err := newTestClient(t, loopbackConfig()).GetJSON(t.Context(), url, 0, &v); err != nil {
		t.Error(err)
	}
}

// Many organizations can use the same host, so the client must be able to send sixty concurrent requests to one host.
// With HTTP/2, the requests share one connection.
func TestClient_allowsManyConcurrentRequestsPerHost(t *testing.T) {
	const numRequests = 60
	for name, http2 := range map[string]bool{"HTTP/1.1": false, "HTTP/2.0": true} {
		t.Run(name, func(t *testing.T) {
			var arrived, conns atomic.Int32
			allArrived := make(chan struct{})
			s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/first" {
					fmt.Fprint(w, "{}")
					return
				}
				if arrived.Add(1) == numRequests {
					close(allArrived)
				}
				select {
				case <-allArrived:
				case <-r.Context().Done():
				}
				fmt.Fprintf(w, "%q", r.Proto)
			}))
			s.EnableHTTP2 = http2
			s.Config.ConnState = func(_ net.Conn, state http.ConnState) {
				if state == http.StateNew {
					conns.Add(1)
				}
			}
			s.StartTLS()
			t.Cleanup(s.Close)
			roots := x509.NewCertPool()
			roots.AddCert(s.Certificate())
			c := newTestClient(t, Config{AllowLoopback: true, RootCAs: roots})
			var first any
			if err := c.GetJSON(t.Context(), s.URL+"/first", 0, &first); err != nil {
				t.Fatal(err)
			}
			var wg sync.WaitGroup
			for range numRequests {
				wg.Go(func() {
					var proto string
					if err := c.GetJSON(t.Context(), s.URL, 0, &proto); err != nil || proto != name {
						t.Errorf("%q, %v", proto, err)
					}
				})
			}
			wg.Wait()
			if http2 && conns.Load() > 1 {
				t.Errorf("%d connections", conns.Load())
			}
		})
	}
}

func TestClient_setsUserAgent(t *testing.T) {
	url := startServer(t, func(w http.ResponseWriter, r *http.Request) { fmt.Fprintf(w, "%q", r.UserAgent()) })
	const customAgent = "Domicile (+https://eu.example.com)"
	for _, test := range []struct{ configured, own, want string }{
		{"", "", "Domicile"}, {customAgent, "", customAgent}, {customAgent, "curl", "curl"},
	} {
		cfg := loopbackConfig()
		cfg.UserAgent = test.configured
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		if test.own != "" {
			req.Header.Set("User-Agent", test.own)
		}
		resp, err := newTestClient(t, cfg).HTTPClient().Do(req)
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(resp.Body)
		resp.Body.Close()
		if string(body) != fmt.Sprintf("%q", test.want) {
			t.Errorf("%+v: %s", test, body)
		}
	}
}

// The default timeouts are long enough for DNS and TCP to retry lost packets, and for a server that is slow to respond
// after being idle.
func TestNew_defaultTimeoutsAllowForRetries(t *testing.T) {
	cfg := New(Config{}).cfg
	if cfg.ConnectTimeout < 2*nextServerDelay+3*time.Second || cfg.HeaderTimeout < 10*time.Second ||
		cfg.TotalTimeout < cfg.HeaderTimeout+cfg.ConnectTimeout {
		t.Errorf("%+v", cfg)
	}
}

// In this DNS rebinding attack, the first lookup returns a public IP address, which would pass any check made before
// dialing. The second lookup returns a loopback address, which the client then tries to dial.
func TestAttack40_blocksDNSRebinding(t *testing.T) {
	var lookups atomic.Int32
	resolver := newFakeResolver(t, func() net.IP {
		if lookups.Add(1) == 1 {
			return net.IPv4(93, 184, 216, 34)
		}
		return net.IPv4(127, 0, 0, 1)
	})
	var reached atomic.Int32
	url := startServer(t, func(http.ResponseWriter, *http.Request) { reached.Add(1) })
	port := url[strings.LastIndexByte(url, ':'):]

	c := newTestClient(t, Config{AllowHTTP: true, Resolver: resolver})
	first, err := resolver.LookupIP(t.Context(), "ip4", "idp.example.")
	if err != nil || first[0].IsLoopback() {
		t.Fatalf("first lookup = %v, %v", first, err)
	}
	var v any
	if err := c.GetJSON(t.Context(), "http://idp.example."+port, 0, &v); !errors.Is(err, ErrRefusedAddress) {
		t.Errorf("error = %v, want refused", err)
	}
	if reached.Load() != 0 || lookups.Load() < 2 {
		t.Errorf("reached %d, lookups %d", reached.Load(), lookups.Load())
	}
}

// newFakeResolver returns a resolver that answers each A query by calling the given function. All other queries return
// no records.
func newFakeResolver(t *testing.T, next func() net.IP) *net.Resolver {
	t.Helper()
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	go func() {
		buf := make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(buf)
			if err != nil {
				return
			}
			conn.WriteTo(buildDNSResponse(buf[:n], next), from)
		}
	}()
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp4", conn.LocalAddr().String())
	}}
}

func buildDNSResponse(query []byte, next func() net.IP) []byte {
	end := 12
	for query[end] != 0 {
		end += int(query[end]) + 1
	}
	end += 5 // root label, type, class
	resp := append([]byte{}, query[:end]...)
	binary.BigEndian.PutUint16(resp[2:], 0x8180) // flags: response, recursion desired, recursion available
	binary.BigEndian.PutUint16(resp[6:], 0)
	binary.BigEndian.PutUint32(resp[8:], 0)
	if binary.BigEndian.Uint16(query[end-4:]) == 1 {
		binary.BigEndian.PutUint16(resp[6:], 1)
		resp = append(resp, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4)
		resp = append(resp, next().To4()...)
	}
	return resp
}

func TestAttack38_dialRejectsDisallowedAddresses(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	if _, err := newTestClient(t, Config{}).Dial(t.Context(), "tcp", l.Addr().String()); !errors.Is(err, ErrRefusedAddress) {
		t.Errorf("strict dial = %v", err)
	}
	conn, err := newTestClient(t, loopbackConfig()).Dial(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
	if _, err := newTestClient(t, loopbackConfig()).Dial(t.Context(), "udp", l.Addr().String()); !errors.Is(err,
		ErrRefusedAddress) {
		t.Errorf("udp dial = %v", err)
	}
}
