package attacks_test

import (
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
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

const (
	// maxWaitingSignIns is the number of sign-ins that may wait for one identity provider on a node. The test exceeds
	// this limit by excessSignIns.
	maxWaitingSignIns, excessSignIns = 64, 8
	hangTimeout                      = 10 * time.Second
)

// If an identity provider's token or JWKS endpoint hangs, only a limited number of sign-ins wait for it. Users of other
// organizations are not affected.
func TestAttack41_isolatesSlowIdentityProvider(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]oidctest.Fault{"code": oidctest.TokenHang, "keys": oidctest.KeysHang} {
		t.Run(name, func(t *testing.T) {
			e := regiontest.NewEnv(t, false)
			e.Parts.Providers = egress.New(egress.Config{
				AllowLoopback: true, RootCAs: e.Roots, HeaderTimeout: hangTimeout, TotalTimeout: hangTimeout,
				BeforeConnect: egresstest.AllowLoopbackOnly(t),
			})
			e.UseHostRewriter(new(regiontest.HostRewriter))
			acme := e.AddTenant("acme", "acme.example")
			globex := e.AddTenant("globex", "globex.example")
			acme.AddProvisionedUser("sub-alice", "alice@acme.example")
			globex.AddProvisionedUser("sub-bob", "bob@globex.example")
			code := regiontest.MustParseURL(t, e.ObtainCallbackURL(e.NewBrowser(), "alice@acme.example", "/")).Query().Get("code")
			acme.ConfigureIdP("", fault, oidctest.CodeReusable, oidctest.PKCEIgnored) // lets all callbacks use the same code

			ctx, cancel := context.WithCancel(t.Context())
			finished := make(chan *httptest.ResponseRecorder, maxWaitingSignIns+excessSignIns)
			var wg sync.WaitGroup
			defer wg.Wait()
			defer cancel()
			for _, callback := range newCallbackRequests(acme, ctx, maxWaitingSignIns+excessSignIns, code) {
				wg.Go(func() {
					recorder := httptest.NewRecorder()
					e.Nodes[0].ServeHTTP(recorder, callback)
					finished <- recorder
				})
			}
			for range excessSignIns {
				if a := <-finished; a.Code != http.StatusServiceUnavailable || a.Header().Get("Retry-After") == "" {
					t.Errorf("sign-in above the limit: %d %s", a.Code, a.Body)
				}
			}
			if n := strings.Count(e.Logs.String(), `"reason":"`+string(oidc.ReasonProviderBusy)+`"`); n != excessSignIns {
				t.Errorf("%d sign-ins were refused because the identity provider was busy", n)
			}
			if done := e.SignIn(e.NewBrowser(), "bob@globex.example"); done.Status != http.StatusSeeOther {
				t.Errorf("sign-in to the other organization: %d %v", done.Status, e.Logs.LastEntry("sign-in refused"))
			}
			if len(finished) != 0 || acme.Provider.CountRequests(oidctest.EndpointToken) > maxWaitingSignIns {
				t.Errorf("%d more sign-ins finished; the identity provider received %v", len(finished),
					acme.Provider.Requests())
			}
			cancel()
			wg.Wait()
			acme.ConfigureIdP("")
			e.Ledger.Advance(5 * time.Second) // wait for the cached failure to expire
			if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
				t.Errorf("sign-in after the identity provider recovered: %d %v", done.Status,
					e.Logs.LastEntry("sign-in refused"))
			}
		})
	}
}

// newCallbackRequests starts n sign-ins and returns their callback requests, which all carry the given code.
func newCallbackRequests(tn *regiontest.Tenant, ctx context.Context, n int, code string) []*http.Request {
	callbacks := make([]*http.Request, n)
	form := url.Values{"organization": {tn.Slug}}.Encode()
	for i := range callbacks {
		started := tn.Env.ServeOnNode(0, http.MethodPost, "/login/start", form, http.Header{"Sec-Fetch-Site": {"same-origin"}})
		state := parseURLOrEmpty(started.Header().Get("Location")).Query().Get("state")
		query := url.Values{"code": {code}, "iss": {tn.Provider.Issuer()}, "state": {state}}
		callbacks[i] = httptest.NewRequestWithContext(ctx, http.MethodGet,
			"/signin-oidc/"+string(tn.Connection)+"?"+query.Encode(), nil)
		for _, cookie := range started.Result().Cookies() {
			callbacks[i].AddCookie(cookie)
		}
	}
	return callbacks
}
