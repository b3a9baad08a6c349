package apps_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/oidc/apps"
)

const (
	assertionType = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"
	// Like Gemini's document, onlyKey has no other method, and its keys are on another host.
	onlyKey = `"token_endpoint_auth_method": "private_key_jwt", "jwks_uri": "https://other.example/keys"`
	// Like ChatGPT's document, optionalKey allows both methods.
	optionalKey = onlyKey + `, "token_endpoint_auth_methods_supported": ["none", "private_key_jwt"]`
)

type jwtClaims = map[string]any

// keyHarness plays firstClient, which has a key.
type keyHarness struct {
	*documentHarness
	key jose.JSONWebKey
}

func newKeyHarness(t *testing.T, document string) *keyHarness {
	h := &keyHarness{documentHarness: newDocumentHarness(t), key: newClientKey(t)}
	h.serve(http.StatusOK, document)
	h.serveKeys(http.StatusOK, h.keySet())
	return h
}

func newClientKey(t *testing.T) jose.JSONWebKey {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	return jose.JSONWebKey{Key: key, KeyID: rand.Text(), Algorithm: "ES256"}
}

func (h *keyHarness) keySet() string {
	body, _ := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{h.key.Public()}})
	return string(body)
}

func (h *keyHarness) serveKeys(status int, body string) {
	h.keys.Store(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", "/first/client.json")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
}

// payload returns valid claims with the given changes. A nil value removes a claim.
func (h *keyHarness) payload(changes jwtClaims) []byte {
	claims := jwtClaims{
		"iss": firstClient, "sub": firstClient, "aud": h.Region.URL + apps.PathToken, "jti": rand.Text(),
		"iat": h.Now().Unix(), "exp": h.Now().Unix() + 300,
	}
	maps.Copy(claims, changes)
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	body, _ := json.Marshal(claims)
	return body
}

func (h *keyHarness) signWith(key jose.JSONWebKey, payload []byte) string {
	options := new(jose.SignerOptions).WithHeader("jwk", key.Public()).WithHeader("jku", "https://other.example/keys")
	if _, isSecret := key.Key.([]byte); isSecret {
		options = nil
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Algorithm), Key: key}, options)
	if err != nil {
		h.t.Fatal(err)
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		h.t.Fatal(err)
	}
	raw, _ := signed.CompactSerialize()
	return raw
}

func (h *keyHarness) sign(changes jwtClaims) string { return h.signWith(h.key, h.payload(changes)) }

func withAssertion(assertion string, pairs ...string) []string {
	return append([]string{
		"client_id", firstClient, "client_secret", "", "redirect_uri", "", "client_assertion_type", assertionType, "client_assertion", assertion,
	}, pairs...)
}

