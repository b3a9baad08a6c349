package apps

import (
	"crypto"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// keyUses lists the types of keys that sign tokens for applications and APIs. There is one type per algorithm.
var keyUses = []directory.KeyUse{directory.KeyIDToken, directory.KeyIDTokenRSA}

// algorithms lists the signing algorithms that an application or API can choose.
var algorithms = []jose.SignatureAlgorithm{directory.AlgorithmEC, directory.AlgorithmRSA}

// signerCache caches decrypted private keys by key ID, because decrypting and parsing a key costs more than signing.
type signerCache struct {
	mu      sync.Mutex // guards signers
	signers map[string]crypto.Signer
}

// keyScope returns the seal.Scope that binds an encrypted private key to its ledger row. See directory.SigningKey.
func (s *Service) keyScope(id string) seal.Scope {
	return directory.SigningKeySecretRow(id).SealContext(s.Identity.Region, s.Identity.Cluster, "")
}

// loadActiveSigningKey returns the active signing key and its key ID. A new region has no key until a background job on the
// leader generates one, shortly after startup.
func (s *Service) loadActiveSigningKey(view *state.View, use directory.KeyUse) (crypto.Signer, string, error) {
	key, ok := directory.ActiveSigningKey(view.SigningKeys(use), s.now())
	if !ok {
		return nil, "", directory.Unavailable(time.Second, nil, "the region has no signing key yet")
	}
	signer, err := s.loadSigner(key)
	if err != nil {
		return nil, "", &directory.Error{Kind: directory.KindInternal, Err: fmt.Errorf("signing key %s: %w", key.ID, err)}
	}
	return signer, key.ID, nil
}

// checkSigningKeys fails if a key is missing that an application's tokens may need.
func (s *Service) checkSigningKeys(view *state.View, a *directory.Application) error {
	_, _, err := s.loadActiveSigningKey(view, a.SigningKeyUse())
	for _, api := range findCallableAPIs(view, a.ID) {
		if err == nil {
			_, _, err = s.loadActiveSigningKey(view, api.SigningKeyUse())
		}
	}
	return err
}

func (s *Service) loadSigner(key *directory.SigningKey) (crypto.Signer, error) {
	s.keys.mu.Lock()
	defer s.keys.mu.Unlock()
	if signer, ok := s.keys.signers[key.ID]; ok {
		return signer, nil
	}
	private, err := s.Keyring.Open(s.keyScope(key.ID), key.Private)
	if err != nil {
		return nil, err
	}
	signer, err := seal.ParseSigningKey(private)
	if err != nil {
		return nil, err
	}
	if s.keys.signers == nil || len(s.keys.signers) >= len(keyUses)*directory.MaxSigningKeys {
		s.keys.signers = make(map[string]crypto.Signer)
	}
	s.keys.signers[key.ID] = signer
	return signer, nil
}

// sign encodes the claims as a JWT and signs it with the active key. The typ header prevents one type of token from
// being mistaken for another (RFC 8725 §3.11).
func (s *Service) sign(view *state.View, use directory.KeyUse, typ string, claims any) (string, error) {
	key, kid, err := s.loadActiveSigningKey(view, use)
	if err != nil {
		return "", err
	}
	text, err := signJWT(key, use.Algorithm(), kid, typ, claims)
	if err != nil {
		return "", &directory.Error{Kind: directory.KindInternal, Err: fmt.Errorf("sign: %w", err)}
	}
	return text, nil
}

// idTokenHint holds the claims of an id_token_hint, which may have expired.
type idTokenHint struct {
	Issuer   string                  `json:"iss"`
	Subject  directory.ResourceID    `json:"sub"`
	Audience directory.ApplicationID `json:"aud"`
	Session  directory.SessionID     `json:"sid"`
}

// verifyIDTokenHint verifies and parses an id_token_hint. It accepts any ID token that was signed with one of this
// region's keys, even if the token has expired (RP-Initiated Logout §2).
func (s *Service) verifyIDTokenHint(view *state.View, text string) (idTokenHint, bool) {
	var h idTokenHint
	if !verifyJWT(view, text, typeIDToken, &h) || h.Issuer != s.issuer {
		return idTokenHint{}, false
	}
	return h, true
}

const maxJWT = 32 << 10 // in bytes

// verifyJWT decodes the claims of a JWT. It reports whether the JWT has the given type and was signed with one of this
// region's keys.
func verifyJWT(view *state.View, text, typ string, claims any) bool {
	if text == "" || len(text) > maxJWT {
		return false
	}
	token, err := jose.ParseSignedCompact(text, algorithms)
	if err != nil || len(token.Signatures) != 1 {
		return false
	}
	header := token.Signatures[0].Protected
	if header.ExtraHeaders[jose.HeaderType] != typ {
		return false
	}
	for _, key := range slices.Concat(view.SigningKeys(directory.KeyIDToken), view.SigningKeys(directory.KeyIDTokenRSA)) {
		var public jose.JSONWebKey
		if key.ID != header.KeyID || json.Unmarshal([]byte(key.Public), &public) != nil {
			continue
		}
		payload, err := token.Verify(public)
		return err == nil && json.Unmarshal(payload, claims) == nil
	}
	return false
}
