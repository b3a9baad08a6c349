package oidc

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
	"domicile/oidc/provider"
)

// clientCredential authenticates the client at a token endpoint. It holds either a client secret or a client assertion.
type clientCredential struct {
	secret    seal.Secret
	assertion string
	previous  bool // true if this credential uses the previous secret or certificate
}

// loadClientCredentials returns the connection's client credentials, starting with the one most likely to be accepted.
// Normally there is one credential. There are two while a secret or certificate is being rotated.
func (s *Service) loadClientCredentials(
	ctx context.Context, connection *directory.Connection, meta *provider.Metadata,
) ([]clientCredential, *Refusal) {
	if connection.AuthMethod == directory.AuthPrivateKey {
		return s.buildAssertionCredentials(ctx, connection, meta)
	}
	var credentials []clientCredential
	for i, sealed := range []seal.Sealed{connection.ClientSecret, connection.PreviousSecret} {
		if i > 0 && len(sealed) == 0 {
			break
		}
		secret, err := s.deps.Keyring.Open(ClientSecretScope(s.deps.Identity, connection.Organization, connection.ID), sealed)
		if err != nil {
			return nil, newRefusal(ReasonInternal, err)
		}
		credentials = append(credentials, clientCredential{secret: secret, previous: i > 0})
	}
	return credentials, nil
}

// credentialCheckTimeout is the timeout for testing a connection's client credentials.
const credentialCheckTimeout = 5 * time.Second

// ProbeClientCredentials tests a connection's client credentials. The first result reports whether the identity
// provider rejects the newest credential. The second reports whether all credentials are rejected. Both are false if
// the identity provider does not respond.
//
// The probe tries to redeem a random authorization code. This works because identity providers authenticate the client
// before they check the code (RFC 6749 §5.2).
func (s *Service) ProbeClientCredentials(ctx context.Context, connection *directory.Connection) (newest, all bool) {
	if connection.IsSAML() {
		return false, false // there is no endpoint to test
	}
	ctx, cancel := context.WithTimeout(ctx, credentialCheckTimeout)
	defer cancel()
	meta, refusal := s.fetchMetadata(ctx, connection.Issuer)
	if refusal != nil {
		return false, false
	}
	credentials, refusal := s.loadClientCredentials(ctx, connection, meta)
	if refusal != nil {
		return false, false
	}
	all = true
	for i, credential := range credentials {
		_, err := s.providers.ExchangeCode(ctx, meta, &provider.ExchangeRequest{
			Code:        seal.RandomText(32),
			Verifier:    seal.RandomText(43),
			RedirectURI: s.deps.Region.RegisteredRedirectURI(connection),
			ClientID:    connection.ClientID,
			Secret:      credential.secret,
			Basic:       connection.AuthMethod == directory.AuthBasic,
			Assertion:   credential.assertion,
		})
		rejected := isClientRejection(connection, err)
		newest = newest || rejected && i == 0
		all = all && rejected
	}
	if ctx.Err() != nil {
		return false, false
	}
	return newest, all
}

// isClientRejection reports whether the response to a probe rejects the client rather than the random code.
func isClientRejection(connection *directory.Connection, err error) bool {
	if e, ok := errors.AsType[*provider.Error](err); ok && e.Code == "invalid_grant" {
		return false // some identity providers send this error with status 401
	}
	refusal := classifyExchangeError(connection, err)
	return refusal != nil && (refusal.Reason == ReasonClientSecret || refusal.Reason == ReasonClientSecretExpired)
}

// ClientSecretScope returns the seal.Scope that binds an encrypted client secret to its connection.
func ClientSecretScope(
	identity state.Identity, organization directory.OrganizationID, connection directory.ConnectionID,
) seal.Scope {
	return connection.SecretRow().SealContext(identity.Region, identity.Cluster, organization)
}

// maxCredentialOrders is the maximum number of connections that a credentialOrder remembers.
const maxCredentialOrders = 1000

// credentialOrder remembers which credential worked for each connection, so that later sign-ins try it first. This
// matters because some identity providers invalidate the authorization code after a failed attempt. If the rejected
// credential were always tried first, every sign-in would fail.
type credentialOrder struct {
	mu       sync.Mutex
	accepted map[directory.ConnectionID]acceptedCredential // guarded by mu
}

type acceptedCredential struct {
	fingerprint directory.Hash // hash of the connection's credentials, used to detect that they have changed
	previous    bool
}

// credentialFingerprint returns a hash of a connection's credentials. Unlike the connection's version, the hash stays
// the same when other settings change.
func credentialFingerprint(c *directory.Connection) directory.Hash {
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %q %x %x %d", c.Issuer, c.ClientID, c.AuthMethod, []byte(c.ClientSecret),
		[]byte(c.PreviousSecret), c.SecretExpires))
}

func newCredentialOrder() *credentialOrder {
	return &credentialOrder{accepted: make(map[directory.ConnectionID]acceptedCredential)}
}

// moveAcceptedToFront moves the most recently accepted credential to the front of the slice, and returns the slice.
func (o *credentialOrder) moveAcceptedToFront(
	connection *directory.Connection, credentials []clientCredential,
) []clientCredential {
	o.mu.Lock()
	defer o.mu.Unlock()
	if last, known := o.accepted[connection.ID]; known && last.fingerprint == credentialFingerprint(connection) &&
		last.previous != credentials[0].previous {
		slices.Reverse(credentials)
	}
	return credentials
}

// markAccepted records which credential the identity provider accepted after rejecting another.
func (o *credentialOrder) markAccepted(connection *directory.Connection, credential clientCredential) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.accepted) >= maxCredentialOrders {
		clear(o.accepted)
	}
	o.accepted[connection.ID] = acceptedCredential{credentialFingerprint(connection), credential.previous}
}
