package httpapi_test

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
)

// abusiveResponse is an answer that does not end, or not soon, or that is costly to read.
type abusiveResponse struct {
	name    string
	slow    bool
	handler http.HandlerFunc
}

// writeRepeated writes text again and again, until it was written so often or nobody listens.
func writeRepeated(w io.Writer, text string, times int) {
	for range times {
		if _, err := io.WriteString(w, text); err != nil {
			return
		}
	}
}

// A chunk of 64 KiB, of which a thousand are more than any document is long.
var chunk = strings.Repeat("x", 64<<10)

func abusiveResponses() []abusiveResponse {
	return []abusiveResponse{
		{"endless", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			writeRepeated(w, `{"keys":[],"pad":"`, 1)
			writeRepeated(w, chunk, 1000)
		}},
		{"endless, announced", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Length", "1099511627776")
			writeRepeated(w, chunk, 1000)
		}},
		{"endless headers", false, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("X-Pad", strings.Repeat(chunk, 16))
			writeRepeated(w, "{}", 1)
		}},
		{"squeezed", false, func(w http.ResponseWriter, _ *http.Request) {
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
		{"silent", true, func(_ http.ResponseWriter, r *http.Request) { blockUntilDisconnect(r) }},
		{"silent after its headers", true, func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			blockUntilDisconnect(r)
		}},
		{"drop by drop", true, func(w http.ResponseWriter, r *http.Request) {
			writeRepeated(w, `{"pad":"`, 1)
			for r.Context().Err() == nil {
				writeRepeated(w, "x", 1)
				_ = http.NewResponseController(w).Flush()
				time.Sleep(10 * time.Millisecond) // the attack
			}
		}},
	}
}

// blockUntilDisconnect answers nothing until the client is gone.
func blockUntilDisconnect(r *http.Request) {
	_, _ = io.Copy(io.Discard, r.Body) // or its departure is not noticed
	<-r.Context().Done()
}

// meteredTransport is the way out of a node. It weighs what is read there, and has less patience with one path than the product.
type meteredTransport struct {
	normal, forPath http.RoundTripper

	path      atomic.Pointer[string]
	bytesRead atomic.Int64 // bytes read of answers of the path
}

func (s *meteredTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if path := s.path.Load(); path == nil || *path != r.URL.Path {
		return s.normal.RoundTrip(r)
	}
	resp, err := s.forPath.RoundTrip(r)
	if err == nil {
		resp.Body = &meteredBody{resp.Body, &s.bytesRead}
	}
	return resp, err
}

type meteredBody struct {
	io.ReadCloser
	bytesRead *atomic.Int64
}

func (w *meteredBody) Read(p []byte) (int, error) {
	n, err := w.ReadCloser.Read(p)
	w.bytesRead.Add(int64(n))
	return n, err
}

// TestAttack41_endlessResponsesAreCutOff: each address of a provider gives answers without end. They are neither read to the end nor waited
// for, and when the provider has come to its senses, people sign in.
func TestAttack41_endlessResponsesAreCutOff(t *testing.T) {
	t.Parallel()
	m := newMaliciousIdP(t)
	transport := &meteredTransport{normal: m.parts.Providers.HTTP().Transport}
	m.parts.SignIn = &http.Client{Transport: transport}
	shortTimeouts := egress.New(egress.Config{
		AllowLoopback: true, RootCAs: m.roots, HeaderTimeout: 250 * time.Millisecond, TotalTimeout: 500 * time.Millisecond,
		Resolver: m.dns.Resolver(), BeforeConnect: egresstest.LoopbackOnly(t),
	})
	m.forEachIdPCall(t, func(t *testing.T, c idpCall) {
		for _, abusive := range abusiveResponses() {
			m.prepareAttempt()
			transport.forPath = transport.normal
			if abusive.slow {
				transport.forPath = shortTimeouts.HTTP().Transport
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
				t.Fatalf("the answer is %s", abusive.name)
			}
		}
	})
}

const (
	maxWaitingSignIns, excessSignIns = 64, 8 // so many sign-ins may wait for one provider on a node, and so many come besides
	hangTimeout                      = 10 * time.Second
)

