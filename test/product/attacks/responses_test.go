package attacks_test

import (
	"compress/gzip"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
)

// abusiveResponse is an HTTP response that is endless, slow or expensive to parse.
type abusiveResponse struct {
	name    string
	slow    bool
	handler http.HandlerFunc
}

// writeRepeated writes text the given number of times. It stops at the first write error.
func writeRepeated(w io.Writer, text string, times int) {
	for range times {
		if _, err := io.WriteString(w, text); err != nil {
			return
		}
	}
}

// chunk is 64 KiB of padding. A thousand chunks are larger than any legitimate document.
var chunk = strings.Repeat("x", 64<<10)

func abusiveResponses() []abusiveResponse {
	return []abusiveResponse{
		{"endless", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			writeRepeated(w, `{"keys":[],"pad":"`, 1)
			writeRepeated(w, chunk, 1000)
		}},
		{"endless, with Content-Length", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "1099511627776")
			writeRepeated(w, chunk, 1000)
		}},
		{"endless headers", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Pad", strings.Repeat(chunk, 16))
			writeRepeated(w, "{}", 1)
		}},
		{"gzip bomb", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Encoding", "gzip")
			compressed := gzip.NewWriter(w)
			writeRepeated(compressed, chunk, 500)
			_ = compressed.Close()
		}},
		{"nested", false, func(w http.ResponseWriter, _ *http.Request) { writeRepeated(w, `{"keys":[`, 7000) }},
		{"nested and closed", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			writeRepeated(w, `{"keys":`+strings.Repeat("[", 30_000)+strings.Repeat("]", 30_000)+`}`, 1)
		}},
		{"no response", true, func(_ http.ResponseWriter, r *http.Request) { blockUntilDisconnect(r) }},
		{"stalls after the headers", true, func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			blockUntilDisconnect(r)
		}},
		{"one byte at a time", true, func(w http.ResponseWriter, r *http.Request) {
			writeRepeated(w, `{"pad":"`, 1)
			for r.Context().Err() == nil {
				writeRepeated(w, "x", 1)
				_ = http.NewResponseController(w).Flush()
				time.Sleep(10 * time.Millisecond) // respond slowly on purpose
			}
		}},
	}
}

// blockUntilDisconnect blocks until the client disconnects.
func blockUntilDisconnect(r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body) // the server detects a disconnect only after the body has been read
	<-r.Context().Done()
}

// meteredTransport is an outbound transport that counts the response bytes read from one URL path. Requests to that
// path use a separate transport, so that they can have shorter timeouts than in production.
type meteredTransport struct {
	normal, forPath http.RoundTripper

	path      atomic.Pointer[string]
	bytesRead atomic.Int64 // total for all responses from the metered path
}

func (m *meteredTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if path := m.path.Load(); path == nil || *path != r.URL.Path {
		return m.normal.RoundTrip(r)
	}
	resp, err := m.forPath.RoundTrip(r)
	if err == nil {
		resp.Body = &meteredBody{resp.Body, &m.bytesRead}
	}
	return resp, err
}

type meteredBody struct {
	io.ReadCloser
	bytesRead *atomic.Int64
}

func (m *meteredBody) Read(p []byte) (int, error) {
	n, err := m.ReadCloser.Read(p)
	m.bytesRead.Add(int64(n))
	return n, err
}

// If an identity provider's endpoint sends an endless or stalled response, the node must not read all of it or wait
// indefinitely. Sign-in must work again once the identity provider recovers. Each endpoint is tested.
func TestAttack41_endlessResponsesAreCutOff(t *testing.T) {
	t.Parallel()
	m := newMaliciousIdP(t)
	transport := &meteredTransport{normal: m.Parts.Providers.HTTPClient().Transport}
	m.Parts.SignIn = &http.Client{Transport: transport}
	shortTimeouts := egress.New(egress.Config{
		AllowLoopback: true, RootCAs: m.Roots, HeaderTimeout: 250 * time.Millisecond, TotalTimeout: 500 * time.Millisecond,
		Resolver: m.DNS.Resolver(), BeforeConnect: egresstest.AllowLoopbackOnly(t),
	})
	m.forEachProviderCall(t, func(t *testing.T, c idpCall) {
		for _, abusive := range abusiveResponses() {
			m.resetForNextSignIn()
			transport.forPath = transport.normal
			if abusive.slow {
				transport.forPath = shortTimeouts.HTTPClient().Transport
			}
			transport.bytesRead.Store(0)
			transport.path.Store(&c.path)
			m.withLock(func() { m.overrides = map[string]http.HandlerFunc{c.path: abusive.handler} })
			m.wantSignInFailure(c.reason)
			if read := transport.bytesRead.Load(); read > 1<<20 {
				t.Errorf("%s: %d bytes were read", abusive.name, read)
			}
			transport.path.Store(nil)
			if t.Failed() {
				t.Fatalf("failed with response: %s", abusive.name)
			}
		}
	})
}
