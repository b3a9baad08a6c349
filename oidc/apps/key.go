package apps

import (
	"crypto"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/cryptosigner"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// keyUses are those of the keys that sign for applications, one for each algorithm.
var keyUses = []directory.KeyUse{directory.KeyIDToken, directory.KeyIDTokenRSA}

// algorithms are those that applications choose from.
var algorithms = []jose.SignatureAlgorithm{directory.AlgorithmEC, directory.AlgorithmRSA}

// signerCache remembers opened private keys by kid: opening one costs more than a signature.
type signerCache struct {
	mu      sync.Mutex // guards what follows
	signers map[string]crypto.Signer
}

// keyPlace is where the private part of a signing key is sealed, see directory.SigningKey.
func (s *Service) keyPlace(id string) seal.Scope {
	return directory.SigningKeyRow(id).SealContext(s.Identity.Region, s.Identity.Cluster, "")
}

// signingKey returns the key to sign with now, and its kid. A job of the leader makes the keys; a new region has none for a
// moment.
func (s *Service) signingKey(view *state.View, use directory.KeyUse) (crypto.Signer, string, error) {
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

func (s *Service) loadSigner(key *directory.SigningKey) (crypto.Signer, error) {
	s.keys.mu.Lock()
	defer s.keys.mu.Unlock()
	if signer, ok := s.keys.signers[key.ID]; ok {
		return signer, nil
	}
	private, err := s.Keyring.Open(s.keyPlace(key.ID), key.Private)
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

// sign returns claims as a JWT for an application, of a type (RFC 8725 §3.11: a token of one type is never taken for one of another).
func (s *Service) sign(view *state.View, a *directory.Application, typ string, claims any) (string, error) {
	key, kid, err := s.signingKey(view, a.KeyUse())
	if err != nil {
		return "", err
	}
	text, err := signJWT(key, a.KeyUse().Algorithm(), kid, typ, claims)
	if err != nil {
		return "", &directory.Error{Kind: directory.KindInternal, Err: fmt.Errorf("sign: %w", err)}
	}
	return text, nil
}

// deterministicSigner is a key that gives the same signature for the same claims (RFC 6979), so that any node can repeat an answer.
type deterministicSigner struct{ crypto.Signer }

func (k deterministicSigner) Sign(_ io.Reader, digest []byte, options crypto.SignerOpts) ([]byte, error) {
	return k.Signer.Sign(nil, digest, options)
}

func signJWT(key crypto.Signer, algorithm, kid, typ string, claims any) (string, error) {
	payload, err := json.Marshal(claims)
	if err != nil {
		return "", err
	}
	options := new(jose.SignerOptions).WithType(jose.ContentType(typ)).WithHeader(jose.HeaderKey("kid"), kid)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(algorithm), Key: cryptosigner.Opaque(deterministicSigner{key})}, options)
	if err != nil {
		return "", err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}

// idTokenHint is what an ID token of ours says, whatever its age.
type idTokenHint struct {
	Issuer   string                  `json:"iss"`
	Subject  directory.ResourceID    `json:"sub"`
	Audience directory.ApplicationID `json:"aud"`
	Session  directory.SessionID     `json:"sid"`
}

const maxHintToken = 32 << 10 // bytes

// verifyIDTokenHint reads an id_token_hint: any ID token that a key of ours signed, expired ones included (RP-Initiated Logout §2).
func (s *Service) verifyIDTokenHint(view *state.View, text string) (idTokenHint, bool) {
	if text == "" || len(text) > maxHintToken {
		return idTokenHint{}, false
	}
	token, err := jose.ParseSignedCompact(text, algorithms)
	if err != nil || len(token.Signatures) != 1 {
		return idTokenHint{}, false
	}
	header := token.Signatures[0].Protected
	if header.ExtraHeaders[jose.HeaderType] != typeIDToken {
		return idTokenHint{}, false
	}
	for _, key := range slices.Concat(view.SigningKeys(directory.KeyIDToken), view.SigningKeys(directory.KeyIDTokenRSA)) {
		var public jose.JSONWebKey
		if key.ID != header.KeyID || json.Unmarshal([]byte(key.Public), &public) != nil {
			continue
		}
		payload, err := token.Verify(public)
		var h idTokenHint
		if err != nil || json.Unmarshal(payload, &h) != nil || h.Issuer != s.issuer {
			return idTokenHint{}, false
		}
		return h, true
	}
	return idTokenHint{}, false
}
