package oidc

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-jose/go-jose/v4"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

const assertionLifetime = time.Minute

// NewSigningKey generates a signing key for the given purpose, and returns the command that stores the key in the
// ledger. The private key in the command is sealed. The key ID is the thumbprint of the public key (RFC 7638).
//
// The last argument guards against concurrent changes. It must be the ID of the newest existing key with the same
// purpose.
func NewSigningKey(
	keyring *seal.Keyring, identity state.Identity, now time.Time, use directory.KeyUse, expect string,
) (command.PutSigningKey, error) {
	private, err := seal.NewSigningKey(use.Algorithm())
	if err != nil {
		return command.PutSigningKey{}, err
	}
	signer, err := seal.ParseSigningKey(private)
	if err != nil {
		return command.PutSigningKey{}, err
	}
	public := jose.JSONWebKey{Key: signer.Public(), Algorithm: use.Algorithm(), Use: "sig"}
	thumbprint, err := public.Thumbprint(crypto.SHA256)
	if err != nil {
		return command.PutSigningKey{}, fmt.Errorf("cannot create a signing key: %w", err)
	}
	public.KeyID = base64.RawURLEncoding.EncodeToString(thumbprint)
	if use == directory.KeyCertificate {
		if err := addCertificate(&public, signer, identity.Region, now); err != nil {
			return command.PutSigningKey{}, fmt.Errorf("cannot create a signing key: %w", err)
		}
	}
	published, err := json.Marshal(public)
	if err != nil {
		return command.PutSigningKey{}, fmt.Errorf("cannot create a signing key: %w", err)
	}
	sealed, err := keyring.Seal(SigningKeyScope(identity, public.KeyID), private)
	if err != nil {
		return command.PutSigningKey{}, fmt.Errorf("cannot create a signing key: %w", err)
	}
	return command.PutSigningKey{ID: public.KeyID, Use: use, Private: sealed, Public: string(published), Expect: expect}, nil
}

// addCertificate adds a certificate to a public key. The certificate is backdated by one hour to allow for clock skew.
// It is created once and stored with the key so that every node serves the same bytes.
func addCertificate(public *jose.JSONWebKey, signer crypto.Signer, region string, now time.Time) error {
	until := now.Add(time.Duration(directory.CertificateLifetime) * time.Microsecond)
	der, err := seal.NewSelfSignedCertificate(signer, "Domicile "+region, now.Add(-time.Hour), until)
	if err != nil {
		return err
	}
	certificate, err := x509.ParseCertificate(der)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(der)
	public.Certificates, public.CertificateThumbprintSHA256 = []*x509.Certificate{certificate}, sum[:]
	return nil
}

// SigningKeyScope returns the seal.Scope that binds an encrypted private signing key to its ledger row.
func SigningKeyScope(identity state.Identity, id string) seal.Scope {
	return directory.SigningKeySecretRow(id).SealContext(identity.Region, identity.Cluster, "")
}

// ClientKeys returns the JSON Web Key Set that identity providers use to verify our client assertions. The set is
// public and identical on every node. ClientKeys returns a KindUnavailable error if the node cannot serve reads.
func (s *Service) ClientKeys(ctx context.Context) ([]byte, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	set := struct {
		Keys []json.RawMessage `json:"keys"`
	}{[]json.RawMessage{}}
	for _, key := range directory.PublishedKeys(view.SigningKeys(directory.KeyClientAssertion), s.now()) {
		set.Keys = append(set.Keys, json.RawMessage(key.Public))
	}
	return json.Marshal(set)
}

// errNoKey means that the leader has not generated a signing key yet.
var errNoKey = errors.New("the region has no signing key yet")

// ClientCertificate returns the PEM-encoded client certificate. Owners upload it to identity providers that do not
// accept a key set. The certificate is public and identical on every node. ClientCertificate returns a KindNotFound
// error if the region has no certificate yet, and a KindUnavailable error if the node cannot serve reads.
func (s *Service) ClientCertificate(ctx context.Context) ([]byte, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	keys := directory.CertificateKeys(view.SigningKeys(directory.KeyCertificate), s.now())
	if len(keys) == 0 {
		return nil, directory.Errorf(directory.KindNotFound, "", "the region has no certificate yet")
	}
	public, err := parseJWKWithCertificate(keys[0])
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public.Certificates[0].Raw}), nil
}

