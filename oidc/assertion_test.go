package oidc

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/directory"
	"domicile/internal/seal"
	"domicile/oidc/oidctest"
	"domicile/oidc/provider"
)

// addSigningKey adds a signing key to the ledger, as the leader would, and returns its ID.
func (f *flow) addSigningKey(use directory.KeyUse) string {
	f.t.Helper()
	newest := ""
	if keys := f.FSM.View().SigningKeys(use); len(keys) > 0 {
		newest = keys[len(keys)-1].ID
	}
	key, err := NewSigningKey(f.ring, testIdentity(), f.Now(), use, newest)
	if err != nil {
		f.t.Fatal(err)
	}
	f.mustApply(&key)
	return key.ID
}

// The IdP verifies the client assertion with keys that it fetches from our key set.
func TestFlow_authenticatesWithPrivateKeyJWT(t *testing.T) {
	f := newFlow(t)
	f.settings.AuthMethod = directory.AuthPrivateKey
	f.putConnection("", "")
	f.addAlice(nil)
	f.provider.SetClient(oidctest.Client{ID: "client", KeysURL: f.server.URL + "/keys"})
	f.assertSignInRefused("alice@acme.example", ReasonNoSigningKey)
	if keys, err := f.service.ClientKeys(t.Context()); err != nil || string(keys) != `{"keys":[]}` {
		t.Errorf("%s, %v", keys, err)
	}
	f.addSigningKey(directory.KeyIDToken)
	f.assertSignInRefused("alice@acme.example", ReasonNoSigningKey)
	f.addSigningKey(directory.KeyClientAssertion)
	f.mustSignIn("alice@acme.example")
	f.addSigningKey(directory.KeyClientAssertion)
	f.Advance(2 * time.Hour) // the second key becomes active
	f.mustSignIn("alice@acme.example")
	other, err := NewSigningKey(f.ring, testIdentity(), f.Now(), directory.KeyClientAssertion, "")
	if err != nil {
		t.Fatal(err)
	}
	var set jose.JSONWebKeySet
	if err := json.Unmarshal([]byte(`{"keys":[`+other.Public+`]}`), &set); err != nil {
		t.Fatal(err)
	}
	f.provider.SetClient(oidctest.Client{ID: "client", Keys: &set})
	f.assertSignInRefused("alice@acme.example", ReasonClientSecret)
}

func TestClientAssertion(t *testing.T) {
	f := newFlow(t)
	f.settings.AuthMethod = directory.AuthPrivateKey
	f.putConnection("", "")
	id := f.addSigningKey(directory.KeyClientAssertion)
	conn, _ := f.FSM.View().Connection(connection)
	published, err := f.service.ClientKeys(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var set jose.JSONWebKeySet
	if err := json.Unmarshal(published, &set); err != nil || len(set.Keys) != 1 || set.Keys[0].KeyID != id ||
		!set.Keys[0].IsPublic() || set.Keys[0].Use != "sig" || set.Keys[0].Algorithm != "ES256" {
		t.Fatalf("%s, %v", published, err)
	}
	seen := make(map[string]bool)
	for range 2 {
		credentials, refusal := f.service.loadClientCredentials(t.Context(), conn, new(provider.Metadata))
		if refusal != nil || len(credentials) != 1 || credentials[0].previous {
			t.Fatal(refusal, len(credentials))
		}
		signed, err := jose.ParseSignedCompact(credentials[0].assertion, []jose.SignatureAlgorithm{jose.ES256})
		if err != nil {
			t.Fatal(err)
		}
		payload, err := signed.Verify(set.Keys[0])
		if err != nil || signed.Signatures[0].Header.KeyID != id {
			t.Fatalf("%v, kid %q", err, signed.Signatures[0].Header.KeyID)
		}
		var claims struct {
			Issuer, Subject, Audience any
			ID                        string `json:"jti"`
			Issued                    int64  `json:"iat"`
			Expires                   int64  `json:"exp"`
		}
		var names map[string]any
		if json.Unmarshal(payload, &claims) != nil || json.Unmarshal(payload, &names) != nil {
			t.Fatalf("%s", payload)
		}
		if names["iss"] != "client" || names["sub"] != "client" || names["aud"] != f.provider.Issuer() ||
			claims.Expires-claims.Issued != 60 || claims.ID == "" || seen[claims.ID] {
			t.Errorf("claims %s", payload)
		}
		seen[claims.ID] = true
	}
}

// The private key is not in the published JWK, and cannot be decrypted in another cluster.
func TestNewSigningKey_sealsPrivateKey(t *testing.T) {
	ring := seal.GenerateKeyring()
	key, err := NewSigningKey(ring, testIdentity(), time.Now(), directory.KeyIDToken, "before")
	if err != nil || key.Use != directory.KeyIDToken || key.Expect != "before" || strings.Contains(key.Public, `"d"`) {
		t.Fatalf("%+v, %v", key, err)
	}
	if _, err := ring.Open(SigningKeyScope(testIdentity(), key.ID), key.Private); err != nil {
		t.Error(err)
	}
	otherCluster := testIdentity()
	otherCluster.Cluster = "cluster-2"
	if _, err := ring.Open(SigningKeyScope(otherCluster, key.ID), key.Private); err == nil {
		t.Error("the key can be decrypted in another cluster")
	}
}
