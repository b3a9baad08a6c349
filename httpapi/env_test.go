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

// Identity identifies the region and the cluster of a Env's ledger.
var Identity = state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}

// Env is a test region with two nodes that share an in-memory ledger and a single listen address. It uses HTTPS,
// except in development mode. Other test types, such as AdminEnv and tenant, add helpers for a particular kind of
// caller.
type Env struct {
	T           testing.TB
	Ledger      *fsmtest.Ledger
	Cluster     *admintest.FakeCluster
	DNS         *dnstest.Server
	Parts       services.Parts // dependencies for new nodes
	RateLimited bool           // whether new nodes enforce rate limits
	NotReady    atomic.Bool
	Logs        *LogBuffer

	Server *httptest.Server
	Roots  *x509.CertPool
	TLS    *tls.Config
	fakeMailbox
	PhoneSender FakePhoneSender

	Nodes      []*Node
	ActiveNode atomic.Int64 // index of the node that serves requests
}

func NewEnv(t testing.TB, dev bool) *Env {
	t.Helper()
	return NewEnvWithLedger(t, admintest.NewLedger(t), dev)
}

func NewEnvWithLedger(t testing.TB, ledger *fsmtest.Ledger, dev bool) *Env {
	t.Helper()
	e := &Env{
		T: t, Ledger: ledger, Cluster: admintest.NewFakeCluster("us-1", "us-2", "us-3"), DNS: dnstest.New(t),
		Logs: &LogBuffer{}, Roots: x509.NewCertPool(),
	}
	e.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		i := e.ActiveNode.Load() // load the index before reading e.nodes, because writers update e.nodes first
		e.Nodes[i].ServeHTTP(rw, r)
	}))
	if dev {
		e.Server.Start()
	} else {
		e.Server.StartTLS()
		e.Roots.AddCert(e.Server.Certificate())
		e.TLS = &tls.Config{Certificates: e.Server.TLS.Certificates}
	}
	t.Cleanup(e.Server.Close)
	e.Parts = servicestest.Parts(t, ledger, e.DNS)
	e.Parts.Providers = egress.New(egress.Config{
		AllowLoopback: true, AllowHTTP: dev, RootCAs: e.Roots, Resolver: e.DNS.Resolver(),
		BeforeConnect: egresstest.AllowLoopbackOnly(t),
	})
	e.Parts.Operator = e.Cluster
	e.Parts.Dev = dev
	e.Parts.Mail = e.deliver
	e.Parts.Phone = &e.PhoneSender
	e.Parts.Logger = slog.New(slog.NewJSONHandler(e.Logs, nil))
	e.Parts.Ready = func() error {
		if e.NotReady.Load() {
			return errors.New("draining")
		}
		return nil
	}
	e.setPublicURLs(e.Server.URL, e.Server.URL)
	e.ReplaceNodes(2)
	return e
}

// setPublicURLs sets the region URL and the origin of the sign-in page. It affects only nodes that are created
// afterward.
func (e *Env) setPublicURLs(url, login string) {
	e.Parts.Region.URL, e.Parts.Region.LoginURL = url, login+"/login"
	e.Parts.Regions[0] = e.Parts.Region
}

// ReplaceNodes replaces all nodes with n new ones, which are built from the current e.parts.
func (e *Env) ReplaceNodes(n int) {
	e.Nodes = nil
	for range n {
		e.Nodes = append(e.Nodes, e.NewNode())
	}
	e.ActiveNode.Store(0)
}

// Node is a test server within a Env. It shares the ledger with the other nodes but has its own services, which are
// created on first use.
type Node struct {
	Parts       services.Parts
	rateLimited bool
	once        sync.Once
	svc         *services.Services
	handler     http.Handler
}

func (e *Env) NewNode() *Node {
	n := &Node{Parts: e.Parts, rateLimited: e.RateLimited}
	n.Parts.Registry = prometheus.NewRegistry()
	if n.Parts.Applications == nil {
		n.Parts.Applications = n.Parts.Providers.HTTPClient()
	}
	return n
}

func (n *Node) Services() *services.Services {
	n.once.Do(func() {
		var err error
		if n.svc, err = services.New(n.Parts); err != nil {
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

func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	n.Services()
	n.handler.ServeHTTP(w, r)
}

// Reply is an HTTP response whose body has been read.
type Reply struct {
	Status int
	Header http.Header
	Body   string
}

// NewRequest builds a request. A target that starts with a slash is relative to the test server. Headers are given as
// name-value pairs, and the last value for a name wins.
func (e *Env) NewRequest(method, target, body string, header ...string) *http.Request {
	e.T.Helper()
	if strings.HasPrefix(target, "/") {
		target = e.Server.URL + target
	}
	r, err := http.NewRequestWithContext(e.T.Context(), method, target, strings.NewReader(body))
	if err != nil {
		e.T.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		if r.Header.Set(header[i], header[i+1]); header[i] == "Host" {
			r.Host = header[i+1]
		}
	}
	return r
}

// RoundTrip sends r with the given function and reads the response.
func (e *Env) RoundTrip(send func(*http.Request) (*http.Response, error), r *http.Request) Reply {
	e.T.Helper()
	resp, err := send(r)
	if err != nil {
		e.T.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		e.T.Fatal(err)
	}
	return Reply{resp.StatusCode, resp.Header, string(body)}
}

// Send sends a request without cookies to the active node, as an API client would.
func (e *Env) Send(method, target, contentType, body string, header ...string) Reply {
	e.T.Helper()
	return e.RoundTrip(e.Server.Client().Do,
		e.NewRequest(method, target, body, append([]string{"Content-Type", contentType}, header...)...))
}

// LogBuffer collects log output. It is safe for concurrent use.
type LogBuffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *LogBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *LogBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.String()
}

// Reset discards the output that has been collected.
func (l *LogBuffer) Reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.Reset()
}

// LastEntry returns the most recent log entry with the given message, or nil if there is none.
func (l *LogBuffer) LastEntry(message string) map[string]any {
	lines := strings.Split(strings.TrimSpace(l.String()), "\n")
	for _, line := range slices.Backward(lines) {
		var doc map[string]any
		if json.Unmarshal([]byte(line), &doc) == nil && doc["msg"] == message {
			return doc
		}
	}
	return nil
}
