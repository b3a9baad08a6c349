package oidc

import (
	"context"
	"log/slog"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/provider"
)

// signingInfo is the algorithm of a token, and the algorithms that its provider announced at the time.
type signingInfo struct {
	algorithm  string
	advertised []string
}

// metadataForToken returns the discovery document to check a token against: a newer one than meta if that does not account for the token's
// algorithm. So a provider that switches algorithms is believed as soon as it announces the change, not a day later. The header is not
// verified yet; it decides nothing else, and causes at most one request every 30 seconds.
func metadataForToken(ctx context.Context, p *provider.Provider, connection *directory.Connection, meta *provider.Metadata, raw string) *provider.Metadata {
	alg := tokenAlgorithm(raw)
	expected := slices.Contains(meta.Algorithms, alg) && (connection.Algorithm == "" || connection.Algorithm == alg)
	if _, ok := provider.LookupAlgorithm(alg); !ok || expected {
		return meta
	}
	if newer, err := p.NewerMetadata(ctx); err == nil {
		return newer
	}
	return meta
}

// tokenAlgorithm returns the algorithm in a token's header; empty if it is unreadable.
func tokenAlgorithm(raw string) string {
	header, err := parseHeader(raw[:min(len(raw), maxTokenSize)])
	if err != nil {
		return ""
	}
	alg, _ := header.stringClaim("alg")
	return alg
}

// violatesPin reports whether an otherwise valid token is signed with a different algorithm than the connection has used since its
// first sign-in. Otherwise an attacker who gets the provider to accept an old type of key again, or to add a new one, could use
// its weakest algorithm. If the provider no longer announces the connection's algorithm, it has switched itself, and the next
// sign-in updates the connection.
func (signed signingInfo) violatesPin(connection *directory.Connection) bool {
	return connection.Algorithm != "" && connection.Algorithm != signed.algorithm &&
		slices.Contains(signed.advertised, connection.Algorithm)
}

// checkPinnedAlgorithm refuses a sign-in whose token strays. It records the offered algorithm in the ledger, so that the owner can accept it.
func (s *Service) checkPinnedAlgorithm(ctx context.Context, connection *directory.Connection, signed signingInfo) *Refusal {
	if !signed.violatesPin(connection) {
		return nil
	}
	if connection.AlgorithmOffered != signed.algorithm {
		s.recordOfferedAlgorithm(ctx, connection, signed.algorithm)
	}
	return refuse(ReasonAlgorithmChanged, nil)
}

func (s *Service) recordOfferedAlgorithm(ctx context.Context, connection *directory.Connection, algorithm string) {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: connection.Organization, Actor: serviceActor,
		Payload: &command.OfferAlgorithm{Connection: connection.ID, Algorithm: algorithm},
	})
	if err != nil {
		s.deps.Logger.WarnContext(ctx, "an algorithm that was offered was not noted",
			slog.String("connection", string(connection.ID)), slog.Any("error", err))
	}
}