// TestAttack41_slowIdPDoesNotAffectOthers: a provider that lets sign-ins wait, for what a code buys or for its keys, has a number of them
// waiting and no more, and nobody else's people notice.
func TestAttack41_slowIdPDoesNotAffectOthers(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]oidctest.Fault{"code": oidctest.TokenHang, "keys": oidctest.KeysHang} {
		t.Run(name, func(t *testing.T) {
			w := newTestEnv(t, false)
			w.parts.Providers = egress.New(egress.Config{AllowLoopback: true, RootCAs: w.roots, HeaderTimeout: hangTimeout, TotalTimeout: hangTimeout, BeforeConnect: egresstest.LoopbackOnly(t)})
			w.useHostRewriter(new(hostRewriter))
			acme, globex := w.addTenant("acme", "acme.example"), w.addTenant("globex", "globex.example")
			acme.addProvisionedUser("sub-alice", "alice@acme.example")
			globex.addProvisionedUser("sub-bob", "bob@globex.example")
			code := mustURL(t, w.signInUntilCallback(w.browser(), "alice@acme.example", "/")).Query().Get("code")
			acme.configureIdP("", fault, oidctest.CodeReusable, oidctest.PKCEIgnored) // so that one code is enough

			ctx, cancel := context.WithCancel(t.Context())
			finished := make(chan *httptest.ResponseRecorder, maxWaitingSignIns+excessSignIns)
			var wg sync.WaitGroup
			defer wg.Wait()
			defer cancel()
			for _, callback := range acme.newCallbackRequests(ctx, maxWaitingSignIns+excessSignIns, code) {
				wg.Go(func() {
					recorder := httptest.NewRecorder()
					w.nodes[0].ServeHTTP(recorder, callback)
					finished <- recorder
				})
			}
			for range excessSignIns {
				if a := <-finished; a.Code != http.StatusServiceUnavailable || a.Header().Get("Retry-After") == "" {
					t.Errorf("one more than may wait: %d %s", a.Code, a.Body)
				}
			}
			if n := strings.Count(w.logs.String(), `"reason":"`+string(oidc.ReasonProviderBusy)+`"`); n != excessSignIns {
				t.Errorf("%d were told that the provider is busy", n)
			}
			if done := w.signIn(w.browser(), "bob@globex.example"); done.status != http.StatusSeeOther {
				t.Errorf("the neighbour's people: %d %v", done.status, w.logs.last("sign-in refused"))
			}
			if len(finished) != 0 || acme.provider.Count(oidctest.EndpointToken) > maxWaitingSignIns {
				t.Errorf("%d sign-ins are over, the provider was asked %v", len(finished), acme.provider.Requests())
			}
			cancel()
			wg.Wait()
			acme.configureIdP("")
			w.ledger.Advance(5 * time.Second) // for which a failure is remembered
			if done := w.signIn(w.browser(), "alice@acme.example"); done.status != http.StatusSeeOther {
				t.Errorf("when it answers again: %d %v", done.status, w.logs.last("sign-in refused"))
			}
		})
	}
}

// newCallbackRequests begins sign-ins and returns the requests that come back with a code.
func (x *tenant) newCallbackRequests(ctx context.Context, n int, code string) []*http.Request {
	callbacks := make([]*http.Request, n)
	form := url.Values{"organization": {x.slug}}.Encode()
	for i := range callbacks {
		started := x.env.serveOnNode(0, http.MethodPost, "/login/start", form, http.Header{"Sec-Fetch-Site": {"same-origin"}})
		state := parseURLOrEmpty(started.Header().Get("Location")).Query().Get("state")
		query := url.Values{"code": {code}, "iss": {x.provider.Issuer()}, "state": {state}}
		callbacks[i] = httptest.NewRequestWithContext(ctx, http.MethodGet, "/signin-oidc/"+string(x.connection)+"?"+query.Encode(), nil)
		for _, cookie := range started.Result().Cookies() {
			callbacks[i].AddCookie(cookie)
		}
	}
	return callbacks
}
