package regiontest

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"domicile/admin/admintest"
	"domicile/cmd/domicile/node/services"
	"domicile/cmd/domicile/node/services/servicestest"
	"domicile/fsm/fsmtest"
	"domicile/fsm/state"
	"domicile/internal/egress"
	"domicile/internal/egress/dnstest"
	"domicile/internal/egress/egresstest"
)

// Identity identifies the region and the cluster of an Env's ledger.
var Identity = state.Identity{Region: admintest.Identity.Region, Cluster: admintest.Identity.Cluster}

// Env is a test region with two nodes that share an in-memory ledger and a single listen address. It uses HTTPS,
// except in development mode. Other test types, such as AdminEnv and Tenant, add helpers for a particular kind of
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

	Server    *httptest.Server
	Roots     *x509.CertPool
	TLS       *tls.Config
	transport *http.Transport // shared by all browsers, which saves a handshake for each

	fakeMailbox
	PhoneSender FakePhoneSender

	Nodes      []*Node
	ActiveNode atomic.Int64 // index of the node that serves requests
}

// NewEnv returns a region with an empty ledger. If dev is true, the region runs in development mode.
func NewEnv(t testing.TB, dev bool) *Env {
	t.Helper()
	return NewEnvWithLedger(t, admintest.NewLedger(t), dev)
}

// NewEnvWithLedger is like NewEnv, but uses the given ledger.
func NewEnvWithLedger(t testing.TB, ledger *fsmtest.Ledger, dev bool) *Env {
	t.Helper()
	e := &Env{
		T: t, Ledger: ledger, Cluster: admintest.NewFakeCluster("us-1", "us-2", "us-3"), DNS: dnstest.New(t),
		Logs: &LogBuffer{}, Roots: x509.NewCertPool(),
	}
	e.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		i := e.ActiveNode.Load() // load the index before reading e.Nodes, because writers update e.Nodes first
		e.Nodes[i].ServeHTTP(rw, r)
	}))
	if dev {
		e.Server.Start()
	} else {
		e.startTLS()
	}
	t.Cleanup(e.Server.Close)
	e.transport = e.newTransport()
	t.Cleanup(e.transport.CloseIdleConnections)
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

// Origin returns the origin of the sign-in page.
func (e *Env) Origin() string { return strings.TrimSuffix(e.Parts.Region.LoginURL, "/login") }

// ServerURL returns the URL at which the region listens.
func (e *Env) ServerURL() *url.URL {
	u, err := url.Parse(e.Server.URL)
	if err != nil {
		e.T.Fatal(err)
	}
	return u
}

// LedgerSeq returns the ledger's current sequence number, which increases with every command.
func (e *Env) LedgerSeq() uint64 {
	view, err := e.Ledger.View(e.T.Context(), state.Confirmed())
	if err != nil {
		e.T.Fatal(err)
	}
	return view.Seq()
}
