package main

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/test/bench/model"
)

// fakeIdentityProvider is an OpenID provider. It is minimal so that the benchmark measures Domicile rather than the
// provider. It does not authenticate users, and each authorization code simply contains the token's claims. The
// provider records the total time spent in its token endpoint.
//
// Every first path segment is the issuer of a tenant. The server also accepts the webhooks of a model.
type fakeIdentityProvider struct {
	url    string
	keys   []byte
	signer jose.Signer
	server *http.Server
	spent  atomic.Int64 // nanoseconds in the token endpoint

	webhooks atomic.Int64 // number of deliveries
}

func startIdentityProvider(address string) (*fakeIdentityProvider, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: key, KeyID: "1"}}, nil)
	if err != nil {
		return nil, err
	}
	keys, err := json.Marshal(jose.JSONWebKeySet{
		Keys: []jose.JSONWebKey{{Key: key.Public(), KeyID: "1", Algorithm: "ES256", Use: "sig"}},
	})
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	p := &fakeIdentityProvider{url: "http://" + listener.Addr().String(), keys: keys, signer: signer}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{tenant}/.well-known/openid-configuration", p.handleDiscovery)
	mux.HandleFunc("GET /{tenant}/keys", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(p.keys) })
	mux.HandleFunc("POST /{tenant}/token", p.handleToken)
	mux.HandleFunc("POST "+model.WebhookPath, func(http.ResponseWriter, *http.Request) { p.webhooks.Add(1) })
	p.server = &http.Server{Handler: mux}
	go func() { _ = p.server.Serve(listener) }()
	return p, nil
}

func (p *fakeIdentityProvider) issuer(tenant string) string { return p.url + "/" + tenant }

func (p *fakeIdentityProvider) handleDiscovery(w http.ResponseWriter, r *http.Request) {
	issuer := p.issuer(r.PathValue("tenant"))
	_ = json.NewEncoder(w).Encode(map[string]any{
		"issuer": issuer, "authorization_endpoint": issuer + "/authorize", "token_endpoint": issuer + "/token",
		"jwks_uri": issuer + "/keys", "id_token_signing_alg_values_supported": []string{"ES256"},
		"response_types_supported": []string{"code"}, "subject_types_supported": []string{"public"},
		"code_challenge_methods_supported": []string{"S256"},
	})
}

// issueCode returns the authorization code that the authorization endpoint would have issued to a browser.
func (p *fakeIdentityProvider) issueCode(email, nonce string) string {
	return base64.RawURLEncoding.EncodeToString([]byte(email + " " + nonce))
}

func (p *fakeIdentityProvider) handleToken(w http.ResponseWriter, r *http.Request) {
	began := time.Now()
	defer func() { p.spent.Add(int64(time.Since(began))) }()
	raw, _ := base64.RawURLEncoding.DecodeString(r.FormValue("code"))
	email, nonce, ok := strings.Cut(string(raw), " ")
	client, _, _ := r.BasicAuth()
	if client, _ = url.QueryUnescape(client); !ok {
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
		return
	}
	now := time.Now()
	claims := fmt.Appendf(nil,
		`{"iss":%q,"aud":%q,"sub":%q,"email":%q,"email_verified":true,"preferred_username":%q,"nonce":%q,"iat":%d,"exp":%d}`,
		p.issuer(r.PathValue("tenant")), client, model.Subject(email), email, email, nonce, now.Unix(), now.Add(5*time.Minute).Unix())
	signed, err := p.signer.Sign(claims)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	compact, err := signed.CompactSerialize()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{
		"access_token": "a", "token_type": "Bearer", "expires_in": 60, "id_token": compact,
	})
}
