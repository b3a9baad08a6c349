package regiontest

import (
	"net"
	"net/http"
	"net/url"
	"testing"

	"domicile/fsm/directory"
	"domicile/oidc/oidctest"
)

// HostRewriter is a transport that stands in for DNS. It sends requests for known hosts to loopback listeners.
type HostRewriter struct {
	hosts     map[string]string // maps a host name to the host:port of its listener
	OnRequest func(*http.Request)
	next      http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (h *HostRewriter) RoundTrip(r *http.Request) (*http.Response, error) {
	if h.OnRequest != nil {
		h.OnRequest(r)
	}
	if to, known := h.hosts[r.URL.Host]; known {
		r = r.Clone(r.Context())
		r.Host, r.URL.Host = r.URL.Host, to
	}
	return h.next.RoundTrip(r)
}

// UseHostRewriter replaces the nodes with new ones that use h for all requests to identity providers.
func (e *Env) UseHostRewriter(h *HostRewriter) {
	e.T.Helper()
	outbound := *e.Parts.Providers.HTTPClient()
	h.next, outbound.Transport = outbound.Transport, h
	e.Parts.SignIn = &outbound
	e.ReplaceNodes(2)
}

// KnownIdPEnv is a test region whose fake identity provider uses the host name of a real one, such as Google or Entra
// ID.
type KnownIdPEnv struct {
	*Env
	*Tenant
	hosts map[string]string
}

// NewKnownIdPEnv creates a test region with one organization, whose identity provider has the given well-known issuer
// URL.
func NewKnownIdPEnv(t *testing.T, issuer string, domains ...string) *KnownIdPEnv {
	t.Helper()
	e := NewEnv(t, false)
	issuerURL, err := url.Parse(issuer)
	if err != nil {
		t.Fatal(err)
	}
	tn := &Tenant{Env: e, ID: "acme", Slug: "acme", Connection: "cloud"}
	tn.Settings.AuthMethod = directory.AuthPost
	address := ""
	for range 10 { // retry, because another process may take the port before we listen on it
		address = findFreeListenAddress(t)
		tn.Provider, err = oidctest.New(oidctest.Config{
			Addr: address, Issuer: issuer, TLS: e.TLS, Now: e.Ledger.Now, Outbound: e.Parts.Providers.HTTPClient(),
			Clients: []oidctest.Client{{ID: "client-acme", Secret: "client secret of acme"}},
		})
		if err == nil {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(tn.Provider.Close)
	p := &KnownIdPEnv{e, tn, map[string]string{issuerURL.Host: address}}
	e.UseHostRewriter(&HostRewriter{hosts: p.hosts})
	tn.CreateOrg("Acme", domains...)
	tn.PutConnection(true)
	return p
}

// NewBrowser returns a browser that rewrites the same hosts as the nodes do.
func (p *KnownIdPEnv) NewBrowser() *oidctest.Browser {
	return oidctest.NewBrowser(&HostRewriter{hosts: p.hosts, next: p.transport})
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

// TenantA is the ID of a tenant at Entra ID.
const TenantA = "7a9b1c1e-0000-4000-8000-00000000000a"

// EntraIssuer returns the issuer URL of a tenant at Entra ID.
func EntraIssuer(tenant string) string {
	return "https://login.microsoftonline.com/" + tenant + "/v2.0"
}

// PathCertificate is the path at which the region publishes its client certificate.
const PathCertificate = "/.well-known/client-certificate.pem"