func (h *keyHarness) connectWithKey() apps.Tokens {
	h.t.Helper()
	tokens, err := h.IssueTokens(h.t.Context(), codeGrantRequest(h.consent(firstClient), withAssertion(h.sign(nil))...))
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

func (h *keyHarness) mustRefresh(tokens apps.Tokens, assertion string, pairs ...string) apps.Tokens {
	h.t.Helper()
	tokens, err := h.refreshWith(tokens, withAssertion(assertion, pairs...)...)
	if err != nil {
		h.t.Fatal(err)
	}
	return tokens
}

func (h *keyHarness) wantRefused(tokens apps.Tokens, assertion string, pairs ...string) {
	h.t.Helper()
	_, err := h.refreshWith(tokens, withAssertion(assertion, pairs...)...)
	assertOAuthError(h.t.(*testing.T), err, authserver.CodeInvalidClient, false)
}

func (h *keyHarness) revokeWith(token, assertion string) error {
	form := url.Values{"client_id": {firstClient}, "token": {token}}
	if assertion != "" {
		form = overrideParams(form, withAssertion(assertion)...)
	}
	return h.Revoke(h.t.Context(), authserver.Request{Form: form})
}

func TestClientAssertion_connectsAndRefreshes(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	h.key = jose.JSONWebKey{Key: key, KeyID: "rsa", Algorithm: "RS256"}
	h.serveKeys(http.StatusOK, h.keySet())
	tokens := h.connectWithKey()
	tokens = h.mustRefresh(tokens, h.sign(jwtClaims{"aud": []string{issuer}, "iat": nil}))
	tokens = h.mustRefresh(tokens, h.sign(jwtClaims{"iat": h.Now().Unix() + 50, "exp": h.Now().Unix() + 3650}), "client_id", "")
	if h.assertActive(invoices, tokens.Access, true); h.fetches.Load() != 2 {
		t.Errorf("%d fetches, want one of the document and one of the keys", h.fetches.Load())
	}
}

// Google's guide for Gemini's connected apps demands that a refresh returns the same refresh token.
func TestClientAssertion_keepsRefreshTokenAndGrantInUse(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	h.updateApplication(spa, func(a *directory.ApplicationFields) { a.AgentIdleSeconds = 2 * 3600 })
	first := h.connectWithKey()
	for range 4 {
		h.Advance(time.Hour)
		next := h.mustRefresh(first, h.sign(nil))
		if h.assertActive(invoices, next.Access, true); next.Refresh.Reveal() != first.Refresh.Reveal() {
			t.Fatal("the refresh token was replaced")
		}
	}
}

func TestClientAssertion_tokenRotatesIfItWorksWithoutTheKey(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	mustRotate := func(tokens apps.Tokens) {
		t.Helper()
		if h.mustRefresh(tokens, h.sign(nil)).Refresh.Reveal() == tokens.Refresh.Reveal() {
			t.Error("the refresh token was kept")
		}
	}
	earlier := h.connectWithKey()
	h.serve(http.StatusOK, onlyKey)
	h.Advance(5 * time.Minute)
	mustRotate(earlier)
	keyed := h.connectWithKey()
	h.serve(http.StatusOK, optionalKey)
	h.Advance(5 * time.Minute)
	mustRotate(keyed)
}

func TestClientAssertion_staysRequiredForGrantThatHasUsedOne(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	for _, tokens := range []apps.Tokens{
		h.connectWithKey(),
		h.mustRefresh(h.connectWithKey(), h.sign(nil)),
		h.mustRefresh(h.connect(firstClient), h.sign(nil)),
	} {
		_, err := h.refresh(firstClient, tokens)
		assertOAuthError(t, err, authserver.CodeInvalidClient, false)
		h.mustRefresh(tokens, h.sign(nil))
	}
	if _, err := h.refresh(firstClient, h.connect(firstClient)); err != nil {
		t.Errorf("a grant that has never used a key: %v", err)
	}
}

func TestClientAssertion_canBeRepeatedAfterTheRegionHadNoSigningKey(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	h.updateAPI(invoices, func(a *directory.APIFields) { a.Algorithm = directory.AlgorithmRSA })
	request := codeGrantRequest(h.consent(firstClient), withAssertion(h.sign(nil))...)
	if _, err := h.IssueTokens(t.Context(), request); directory.KindOf(err) != directory.KindUnavailable {
		t.Fatalf("without an RSA key: %v", err)
	}
	h.addSigningKeyFor(directory.KeyIDTokenRSA)
	if _, err := h.IssueTokens(t.Context(), request); err != nil {
		t.Error(err)
	}
}

func TestClientAssertion_isAnnouncedWithDocuments(t *testing.T) {
	h := newDocumentHarness(t)
	for _, want := range []bool{true, false} {
		m := h.Metadata(t.Context())
		if slices.Contains(m.AuthMethods, "private_key_jwt") != want || slices.Contains(m.RevocationAuthMethods, "private_key_jwt") != want ||
			slices.Contains(m.AuthAlgorithms, jose.RS256) != want || slices.Contains(m.IntrospectionMethods, "private_key_jwt") {
			t.Errorf("with documents = %t, the metadata is %+v", want, m)
		}
		h.allow(spa)
	}
}

func TestClientAssertion_followsKeyRotation(t *testing.T) {
	for _, isInline := range []bool{false, true} {
		h := newKeyHarness(t, onlyKey)
		rotate := func() (old jose.JSONWebKey) {
			old, h.key = h.key, newClientKey(t)
			if h.serveKeys(http.StatusOK, h.keySet()); isInline {
				h.serve(http.StatusOK, `"token_endpoint_auth_method": "private_key_jwt", "jwks": `+h.keySet())
			}
			return old
		}
		rotate()
		tokens := h.connectWithKey()
		old, fetches := rotate(), h.fetches.Load()
		if h.wantRefused(tokens, h.sign(nil)); h.fetches.Load() != fetches {
			t.Error("an unknown key caused a fetch within 30 seconds")
		}
		h.Advance(30 * time.Second)
		tokens = h.mustRefresh(tokens, h.sign(nil))
		h.wantRefused(tokens, h.signWith(old, h.payload(nil)))
		old = rotate()
		h.Advance(5 * time.Minute)
		h.wantRefused(tokens, h.signWith(old, h.payload(nil)))
	}
}

func TestClientAssertion_canBeRetriedAfterOutage(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	tokens := h.connectWithKey()
	for _, status := range [][2]int{{200, 500}, {200, 404}, {200, 302}, {503, 200}} {
		h.Advance(5 * time.Minute)
		h.serve(int32(status[0]), onlyKey)
		h.serveKeys(status[1], h.keySet())
		assertion := h.sign(nil)
		if _, err := h.refreshWith(tokens, withAssertion(assertion)...); directory.KindOf(err) != directory.KindUnavailable {
			t.Errorf("with the statuses %v: %v", status, err)
		}
		h.serve(http.StatusOK, onlyKey)
		h.serveKeys(http.StatusOK, h.keySet())
		tokens = h.mustRefresh(tokens, assertion)
	}
}

func TestClientAssertion_followsChangedMethods(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	public := h.connect(firstClient)
	h.serve(http.StatusOK, onlyKey)
	h.Advance(5 * time.Minute)
	fetches := h.fetches.Load()
	if _, err := h.refresh(firstClient, public); err != nil || h.fetches.Load() != fetches {
		t.Errorf("the earlier grant: %v, with %d fetches", err, h.fetches.Load()-fetches)
	}
	keyed := h.connectWithKey()
	h.serve(http.StatusOK, `"a": 1`)
	h.Advance(5 * time.Minute)
	h.wantRefused(keyed, h.sign(nil))
	if _, err := h.refresh(firstClient, keyed); err != nil {
		t.Errorf("the document allows none again: %v", err)
	}
}

func TestRevoke_ofPublicClientSurvivesOutageOfDocument(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	tokens := h.connect(firstClient)
	h.serve(http.StatusBadGateway, optionalKey)
	h.Advance(5 * time.Minute)
	h.revoke(firstClient, tokens)
	_, err := h.refresh(firstClient, tokens)
	assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
}

func TestAttack107_forgedClientAssertionsAreRefused(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	tokens, stranger, encode := h.connect(firstClient), newClientKey(t), base64.RawURLEncoding.EncodeToString
	stranger.KeyID = h.key.KeyID
	parts := strings.Split(h.sign(nil), ".")
	for name, assertion := range map[string]string{
		"embedded key":    h.signWith(stranger, h.payload(nil)),
		"unsigned":        encode([]byte(`{"alg":"none"}`)) + "." + parts[1] + ".",
		"HMAC":            h.signWith(jose.JSONWebKey{Key: []byte(h.keySet()), KeyID: h.key.KeyID, Algorithm: "HS256"}, h.payload(nil)),
		"changed claims":  parts[0] + "." + encode(h.payload(nil)) + "." + parts[2],
		"duplicate claim": h.signWith(h.key, append([]byte(`{"aud":"other",`), h.payload(nil)[1:]...)),
		"oversized":       h.sign(jwtClaims{"a": strings.Repeat("a", 8<<10)}),
		"malformed":       "a.b.c",
		"empty":           "",
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.refreshWith(tokens, withAssertion(assertion)...)
			assertOAuthError(t, err, authserver.CodeInvalidClient, false)
		})
	}
	h.wantRefused(tokens, h.sign(nil), "client_assertion_type", "other")
	h.wantRefused(tokens, h.sign(nil), "client_id", string(spa))
	_, err := h.refreshWith(tokens, withAssertion(h.sign(nil), "client_secret", "a")...)
	assertOAuthError(t, err, authserver.CodeInvalidRequest, false)
	h.mustRefresh(tokens, h.sign(nil))
}

