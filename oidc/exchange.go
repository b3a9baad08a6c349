package oidc

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"

	"domicile/fsm/directory"
	"domicile/internal/idp"
	"domicile/oidc/provider"
)

// metadata returns the discovery document of an issuer.
func (s *Service) metadata(ctx context.Context, issuer string) (*provider.Metadata, *Refusal) {
	meta, err := s.providers.Metadata(ctx, issuer)
	if err != nil {
		return nil, refuse(troubleWith(err), err)
	}
	return meta, nil
}

// troubleWith classifies the error from fetching a provider's document.
func troubleWith(err error) Reason {
	failed, ok := errors.AsType[*provider.Error](err)
	switch {
	case errors.Is(err, provider.ErrBusy):
		return ReasonProviderBusy
	case ok && failed.Trouble != provider.Down:
		return ReasonProviderUnreadable
	default:
		return ReasonProviderDown
	}
}

// exchange redeems the code at the token endpoint, once for each sign-in. The client authenticates only with the connection's method:
// probing could invalidate the code. During the rotation of a client secret or certificate, the other one is tried once if the provider
// rejects the first.
func (s *Service) exchange(ctx context.Context, connection *directory.Connection, meta *provider.Metadata, t *transaction, code string) (provider.Tokens, *Refusal) {
	proofs, refusal := s.proofs(ctx, connection, meta)
	if refusal != nil {
		return provider.Tokens{}, refusal
	}
	if !s.spent.use(t.ID, s.deps.Now()) {
		return provider.Tokens{}, refuse(ReasonReplayed, nil)
	}
	var first *Refusal
	for try, proof := range s.order.of(connection, proofs) {
		tokens, err := s.providers.Exchange(ctx, meta, &provider.Exchange{
			Code: code, Verifier: t.Verifier, RedirectURI: t.RedirectURI, ClientID: connection.ClientID, Secret: proof.secret,
			Basic: connection.AuthMethod == directory.AuthBasic, Assertion: proof.assertion,
		})
		refusal := refusalOfExchange(connection, err)
		switch {
		case refusal == nil:
			s.letIn(ctx, connection, proof, try)
			return tokens, nil
		case refusal.Reason == ReasonClientSecret || refusal.Reason == ReasonClientSecretExpired:
			first = cmp.Or(first, refusal)
		case refusal.Reason == ReasonExchange && try > 0:
			s.letIn(ctx, connection, proof, try)
			return provider.Tokens{}, refuse(ReasonCodeSpent, refusal.Err) // by the try before
		default:
			return provider.Tokens{}, refusal
		}
	}
	return provider.Tokens{}, first
}

// letIn records which client credential a provider accepted, and logs it if that is not the newest: a secret that its owner has
// replaced here, or the certificate that expires first.
func (s *Service) letIn(ctx context.Context, connection *directory.Connection, proof proof, try int) {
	if try > 0 {
		s.order.took(connection, proof)
	}
	id := slog.String("connection", string(connection.ID))
	switch {
	case !proof.previous:
	case proof.assertion == "":
		s.deps.Metrics.previousSecret.Inc()
		s.deps.Logger.WarnContext(ctx, "the identity provider takes the previous client secret only", id)
	default:
		s.deps.Metrics.olderCertificate.Inc()
		s.deps.Logger.InfoContext(ctx, "the identity provider takes our older certificate, and may not have the newest", id)
	}
}

// refusalOfExchange classifies an error of the token endpoint; nil without one.
func refusalOfExchange(connection *directory.Connection, err error) *Refusal {
	if err == nil {
		return nil
	}
	refused, ok := errors.AsType[*provider.Error](err)
	switch {
	case !ok || refused.Trouble != provider.Refused:
		return refuse(troubleWith(err), err)
	case idp.Of(connection.Issuer).Failure(refused.Words) == idp.FailureSecretExpired:
		return refuse(ReasonClientSecretExpired, err)
	case refused.Code == "invalid_client", refused.Status == http.StatusUnauthorized: // some providers send another code for this, or none
		return refuse(ReasonClientSecret, err)
	default:
		return refuse(ReasonExchange, err)
	}
}
