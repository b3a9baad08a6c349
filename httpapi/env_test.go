package httpapi_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/httpapi"
	"domicile/internal/egress"
	"domicile/internal/egress/dnstest"
	"domicile/internal/egress/egresstest"
)

// testIdentity identifies the region and the cluster of a testEnv's ledger.
var testIdentity = state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}

// testEnv is a test region with two nodes that share an in-memory ledger and a single listen address. It uses HTTPS,
// except in development mode. Other test types, such as adminEnv and tenant, add helpers for a particular kind of
// caller.
type testEnv struct {
	t           testing.TB
	ledger      *fsmtest.Ledger
	cluster     *admintest.FakeCluster
	dns         *dnstest.Server
	parts       services.Parts // dependencies for new nodes
	rateLimited bool           // whether new nodes enforce rate limits
	notReady    atomic.Bool
	logs        *logBuffer

	server *httptest.Server
	roots  *x509.CertPool
	tls    *tls.Config
	fakeMailbox
	phoneSender fakePhoneSender

	nodes      []*node
	activeNode atomic.Int64 // index of the node that serves requests
}

func newTestEnv(t testing.TB, dev bool) *testEnv {
	t.Helper()
	return newTestEnvWithLedger(t, admintest.NewLedger(t), dev)
}

func newTestEnvWithLedger(t testing.TB, ledger *fsmtest.Ledger, dev bool) *testEnv {
	t.Helper()
	e := &testEnv{
		t: t, ledger: ledger, cluster: admintest.NewFakeCluster("us-1", "us-2", "us-3"), dns: dnstest.New(t),
		logs: &logBuffer{}, roots: x509.NewCertPool(),
	}
	e.server = httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		i := e.activeNode.Load() // load the index before reading e.nodes, because writers update e.nodes first
		e.nodes[i].ServeHTTP(rw, r)
	}))
	if dev {
		e.server.Start()
	} else {
		e.server.StartTLS()
		e.roots.AddCert(e.server.Certificate())
		e.tls = &tls.Config{Certificates: e.server.TLS.Certificates}
	}
	t.Cleanup(e.server.Close)
	e.parts = servicestest.Parts(t, ledger, e.dns)
	e.parts.Providers = egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: dev, RootCAs: e.roots, Resolver: e.dns.Resolver(),
		BeforeConnect: egresstest.AllowLoopbackOnly(t),
	})
	e.parts.Operator = e.cluster
	e.parts.Dev = dev
	e.parts.Mail = e.deliver
	e.parts.Phone = &e.phoneSender
	e.parts.Logger = slog.New(slog.NewJSONHandler(e.logs, nil))
	e.parts.Ready = func() error {
		if e.notReady.Load() {
			return errors.New("draining")
		}
		return nil
	}
	e.setPublicURLs(e.server.URL, e.server.URL)
	e.replaceNodes(2)
	return e
}

// setPublicURLs sets the region URL and the origin of the sign-in page. It affects only nodes that are created
// afterward.
func (e *testEnv) setPublicURLs(url, login string) {
	e.parts.Region.URL, e.parts.Region.LoginURL = url, login+"/login"
	e.parts.Regions[0] = e.parts.Region
}

// replaceNodes replaces all nodes with n new ones, which are built from the current e.parts.
func (e *testEnv) replaceNodes(n int) {
	e.nodes = nil
	for range n {
		e.nodes = append(e.nodes, e.newNode())
	}
	e.activeNode.Store(0)
}

// node is a test server within a testEnv. It shares the ledger with the other nodes but has its own services, which are
// created on first use.
type node struct {
	parts       services.Parts
	rateLimited bool
	once        sync.Once
	svc         *services.Services
	handler     http.Handler
}

func (e *testEnv) newNode() *node {
	n := &node{parts: e.parts, rateLimited: e.rateLimited}
	n.parts.Registry = prometheus.NewRegistry()
	if n.parts.Applications == nil {
		n.parts.Applications = n.parts.Providers.HTTPClient()
	}
	return n
}

func (n *node) services() *services.Services {
	n.once.Do(func() {
		var err error
		if n.svc, err = services.New(n.parts); err != nil {
			panic(err) // the test supplied invalid dependencies
		}
		if !n.rateLimited {
			n.svc.HTTP.Limiter = nil
		}
		if n.handler, err = httpapi.New(n.svc.HTTP); err != nil {
			panic(err)
		}
	})
	return n.svc
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.services()
	n.handler.ServeHTTP(w, r)
}

// reply is an HTTP response whose body has been read.
type reply struct {
	status int
	header http.Header
	body   string
}

// newRequest builds a request. A target that starts with a slash is relative to the test server. Headers are given as
// name-value pairs, and the last value for a name wins.
func (e *testEnv) newRequest(method, target, body string, header ...string) *http.Request {
	e.t.Helper()
	if strings.HasPrefix(target, "/") {
		target = e.server.URL + target
	}
	r, err := http.NewRequestWithContext(e.t.Context(), method, target, strings.NewReader(body))
	if err != nil {
		e.t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		if r.Header.Set(header[i], header[i+1]); header[i] == "Host" {
			r.Host = header[i+1]
		}
	}
	return r
}

// roundTrip sends r with the given function and reads the response.
func (e *testEnv) roundTrip(send func(*http.Request) (*http.Response, error), r *http.Request) reply {
	e.t.Helper()
	resp, err := send(r)
	if err != nil {
		e.t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		e.t.Fatal(err)
	}
	return reply{resp.StatusCode, resp.Header, string(body)}
}

// send sends a request without cookies to the active node, as an API client would.
func (e *testEnv) send(method, target, contentType, body string, header ...string) reply {
	e.t.Helper()
	return e.roundTrip(e.server.Client().Do,
		e.newRequest(method, target, body, append([]string{"Content-Type", contentType}, header...)...))
}

// logBuffer collects log output. It is safe for concurrent use.
type logBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// lastEntry returns the most recent log entry with the given message, or nil if there is none.
func (l *logBuffer) lastEntry(message string) map[string]any {
	lines := strings.Split(strings.TrimSpace(l.String()), "\n")
	for _, line := range slices.Backward(lines) {
		var doc map[string]any
		if json.Unmarshal([]byte(line), &doc) == nil && doc["msg"] == message {
			return doc
		}
	}
	return nil
}