func TestAttack108_clientAssertionsWithInvalidClaimsAreRefused(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	tokens, now := h.connectWithKey(), h.Now().Unix()
	for name, changes := range map[string]jwtClaims{
		"other audience": {"aud": "https://other.example/token"}, "two audiences": {"aud": []string{issuer, "other"}}, "no audience": {"aud": nil},
		"other issuer": {"iss": secondClient}, "other subject": {"sub": secondClient},
		"client with the same keys": {"iss": secondClient, "sub": secondClient}, "no ID": {"jti": nil},
		"expired": {"exp": now - 120}, "no expiry": {"exp": nil}, "distant expiry": {"exp": now + 7200},
		"not yet valid": {"nbf": now + 120}, "issued in the future": {"iat": now + 120},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := h.refreshWith(tokens, withAssertion(h.sign(changes))...)
			assertOAuthError(t, err, authserver.CodeInvalidClient, false)
		})
	}
	h.mustRefresh(tokens, h.sign(nil))
}

func TestAttack109_clientAssertionWorksOnceOnAnyNode(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	tokens, assertion := h.connectWithKey(), h.sign(nil)
	var accepted atomic.Int32
	var wg sync.WaitGroup
	for range 4 {
		node := apps.New(h.Deps)
		request := codeGrantRequest("", withAssertion(assertion, "grant_type", "refresh_token", "refresh_token", tokens.Refresh.Reveal())...)
		wg.Go(func() {
			if _, err := node.IssueTokens(t.Context(), request); err == nil {
				accepted.Add(1)
			}
		})
	}
	if wg.Wait(); accepted.Load() != 1 {
		t.Errorf("the assertion was accepted %d times", accepted.Load())
	}
	tokens = h.mustRefresh(tokens, h.sign(nil)) // A client that lost the response signs again.
	for range 7 {
		h.Advance(55 * time.Second)
		h.wantRefused(tokens, assertion)
	}
}

