package oidc

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

// clientCredential authenticates us at a token endpoint: a client secret, or an assertion.
type clientCredential struct {
	secret    seal.Secret
	assertion string
	previous  bool // it belongs to the secret or certificate before the present one
}

// clientCredentials returns our client credentials, the likeliest first: one, or two during the rotation of a secret or certificate.
func (s *Service) clientCredentials(ctx context.Context, connection *directory.Connection, meta *provider.Metadata) ([]clientCredential, *Refusal) {
	if connection.AuthMethod == directory.AuthPrivateKey {
		return s.assertionCredentials(ctx, connection, meta)
	}
	var credentials []clientCredential
	for i, sealed := range []seal.Sealed{connection.ClientSecret, connection.PreviousSecret} {
		if i > 0 && len(sealed) == 0 {
			break
		}
		secret, err := s.deps.Keyring.Open(SecretPlace(s.deps.Identity, connection.Organization, connection.ID), sealed)
		if err != nil {
			return nil, refuse(ReasonInternal, err)
		}
		credentials = append(credentials, clientCredential{secret: secret, previous: i > 0})
	}
	return credentials, nil
}

// credentialCheckTimeout is the timeout for testing a client secret.
const credentialCheckTimeout = 5 * time.Second

// RejectsSecrets reports whether a connection's provider rejects our newest credential, and whether it rejects all of them. It exchanges a made-up
// code: a provider reports failed client authentication first (RFC 6749 §5.2). A provider that does not respond counts as rejecting nothing.
func (s *Service) RejectsSecrets(ctx context.Context, connection *directory.Connection) (newest, all bool) {
	ctx, cancel := context.WithTimeout(ctx, credentialCheckTimeout)
	defer cancel()
	meta, refusal := s.metadata(ctx, connection.Issuer)
	if refusal != nil {
		return false, false
	}
	credentials, refusal := s.clientCredentials(ctx, connection, meta)
	if refusal != nil {
		return false, false
	}
	all = true
	for i, credential := range credentials {
		_, err := s.providers.Exchange(ctx, meta, &provider.Exchange{
			Code: seal.RandomText(32), Verifier: seal.RandomText(43), RedirectURI: s.deps.Region.RedirectURI(connection),
			ClientID: connection.ClientID, Secret: credential.secret, Basic: connection.AuthMethod == directory.AuthBasic, Assertion: credential.assertion,
		})
		refusal := classifyExchangeError(connection, err)
		rejected := refusal != nil && (refusal.Reason == ReasonClientSecret || refusal.Reason == ReasonClientSecretExpired)
		newest = newest || rejected && i == 0
		all = all && rejected
	}
	if ctx.Err() != nil {
		return false, false
	}
	return newest, all
}

// SecretPlace is where a connection's client secret is sealed.
func SecretPlace(identity state.Identity, organization directory.OrganizationID, connection directory.ConnectionID) seal.Scope {
	return connection.SecretRow().SealContext(identity.Region, identity.Cluster, organization)
}

// maxCredentialOrders limits the connections whose order of proofs is remembered.
const maxCredentialOrders = 1000

// credentialOrder remembers which proof a connection's provider last accepted, if it rejected the first. So a provider that invalidates the
// code at the first attempt costs one sign-in, not all of them.
type credentialOrder struct {
	mu       sync.Mutex
	accepted map[directory.ConnectionID]acceptedCredential // guarded by mu
}

type acceptedCredential struct {
	fingerprint directory.Hash // of the connection
	previous    bool
}

// credentialFingerprint identifies a connection's credentials, which may be the same across its versions.
func credentialFingerprint(c *directory.Connection) directory.Hash {
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %q %x %x %d", c.Issuer, c.ClientID, c.AuthMethod, []byte(c.ClientSecret),
		[]byte(c.PreviousSecret), c.SecretExpires))
}

func newCredentialOrder() *credentialOrder {
	return &credentialOrder{accepted: make(map[directory.ConnectionID]acceptedCredential)}
}

// reorder puts a connection's proofs, the likeliest first, into the order in which to try them.
func (o *credentialOrder) reorder(connection *directory.Connection, credentials []clientCredential) []clientCredential {
	o.mu.Lock()
	defer o.mu.Unlock()
	if last, known := o.accepted[connection.ID]; known && last.fingerprint == credentialFingerprint(connection) && last.previous != credentials[0].previous {
		slices.Reverse(credentials)
	}
	return credentials
}

// markAccepted records the proof that was accepted after another one was rejected.
func (o *credentialOrder) markAccepted(connection *directory.Connection, credential clientCredential) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.accepted) >= maxCredentialOrders {
		clear(o.accepted)
	}
	o.accepted[connection.ID] = acceptedCredential{credentialFingerprint(connection), credential.previous}
}
