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

// proof authenticates us at a token endpoint: a client secret, or an assertion.
type proof struct {
	secret    seal.Secret
	assertion string
	previous  bool // it belongs to the secret or certificate before the present one
}

// proofs returns our client credentials, the likeliest first: one, or two during the rotation of a secret or certificate.
func (s *Service) proofs(ctx context.Context, connection *directory.Connection, meta *provider.Metadata) ([]proof, *Refusal) {
	if connection.AuthMethod == directory.AuthPrivateKey {
		return s.assertions(ctx, connection, meta)
	}
	var proofs []proof
	for i, sealed := range []seal.Sealed{connection.ClientSecret, connection.PreviousSecret} {
		if i > 0 && len(sealed) == 0 {
			break
		}
		secret, err := s.deps.Keyring.Open(SecretPlace(s.deps.Identity, connection.Organization, connection.ID), sealed)
		if err != nil {
			return nil, refuse(ReasonInternal, err)
		}
		proofs = append(proofs, proof{secret: secret, previous: i > 0})
	}
	return proofs, nil
}

// secretPatience is the timeout for testing a client secret.
const secretPatience = 5 * time.Second

// Refuses reports whether a connection's provider rejects our newest credential, and whether it rejects all of them. It exchanges a made-up
// code: a provider reports failed client authentication first (RFC 6749 §5.2). A provider that does not respond counts as rejecting nothing.
func (s *Service) Refuses(ctx context.Context, connection *directory.Connection) (newest, all bool) {
	ctx, cancel := context.WithTimeout(ctx, secretPatience)
	defer cancel()
	meta, refusal := s.metadata(ctx, connection.Issuer)
	if refusal != nil {
		return false, false
	}
	proofs, refusal := s.proofs(ctx, connection, meta)
	if refusal != nil {
		return false, false
	}
	all = true
	for i, proof := range proofs {
		_, err := s.providers.Exchange(ctx, meta, &provider.Exchange{
			Code: seal.RandomText(32), Verifier: seal.RandomText(43), RedirectURI: s.deps.Region.RedirectURI(connection),
			ClientID: connection.ClientID, Secret: proof.secret, Basic: connection.AuthMethod == directory.AuthBasic, Assertion: proof.assertion,
		})
		refusal := refusalOfExchange(connection, err)
		refused := refusal != nil && (refusal.Reason == ReasonClientSecret || refusal.Reason == ReasonClientSecretExpired)
		newest = newest || refused && i == 0
		all = all && refused
	}
	if ctx.Err() != nil {
		return false, false
	}
	return newest, all
}

// SecretPlace is where a connection's client secret is sealed.
func SecretPlace(identity state.Identity, organization directory.OrganizationID, connection directory.ConnectionID) seal.Place {
	return connection.SecretRow().In(identity.Region, identity.Cluster, organization)
}

// maxProofOrders limits the connections whose order of proofs is remembered.
const maxProofOrders = 1000

// proofOrder remembers which proof a connection's provider last accepted, if it rejected the first. So a provider that invalidates the
// code at the first attempt costs one sign-in, not all of them.
type proofOrder struct {
	mu    sync.Mutex
	taken map[directory.ConnectionID]takenProof // guarded by mu
}

type takenProof struct {
	means    directory.Hash // of the connection
	previous bool
}

// meansOf identifies a connection's credentials, which may be the same across its versions.
func meansOf(c *directory.Connection) directory.Hash {
	return sha256.Sum256(fmt.Appendf(nil, "%q %q %q %x %x %d", c.Issuer, c.ClientID, c.AuthMethod, []byte(c.ClientSecret),
		[]byte(c.PreviousSecret), c.SecretExpires))
}

func newProofOrder() *proofOrder {
	return &proofOrder{taken: make(map[directory.ConnectionID]takenProof)}
}

// of puts a connection's proofs, the likeliest first, into the order in which to try them.
func (o *proofOrder) of(connection *directory.Connection, proofs []proof) []proof {
	o.mu.Lock()
	defer o.mu.Unlock()
	if last, known := o.taken[connection.ID]; known && last.means == meansOf(connection) && last.previous != proofs[0].previous {
		slices.Reverse(proofs)
	}
	return proofs
}

// took records the proof that was accepted after another one was rejected.
func (o *proofOrder) took(connection *directory.Connection, proof proof) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.taken) >= maxProofOrders {
		clear(o.taken)
	}
	o.taken[connection.ID] = takenProof{meansOf(connection), proof.previous}
}
