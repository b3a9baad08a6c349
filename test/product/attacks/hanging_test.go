package attacks_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"domicile/internal/egress"
	"domicile/internal/egress/egresstest"
	"domicile/oidc"
	"domicile/oidc/oidctest"
	"domicile/test/product/regiontest"
)

const (
	// maxWaitingSignIns is the number of sign-ins that may wait for one identity provider on a node. The test exceeds
	// this limit by excessSignIns.
	maxWaitingSignIns, excessSignIns = 64, 8
	// hangTimeout is never reached, because the test decides when the requests time out. Only the route's own
	// limit of 30 seconds remains.
	hangTimeout = 10 * time.Minute
)

// expiringTransport makes the requests that are in progress time out when a context ends. Later requests are not affected.
type expiringTransport struct {
	next  http.RoundTripper
	until context.Context
}

func (e expiringTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if e.until.Err() != nil {
		return e.next.RoundTrip(r)
	}
	ctx, cancel := context.WithCancelCause(r.Context())
	context.AfterFunc(e.until, func() { cancel(context.DeadlineExceeded) })
	return e.next.RoundTrip(r.WithContext(ctx))
}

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
			hanging, expire := context.WithCancel(t.Context())
			e.Parts.SignIn = &http.Client{Transport: expiringTransport{e.Parts.Providers.HTTPClient().Transport, hanging}}
			e.ReplaceNodes(2)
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
			defer expire()
			defer cancel()
			for _, callback := range newCallbackRequests(ctx, acme, maxWaitingSignIns+excessSignIns, code) {
				wg.Go(func() {
					recorder := httptest.NewRecorder()
					e.Nodes[0].ServeHTTP(recorder, callback)
					finished <- recorder
				})
			}
			for range excessSignIns {
				a := <-finished
				namesProvider := strings.Contains(a.Body.String(), "Your identity provider is not responding")
				if a.Code != http.StatusServiceUnavailable || a.Header().Get("Retry-After") == "" || !namesProvider {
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
			acme.ConfigureIdP("")
			cancel()
			expire()
			wg.Wait()
			e.Ledger.Advance(5 * time.Second) // wait for the cached failure to expire
			if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
				t.Errorf("sign-in after the identity provider recovered: %d %v", done.Status,
					e.Logs.LastEntry("sign-in refused"))
			}
		})
	}
}

// newCallbackRequests starts n sign-ins and returns their callback requests, which all carry the given code.
func newCallbackRequests(ctx context.Context, tn *regiontest.Tenant, n int, code string) []*http.Request {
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