func TestAttack110_stolenCodeOrTokenIsUselessWithoutTheKey(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	_, err := h.redeem(firstClient, h.consent(firstClient))
	assertOAuthError(t, err, authserver.CodeInvalidClient, false)
	tokens := h.mustRefresh(h.connectWithKey(), h.sign(nil))
	_, err = h.refresh(firstClient, tokens)
	assertOAuthError(t, err, authserver.CodeInvalidClient, false)
	forged := h.signWith(newClientKey(t), h.payload(nil))
	for _, request := range [][2]string{
		{tokens.Access.Reveal(), ""}, {tokens.Refresh.Reveal(), ""}, {tokens.Refresh.Reveal(), forged}, {"unknown", forged},
	} {
		assertOAuthError(t, h.revokeWith(request[0], request[1]), authserver.CodeInvalidClient, false)
	}
	h.assertActive(invoices, tokens.Access, true)

	h.serve(http.StatusBadGateway, onlyKey)
	h.Advance(5 * time.Minute)
	if _, err := h.refresh(firstClient, tokens); directory.KindOf(err) != directory.KindUnavailable {
		t.Errorf("while the document is unavailable: %v", err)
	}
	h.serve(http.StatusOK, onlyKey)
	if err := h.revokeWith(tokens.Refresh.Reveal(), h.sign(jwtClaims{"aud": h.Region.URL + apps.PathRevoke})); err != nil {
		t.Fatal(err)
	}
	_, err = h.refreshWith(tokens, withAssertion(h.sign(nil))...)
	assertOAuthError(t, err, authserver.CodeInvalidGrant, false)
}

func TestAttack111_keysComeOnlyFromOneAllowedSource(t *testing.T) {
	h := newKeyHarness(t, optionalKey)
	tokens := h.connect(firstClient)
	h.serveKeys(http.StatusOK, strings.Repeat(" ", 5<<10)+h.keySet())
	h.wantRefused(tokens, h.sign(nil))
	h.serveKeys(http.StatusOK, h.keySet())
	for _, document := range []string{
		`"jwks_uri": "ftp://127.0.0.1/keys"`, `"jwks": 7`, `"jwks": {"keys": []}`, optionalKey + `, "jwks": ` + h.keySet(),
	} {
		h.serve(http.StatusOK, document)
		h.Advance(5 * time.Minute)
		h.wantRefused(tokens, h.sign(nil))
		h.connect(firstClient) // Unusable keys do not matter without an assertion.
	}
}

func TestAttack111_tokenRequestWithoutGrantFetchesNothing(t *testing.T) {
	h := newKeyHarness(t, onlyKey)
	_, err := h.IssueTokens(t.Context(), codeGrantRequest("unknown", withAssertion(h.sign(nil))...))
	if assertOAuthError(t, err, authserver.CodeInvalidGrant, false); h.fetches.Load() != 0 {
		t.Errorf("%d fetches", h.fetches.Load())
	}
}
