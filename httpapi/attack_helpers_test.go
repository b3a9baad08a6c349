package httpapi_test

import (
	"net"
	"net/http"
	"net/url"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// hostRewriter is a transport that stands in for DNS. It sends requests for known hosts to loopback listeners.
type hostRewriter struct {
	hosts     map[string]string // maps a host name to the host:port of its listener
	onRequest func(*http.Request)
	next      http.RoundTripper
}

func (h *hostRewriter) RoundTrip(r *http.Request) (*http.Response, error) {
	if h.onRequest != nil {
		h.onRequest(r)
	}
	if to, known := h.hosts[r.URL.Host]; known {
		r = r.Clone(r.Context())
		r.Host, r.URL.Host = r.URL.Host, to
	}
	return h.next.RoundTrip(r)
}

// useHostRewriter replaces the nodes with new ones that use h for all requests to identity providers.
func (e *testEnv) useHostRewriter(h *hostRewriter) {
	e.t.Helper()
	outbound := *e.parts.Providers.HTTPClient()
	h.next, outbound.Transport = outbound.Transport, h
	e.parts.SignIn = &outbound
	e.replaceNodes(2)
}

// knownIdPEnv is a test region whose fake identity provider uses the host name of a real one, such as Google or Entra
// ID.
type knownIdPEnv struct {
	*testEnv
	*tenant
	hosts map[string]string
}

// newKnownIdPEnv creates a test region with one organization, whose identity provider has the given well-known issuer
// URL.
func newKnownIdPEnv(t *testing.T, issuer string, domains ...string) *knownIdPEnv {
	t.Helper()
	e := newTestEnv(t, false)
	issuerURL, err := url.Parse(issuer)
	if err != nil {
		t.Fatal(err)
	}
	tn := &tenant{env: e, id: "acme", slug: "acme", connection: "cloud"}
	tn.settings.AuthMethod = directory.AuthPost
	address := ""
	for range 10 { // retry, because another process may take the port before we listen on it
		address = findFreeListenAddress(t)
		tn.provider, err = oidctest.New(oidctest.Config{
			Addr: address, Issuer: issuer, TLS: e.tls, Now: e.ledger.Now, Outbound: e.parts.Providers.HTTPClient(),
			Clients: []oidctest.Client{{ID: "client-acme", Secret: "client secret of acme"}},
		})
		if err == nil {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tn.provider.Close)
	p := &knownIdPEnv{e, tn, map[string]string{issuerURL.Host: address}}
	e.useHostRewriter(&hostRewriter{hosts: p.hosts})
	tn.createOrg("Acme", domains...)
	tn.putConnection(true)
	return p
}

// newBrowser returns a browser that rewrites the same hosts as the nodes do.
func (p *knownIdPEnv) newBrowser() *oidctest.Browser {
	plain := &http.Transport{TLSClientConfig: p.testEnv.clientTLSConfig(), DisableKeepAlives: true}
	return oidctest.NewBrowser(&hostRewriter{hosts: p.hosts, next: plain})
}

func findFreeListenAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// enableSCIM enables SCIM for the tenant and returns a new SCIM token.
func (tn *tenant) enableSCIM() string {
	tn.env.t.Helper()
	tn.updateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	return tn.env.createSCIMToken(tn.id)
}

// sendSCIM sends a SCIM request, as the tenant's identity provider would.
func (tn *tenant) sendSCIM(token, method, path, body string) reply {
	tn.env.t.Helper()
	return tn.env.send(method, tn.env.server.URL+"/scim/v2/"+string(tn.id)+path, "application/scim+json", body,
		"Authorization", "Bearer "+token)
}
