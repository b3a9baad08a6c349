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
	hosts     map[string]string // host:port by host
	onRequest func(*http.Request)
	next      http.RoundTripper
}

func (d *hostRewriter) RoundTrip(r *http.Request) (*http.Response, error) {
	if d.onRequest != nil {
		d.onRequest(r)
	}
	if to, known := d.hosts[r.URL.Host]; known {
		r = r.Clone(r.Context())
		r.Host, r.URL.Host = r.URL.Host, to
	}
	return d.next.RoundTrip(r)
}

// useHostRewriter replaces the nodes with new ones that send their requests to identity providers through d.
func (w *testEnv) useHostRewriter(d *hostRewriter) {
	w.t.Helper()
	outbound := *w.parts.Providers.HTTP()
	d.next, outbound.Transport = outbound.Transport, d
	w.parts.SignIn = &outbound
	w.replaceNodes(2)
}

// knownIdPEnv is a test region whose fake identity provider has the host name of a well-known one, such as Google or
// Entra ID.
type knownIdPEnv struct {
	*testEnv
	*tenant
	hosts map[string]string
}

// newKnownIdPEnv creates a test region with one organization, whose identity provider has the given well-known issuer
// URL.
func newKnownIdPEnv(t *testing.T, issuer string, domains ...string) *knownIdPEnv {
	t.Helper()
	w := newTestEnv(t, false)
	issuerURL, err := url.Parse(issuer)
	if err != nil {
		t.Fatal(err)
	}
	x := &tenant{env: w, id: "acme", slug: "acme", connection: "cloud"}
	x.settings.AuthMethod = directory.AuthPost
	address := ""
	for range 10 { // another process may take the port in between
		address = freeAddress(t)
		x.provider, err = oidctest.New(oidctest.Config{
			Addr: address, Issuer: issuer, TLS: w.tls, Now: w.ledger.Now, Outbound: w.parts.Providers.HTTP(),
			Clients: []oidctest.Client{{ID: "client-acme", Secret: "client secret of acme"}},
		})
		if err == nil {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(x.provider.Close)
	c := &knownIdPEnv{w, x, map[string]string{issuerURL.Host: address}}
	w.useHostRewriter(&hostRewriter{hosts: c.hosts})
	x.createOrg("Acme", domains...)
	x.putConnection(true)
	return c
}

// browser returns a browser that rewrites the same hosts as the nodes do.
func (c *knownIdPEnv) browser() *oidctest.Browser {
	plain := &http.Transport{TLSClientConfig: c.testEnv.clientTLSConfig(), DisableKeepAlives: true}
	return oidctest.NewBrowser(&hostRewriter{hosts: c.hosts, next: plain})
}

func freeAddress(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	return listener.Addr().String()
}

// enableSCIM enables SCIM for the tenant and returns a new SCIM token.
func (x *tenant) enableSCIM() string {
	x.env.t.Helper()
	x.updateOrg(func(f *command.OrganizationFields) { f.SCIM = directory.SCIMActive })
	return x.env.createSCIMToken(x.id)
}

// doSCIM sends a SCIM request, as the tenant's identity provider would.
func (x *tenant) doSCIM(token, method, path, body string) reply {
	x.env.t.Helper()
	return x.env.send(method, x.env.server.URL+"/scim/v2/"+string(x.id)+path, "application/scim+json", body,
		"Authorization", "Bearer "+token)
}
