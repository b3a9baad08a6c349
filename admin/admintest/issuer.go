package admintest

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
)

// Issuer is a fake OpenID provider that serves only a discovery document.
type Issuer struct {
	URL string

	mu       sync.Mutex
	document map[string]any // guarded by mu
	redirect string         // guarded by mu
	requests int            // guarded by mu
}

// NewIssuer starts an issuer on the loopback interface and stops it when the test ends.
func NewIssuer(t testing.TB) *Issuer {
	i := new(Issuer)
	server := httptest.NewServer(http.HandlerFunc(i.serve))
	t.Cleanup(server.Close)
	i.URL = server.URL
	i.document = map[string]any{
		"issuer": i.URL, "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
		"jwks_uri": i.URL + "/keys", "id_token_signing_alg_values_supported": []string{"RS256"},
	}
	return i
}

// SetField sets a field of the discovery document. A nil value removes the field.
func (i *Issuer) SetField(field string, value any) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if value == nil {
		delete(i.document, field)
		return
	}
	i.document[field] = value
}

// RedirectAllRequests makes the issuer redirect all requests.
func (i *Issuer) RedirectAllRequests(target string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.redirect = target
}

// RequestCount returns the number of requests that the issuer has received.
func (i *Issuer) RequestCount() int {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.requests
}

func (i *Issuer) serve(w http.ResponseWriter, r *http.Request) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.requests++
	if i.redirect != "" {
		http.Redirect(w, r, i.redirect, http.StatusTemporaryRedirect)
		return
	}
	if r.URL.Path != "/.well-known/openid-configuration" {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(i.document)
}