// parseJWKWithCertificate parses the public JWK of a signing key. It returns an error if the key has no certificate.
func parseJWKWithCertificate(key *directory.SigningKey) (*jose.JSONWebKey, error) {
	var public jose.JSONWebKey
	if err := json.Unmarshal([]byte(key.Public), &public); err != nil {
		return nil, fmt.Errorf("cannot read signing key %s: %w", key.ID, err)
	}
	if len(public.Certificates) == 0 || len(public.CertificateThumbprintSHA256) == 0 {
		return nil, fmt.Errorf("signing key %s has no certificate", key.ID)
	}
	return &public, nil
}

// buildAssertionCredentials returns the client assertions for private_key_jwt authentication (OpenID Connect Core §9,
// RFC 7523 §3).
//
// If the identity provider fetches our key set, there is one assertion. Its audience is a single string, the issuer, so
// that no other identity provider accepts the assertion.
//
// If a certificate was uploaded instead, there is one assertion per valid certificate. The audience is then the token
// endpoint, as the Entra ID documentation specifies. In Entra ID version 1.0, this endpoint is not on the issuer's
// host. An attacker still cannot choose the endpoint, because it comes from a discovery document on Microsoft's own
// host.
func (s *Service) buildAssertionCredentials(
	ctx context.Context, connection *directory.Connection, meta *provider.Metadata,
) ([]clientCredential, *Refusal) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, newRefusal(ReasonUnavailable, err)
	}
	var keys []*directory.SigningKey
	audience := connection.Issuer
	if connection.UsesCertificate() {
		keys = directory.CertificateKeysForConnection(connection, view.SigningKeys(directory.KeyCertificate), s.now())
		audience = meta.TokenEndpoint
	} else if key, ok := directory.ActiveSigningKey(view.SigningKeys(directory.KeyClientAssertion), s.now()); ok {
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, newRefusal(ReasonNoSigningKey, errNoKey)
	}
	var credentials []clientCredential
	newest := slices.MaxFunc(keys, func(a, b *directory.SigningKey) int { return cmp.Compare(a.Created, b.Created) })
	for _, key := range keys {
		assertion, err := s.signClientAssertion(key, connection, audience)
		if err != nil {
			return nil, newRefusal(ReasonInternal, err)
		}
		credentials = append(credentials, clientCredential{assertion: assertion, previous: key != newest})
	}
	return credentials, nil
}

// signClientAssertion returns a signed client assertion whose timestamps are based on the identity provider's clock.
func (s *Service) signClientAssertion(
	key *directory.SigningKey, connection *directory.Connection, audience string,
) (string, error) {
	now := s.providers.Provider(connection.Issuer).EstimatedTime(s.deps.Now())
	client := connection.ClientID
	claims, err := json.Marshal(map[string]any{
		"iss": client, "sub": client, "aud": audience, "jti": seal.NewID(),
		"iat": now.Unix(), "nbf": now.Add(-clockSlack).Unix(), "exp": now.Add(assertionLifetime).Unix(),
	})
	if err != nil {
		return "", err
	}
	return s.signJWS(key, claims)
}

// signJWS signs payload with one of the region's keys and returns a compact JWS. The header identifies the key by its ID
// or, for a certificate, by its thumbprint.
func (s *Service) signJWS(key *directory.SigningKey, payload []byte) (string, error) {
	private, err := s.deps.Keyring.Open(SigningKeyScope(s.deps.Identity, key.ID), key.Private)
	if err != nil {
		return "", err
	}
	parsed, err := seal.ParseSigningKey(private)
	if err != nil {
		return "", err
	}
	jwk := jose.JSONWebKey{Key: parsed, KeyID: key.ID}
	header := (&jose.SignerOptions{}).WithType("JWT")
	if key.Use == directory.KeyCertificate {
		public, err := parseJWKWithCertificate(key)
		if err != nil {
			return "", err
		}
		jwk.KeyID = ""
		header = header.WithHeader("x5t#S256", base64.RawURLEncoding.EncodeToString(public.CertificateThumbprintSHA256))
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.SignatureAlgorithm(key.Use.Algorithm()), Key: jwk}, header)
	if err != nil {
		return "", err
	}
	signed, err := signer.Sign(payload)
	if err != nil {
		return "", err
	}
	return signed.CompactSerialize()
}
