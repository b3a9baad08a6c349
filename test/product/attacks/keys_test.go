package attacks_test

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc"
	"domicile/test/product/regiontest"
	"domicile/test/tier"
)

// tokenForger is an HTTP transport that simulates a compromised token endpoint. It returns a forged ID token for any
// code. It passes all other requests to the identity provider, and records the time of each key fetch.
type tokenForger struct {
	next     http.RoundTripper
	now      func() time.Time
	claims   func() map[string]any
	disabled *atomic.Bool // if true, token requests are passed through as well

	mu      sync.Mutex
	fetched []time.Time // guarded by mu
}

func (f *tokenForger) RoundTrip(r *http.Request) (*http.Response, error) {
	switch {
	case strings.HasSuffix(r.URL.Path, "/keys"):
		f.mu.Lock()
		f.fetched = append(f.fetched, f.now())
		f.mu.Unlock()
	case r.Method == http.MethodPost && !f.disabled.Load():
		_ = r.Body.Close()
		body := `{"access_token":"x","token_type":"Bearer","id_token":"` + newForgedJWT("JWT", f.claims()) + `"}`
		return &http.Response{
			StatusCode: http.StatusOK, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Request: r,
			Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(body)),
		}, nil
	}
	return f.next.RoundTrip(r)
}

// newForgedJWT returns a token with a new, unknown key ID and a random signature.
func newForgedJWT(kind string, claims map[string]any) string {
	part := func(v any) string {
		text, err := json.Marshal(v)
		if err != nil {
			panic(err) // cannot happen with these values
		}
		return base64.RawURLEncoding.EncodeToString(text)
	}
	return part(map[string]string{"alg": "ES256", "kid": seal.NewID(), "typ": kind}) + "." + part(claims) + "." +
		seal.RandomText(64)
}

// Two nodes receive 10,000 sign-ins, 10,000 logout tokens and 10,000 revocation requests, each with a different key ID.
// Each node must fetch the identity provider's keys at most once in 30 seconds, across all three kinds of request.
// Users must still be able to sign in after a real key rotation.
func TestAttack42_limitsKeyFetchesUnderLoad(t *testing.T) {
	t.Parallel()
	const duration, refetchInterval = 150 * time.Second, 30 * time.Second
	count := tier.Count(1000, 10_000)
	step := duration / time.Duration(count)
	e := regiontest.NewEnv(t, false)
	e.Ledger.Stop(time.Now()) // real time would allow more fetches on a slow machine
	acme := e.AddTenant("acme", "acme.example")
	acme.AddProvisionedUser("sub-alice", "alice@acme.example")
	claims := func() map[string]any {
		now := e.Ledger.Now().Unix()
		return map[string]any{
			"iss": acme.Provider.Issuer(), "aud": "client-acme", "sub": "sub-alice", "iat": now, "exp": now + 300,
			"jti":   seal.NewID(),
			"email": "alice@acme.example", "email_verified": true,
			"events": map[string]any{"http://schemas.openid.net/event/backchannel-logout": map[string]any{}},
		}
	}
	var forgers [2]*tokenForger
	var honest atomic.Bool
	honest.Store(true)
	e.Nodes = nil
	for i := range forgers {
		forgers[i] = &tokenForger{
			next: e.Parts.Providers.HTTPClient().Transport, now: e.Ledger.Now, claims: claims, disabled: &honest,
		}
		e.Parts.SignIn = &http.Client{Transport: forgers[i]}
		e.Nodes = append(e.Nodes, e.NewNode())
	}
	signInOnEachNode := func(when string) {
		t.Helper()
		for turn := range e.Nodes {
			e.ActiveNode.Store(int64(turn))
			if done := e.SignIn(e.NewBrowser(), "alice@acme.example"); done.Status != http.StatusSeeOther {
				t.Errorf("node %d, %s: %d %v", turn, when, done.Status, e.Logs.LastEntry("sign-in refused"))
			}
		}
	}
	signInOnEachNode("before the attack")
	o, _ := e.Ledger.FSM.View().Organization(acme.ID)
	sessionsBefore := state.Sessions.Count(o)
	honest.Store(false)
	e.Ledger.Advance(refetchInterval)
	for _, f := range forgers {
		f.fetched = nil
	}

	var group sync.WaitGroup
	for worker := range 8 {
		group.Go(func() {
			for i := worker; i < count && !t.Failed(); i += 8 {
				e.Ledger.Advance(step)
				sendForgedTokens(e, t, acme, i%2, claims)
			}
		})
	}
	group.Wait()
	if n := strings.Count(e.Logs.String(), `"reason":"`+string(oidc.ReasonTokenSignature)+`"`); n != 3*count {
		t.Errorf("%d of %d tokens were rejected because of their signature", n, 3*count)
	}
	if o, _ := e.Ledger.FSM.View().Organization(acme.ID); state.Sessions.Count(o) != sessionsBefore {
		t.Errorf("got %d sessions, want %d", state.Sessions.Count(o), sessionsBefore)
	}
	for i, f := range forgers {
		if len(f.fetched) < 2 || len(f.fetched) > int(duration/refetchInterval)+2 {
			t.Errorf("node %d fetched keys %d times", i, len(f.fetched))
		}
		for j := 1; j < len(f.fetched); j++ {
			if after := f.fetched[j].Sub(f.fetched[j-1]); after < refetchInterval {
				t.Errorf("node %d fetched keys again after only %s", i, after)
				break
			}
		}
	}

	honest.Store(true)
	if err := acme.Provider.RotateKey(); err != nil {
		t.Fatal(err)
	}
	e.Ledger.Advance(refetchInterval)
	signInOnEachNode("after the provider changed its key")
}

// sendForgedTokens sends a forged ID token, logout token and revocation token to a node, and checks that each is
// rejected.
func sendForgedTokens(e *regiontest.Env, t *testing.T, tn *regiontest.Tenant, node int, claims func() map[string]any) {
	sameOrigin := http.Header{"Sec-Fetch-Site": {"same-origin"}}
	started := e.ServeOnNode(node, http.MethodPost, "/login/start", url.Values{"organization": {tn.Slug}}.Encode(), sameOrigin)
	query := url.Values{
		"code": {"code"}, "state": {parseURLOrEmpty(started.Header().Get("Location")).Query().Get("state")},
		"iss": {tn.Provider.Issuer()},
	}
	callback := "/signin-oidc/" + string(tn.Connection) + "?" + query.Encode()
	if a := e.ServeOnNode(node, http.MethodGet, callback, "", http.Header{},
		started.Result().Cookies()...); a.Code != http.StatusForbidden {
		t.Errorf("sign-in: callback status %d, start status %d", a.Code, started.Code)
	}
	logout := url.Values{"logout_token": {newForgedJWT("logout+jwt", claims())}}.Encode()
	if a := e.ServeOnNode(node, http.MethodPost, "/backchannel-logout/"+string(tn.Connection), logout,
		http.Header{}); a.Code != http.StatusBadRequest {
		t.Errorf("a logout token: %d %s", a.Code, a.Body)
	}
	bearer := http.Header{
		"Content-Type":  {"application/json"},
		"Authorization": {"Bearer " + newForgedJWT("global-token-revocation+jwt", claims())},
	}
	body := `{"sub_id":{"format":"email","email":"alice@acme.example"}}`
	if a := e.ServeOnNode(node, http.MethodPost, "/revoke/"+string(tn.Connection), body,
		bearer); a.Code != http.StatusUnauthorized {
		t.Errorf("a revocation: %d %s", a.Code, a.Body)
	}
}
