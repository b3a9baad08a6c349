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

// NewSigningKey makes a key of the region for one use, sealed, as the command that puts it into the ledger. Its id is the
// thumbprint of its public part (RFC 7638). Expect is the id of the newest key of the use that the caller saw.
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
		return command.PutSigningKey{}, fmt.Errorf("new signing key: %w", err)
	}
	public.KeyID = base64.RawURLEncoding.EncodeToString(thumbprint)
	if use == directory.KeyCertificate {
		if err := addCertificate(&public, signer, identity.Region, now); err != nil {
			return command.PutSigningKey{}, fmt.Errorf("new signing key: %w", err)
		}
	}
	published, err := json.Marshal(public)
	if err != nil {
		return command.PutSigningKey{}, fmt.Errorf("new signing key: %w", err)
	}
	sealed, err := keyring.Seal(SigningKeyPlace(identity, public.KeyID), private)
	if err != nil {
		return command.PutSigningKey{}, fmt.Errorf("new signing key: %w", err)
	}
	return command.PutSigningKey{ID: public.KeyID, Use: use, Private: sealed, Public: string(published), Expect: expect}, nil
}

// addCertificate adds a certificate to a public key, valid from an hour ago, because clocks differ. It is made once and kept with the
// key, so that every node gives out the same bytes.
func addCertificate(public *jose.JSONWebKey, signer crypto.Signer, region string, now time.Time) error {
	until := now.Add(time.Duration(directory.CertificateLifetime) * time.Microsecond)
	der, err := seal.SelfSignedCertificate(signer, "Domicile "+region, now.Add(-time.Hour), until)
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

// SigningKeyPlace is where the private part of a signing key is sealed.
func SigningKeyPlace(identity state.Identity, id string) seal.Scope {
	return directory.SigningKeyRow(id).SealContext(identity.Region, identity.Cluster, "")
}

// ClientKeys returns the JSON Web Key Set with which providers check our client assertions: public, the same on every node.
// The error is a *directory.Error of KindUnavailable.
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

// errNoKey: the leader has not made a key yet.
var errNoKey = errors.New("the region has no signing key yet")

// ClientCertificate returns the certificate that owners upload to a provider that accepts no key set, in PEM. It is public, and the
// same on every node. Errors: KindNotFound while the region has none, KindUnavailable.
func (s *Service) ClientCertificate(ctx context.Context) ([]byte, error) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, err
	}
	keys := directory.CertificateKeys(view.SigningKeys(directory.KeyCertificate), s.now())
	if len(keys) == 0 {
		return nil, directory.Errorf(directory.KindNotFound, "", "the region has no certificate yet")
	}
	public, err := parseCertifiedKey(keys[0])
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: public.Certificates[0].Raw}), nil
}

// parseCertifiedKey reads the public part of a key that has a certificate.
func parseCertifiedKey(key *directory.SigningKey) (*jose.JSONWebKey, error) {
	var public jose.JSONWebKey
	if err := json.Unmarshal([]byte(key.Public), &public); err != nil {
		return nil, fmt.Errorf("read signing key %s: %w", key.ID, err)
	}
	if len(public.Certificates) == 0 || len(public.CertificateThumbprintSHA256) == 0 {
		return nil, fmt.Errorf("signing key %s has no certificate", key.ID)
	}
	return &public, nil
}

// assertionCredentials are the client assertions of private_key_jwt (Core §9, RFC 7523 §3). If the provider fetches our keys there is
// one, and its audience is the issuer as a single string, so that no other provider accepts it. If a certificate was uploaded
// there is one for each valid certificate, and the audience is the token endpoint, as Entra ID documents it: its issuer has
// another host in version 1.0. The endpoint comes from Microsoft's own host, so nobody else can choose it.
func (s *Service) assertionCredentials(ctx context.Context, connection *directory.Connection, meta *provider.Metadata) ([]clientCredential, *Refusal) {
	view, err := s.deps.Viewer.View(ctx, state.Local())
	if err != nil {
		return nil, refuse(ReasonUnavailable, err)
	}
	var keys []*directory.SigningKey
	audience := connection.Issuer
	if connection.UsesCertificate() {
		keys = directory.CertificateKeysFor(connection, view.SigningKeys(directory.KeyCertificate), s.now())
		audience = meta.TokenEndpoint
	} else if key, ok := directory.ActiveSigningKey(view.SigningKeys(directory.KeyClientAssertion), s.now()); ok {
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, refuse(ReasonNoSigningKey, errNoKey)
	}
	var credentials []clientCredential
	newest := slices.MaxFunc(keys, func(a, b *directory.SigningKey) int { return cmp.Compare(a.Created, b.Created) })
	for _, key := range keys {
		assertion, err := s.signClientAssertion(key, connection, audience)
		if err != nil {
			return nil, refuse(ReasonInternal, err)
		}
		credentials = append(credentials, clientCredential{assertion: assertion, previous: key != newest})
	}
	return credentials, nil
}

// signClientAssertion signs a client assertion, using the provider's clock.
func (s *Service) signClientAssertion(key *directory.SigningKey, connection *directory.Connection, audience string) (string, error) {
	now, client := s.providers.Provider(connection.Issuer).Clock(s.deps.Now()), connection.ClientID
	claims, err := json.Marshal(map[string]any{
		"iss": client, "sub": client, "aud": audience, "jti": seal.NewID(),
		"iat": now.Unix(), "nbf": now.Add(-clockSlack).Unix(), "exp": now.Add(assertionLifetime).Unix(),
	})
	if err != nil {
		return "", err
	}
	return s.sign(key, claims)
}

// sign returns a compact JWS by one of the region's keys. Its header names the key, or the certificate by its thumbprint.
func (s *Service) sign(key *directory.SigningKey, payload []byte) (string, error) {
	private, err := s.deps.Keyring.Open(SigningKeyPlace(s.deps.Identity, key.ID), key.Private)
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
		public, err := parseCertifiedKey(key)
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
