package oidc

import (
	"context"
	"log/slog"
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/oidc/provider"
)

// signature is the algorithm of a token, and the algorithms that its provider announced at the time.
type signature struct {
	algorithm string
	announced []string
}

// announcement returns the discovery document to check a token against: a newer one than meta if that does not account for the token's
// algorithm. So a provider that switches algorithms is believed as soon as it announces the change, not a day later. The header is not
// verified yet; it decides nothing else, and causes at most one request every 30 seconds.
func announcement(ctx context.Context, p *provider.Provider, connection *directory.Connection, meta *provider.Metadata, raw string) *provider.Metadata {
	alg := algorithmIn(raw)
	explained := slices.Contains(meta.Algorithms, alg) && (connection.Algorithm == "" || connection.Algorithm == alg)
	if _, ok := provider.AlgorithmOf(alg); !ok || explained {
		return meta
	}
	if newer, err := p.NewerMetadata(ctx); err == nil {
		return newer
	}
	return meta
}

// algorithmIn returns the algorithm in a token's header; empty if it is unreadable.
func algorithmIn(raw string) string {
	header, err := headerOf(raw[:min(len(raw), maxToken)])
	if err != nil {
		return ""
	}
	alg, _ := header.text("alg")
	return alg
}

// strays reports whether an otherwise valid token is signed with a different algorithm than the connection has used since its
// first sign-in. Otherwise an attacker who gets the provider to accept an old type of key again, or to add a new one, could use
// its weakest algorithm. If the provider no longer announces the connection's algorithm, it has switched itself, and the next
// sign-in updates the connection.
func (signed signature) strays(connection *directory.Connection) bool {
	return connection.Algorithm != "" && connection.Algorithm != signed.algorithm &&
		slices.Contains(signed.announced, connection.Algorithm)
}

// keepsTo refuses a sign-in whose token strays. It records the offered algorithm in the ledger, so that the owner can accept it.
func (s *Service) keepsTo(ctx context.Context, connection *directory.Connection, signed signature) *Refusal {
	if !signed.strays(connection) {
		return nil
	}
	if connection.AlgorithmOffered != signed.algorithm {
		s.offer(ctx, connection, signed.algorithm)
	}
	return refuse(ReasonAlgorithmChanged, nil)
}

func (s *Service) offer(ctx context.Context, connection *directory.Connection, algorithm string) {
	_, err := propose(ctx, s.deps.Proposer, command.Command{
		Organization: connection.Organization, Actor: serviceActor,
		Payload: &command.OfferAlgorithm{Connection: connection.ID, Algorithm: algorithm},
	})
	if err != nil {
		s.deps.Logger.WarnContext(ctx, "an algorithm that was offered was not noted",
			slog.String("connection", string(connection.ID)), slog.Any("error", err))
	}
}
