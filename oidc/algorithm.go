package oidc

import (
	"context"
	"log/slog"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/provider"
)

// signingInfo holds a token's signing algorithm, and the algorithms that the identity provider advertised when the
// token was verified.
type signingInfo struct {
	algorithm  string
	advertised []string
}

// fetchMetadataForToken returns the discovery document to use for verifying a token. It tries to fetch a newer document
// if the given one does not list the token's algorithm, or if the connection is pinned to a different algorithm. An
// algorithm change therefore takes effect as soon as the identity provider advertises it, rather than a day later when
// the cache expires.
//
// The token's header has not been verified yet, so it is used only to decide whether to refetch. The document is
// refetched at most once every 30 seconds.
func fetchMetadataForToken(
	ctx context.Context, p *provider.Provider, connection *directory.Connection, meta *provider.Metadata, raw string,
) *provider.Metadata {
	alg := tokenAlgorithm(raw)
	expected := slices.Contains(meta.Algorithms, alg) && (connection.Algorithm == "" || connection.Algorithm == alg)
	if _, ok := provider.LookupAlgorithm(alg); !ok || expected {
		return meta
	}
	if newer, err := p.FetchNewerMetadata(ctx); err == nil {
		return newer
	}
	return meta
}

// tokenAlgorithm returns the alg value of a token's header, or "" if the header is malformed.
func tokenAlgorithm(raw string) string {
	header, err := parseHeader(raw[:min(len(raw), maxTokenSize)])
	if err != nil {
		return ""
	}
	alg, _ := header.stringClaim("alg")
	return alg
}

// violatesAlgorithmPin reports whether an otherwise valid token uses an algorithm other than the one pinned for the connection.
// The algorithm is pinned at the first sign-in. Without the pin, an attacker could get the identity provider to enable
// another key type, and then use the weakest available algorithm.
//
// If the identity provider no longer advertises the pinned algorithm, the change is assumed to be deliberate. In that
// case, violatesAlgorithmPin returns false and the next sign-in updates the pin.
func (signed signingInfo) violatesAlgorithmPin(connection *directory.Connection) bool {
	return connection.Algorithm != "" && connection.Algorithm != signed.algorithm &&
		slices.Contains(signed.advertised, connection.Algorithm)
}

// checkPinnedAlgorithm refuses a sign-in if its token violates the connection's algorithm pin. It records the token's
// algorithm in the ledger so that an owner can accept the change.
func (s *Service) checkPinnedAlgorithm(ctx context.Context, connection *directory.Connection, signed signingInfo) *Refusal {
	if !signed.violatesAlgorithmPin(connection) {
		return nil
	}
	if connection.AlgorithmOffered != signed.algorithm {
		s.recordOfferedAlgorithm(ctx, connection, signed.algorithm)
	}
	return newRefusal(ReasonAlgorithmChanged, nil)
}

func (s *Service) recordOfferedAlgorithm(ctx context.Context, connection *directory.Connection, algorithm string) {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: connection.Organization, Actor: serviceActor,
		Payload: &command.OfferAlgorithm{Connection: connection.ID, Algorithm: algorithm},
	})
	if err != nil {
		s.deps.Logger.WarnContext(ctx, "failed to record the signing algorithm offered by the identity provider",
			slog.String("connection", string(connection.ID)), slog.Any("error", err))
	}
}
