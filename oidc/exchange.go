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

// fetchMetadata returns the discovery document of an issuer.
func (s *Service) fetchMetadata(ctx context.Context, issuer string) (*provider.Metadata, *Refusal) {
	meta, err := s.providers.Metadata(ctx, issuer)
	if err != nil {
		return nil, newRefusal(providerErrorReason(err), err)
	}
	return meta, nil
}

// providerErrorReason returns the refusal reason for a failed request to an identity provider.
func providerErrorReason(err error) Reason {
	providerErr, ok := errors.AsType[*provider.Error](err)
	switch {
	case errors.Is(err, provider.ErrBusy):
		return ReasonProviderBusy
	case ok && providerErr.Kind != provider.Unavailable:
		return ReasonProviderUnreadable
	default:
		return ReasonProviderDown
	}
}

// exchangeCode redeems the authorization code at the token endpoint, at most once per sign-in. It uses only the
// connection's configured client authentication method, because trying other methods could invalidate the code. If the
// identity provider rejects a client secret or certificate during a rotation, exchangeCode retries once with the other
// credential.
func (s *Service) exchangeCode(
	ctx context.Context, connection *directory.Connection, meta *provider.Metadata, t *transaction, code string,
) (provider.Tokens, *Refusal) {
	credentials, refusal := s.loadClientCredentials(ctx, connection, meta)
	if refusal != nil {
		return provider.Tokens{}, refusal
	}
	if !s.usedCodes.add(t.ID, s.deps.Now()) {
		return provider.Tokens{}, newRefusal(ReasonReplayed, nil)
	}
	var first *Refusal
	for attempt, credential := range s.order.moveAcceptedToFront(connection, credentials) {
		request := &provider.ExchangeRequest{
			Code:        code,
			Verifier:    t.Verifier,
			RedirectURI: t.registeredRedirectURI(connection),
			ClientID:    connection.ClientID,
			Secret:      credential.secret,
			Basic:       connection.AuthMethod == directory.AuthBasic,
			Assertion:   credential.assertion,
		}
		tokens, err := s.providers.ExchangeCode(ctx, meta, request)
		refusal := classifyExchangeError(connection, err)
		if refusal == nil {
			s.recordAcceptedCredential(ctx, connection, credential, attempt)
			return tokens, nil
		}
		refusal.logDetails.ProviderError = formatExchangeError(err, request)
		switch {
		case refusal.Reason == ReasonClientSecret || refusal.Reason == ReasonClientSecretExpired:
			first = cmp.Or(first, refusal)
		case refusal.Reason == ReasonExchange && attempt > 0:
			s.recordAcceptedCredential(ctx, connection, credential, attempt)
			refusal.Reason = ReasonCodeSpent // the previous attempt consumed the code
			return provider.Tokens{}, refusal
		default:
			return provider.Tokens{}, refusal
		}
	}
	return provider.Tokens{}, first
}

// recordAcceptedCredential records which client credential the identity provider accepted. It logs a message if the
// accepted credential is the previous client secret or the older certificate.
func (s *Service) recordAcceptedCredential(
	ctx context.Context, connection *directory.Connection, credential clientCredential, attempt int,
) {
	if attempt > 0 {
		s.order.markAccepted(connection, credential)
	}
	id := slog.String("connection", string(connection.ID))
	switch {
	case !credential.previous:
	case credential.assertion == "":
		s.deps.Metrics.previousSecret.Inc()
		s.deps.Logger.WarnContext(ctx, "the identity provider accepts only the previous client secret", id)
	default:
		s.deps.Metrics.olderCertificate.Inc()
		s.deps.Logger.InfoContext(ctx,
			"the identity provider accepted the old client certificate; the new one may not be registered yet", id)
	}
}

// classifyExchangeError converts an error from the token endpoint to a refusal. It returns nil if err is nil.
func classifyExchangeError(connection *directory.Connection, err error) *Refusal {
	if err == nil {
		return nil
	}
	providerErr, ok := errors.AsType[*provider.Error](err)
	switch {
	case !ok || providerErr.Kind != provider.Rejected:
		return newRefusal(providerErrorReason(err), err)
	case idp.ByIssuer(connection.Issuer).ClassifyError(providerErr.Description) == idp.FailureSecretExpired:
		return newRefusal(ReasonClientSecretExpired, err)
	case providerErr.Code == "invalid_client", providerErr.Status == http.StatusUnauthorized:
		// Treat status 401 like invalid_client, because some identity providers omit that error code or send a
		// different one.
		return newRefusal(ReasonClientSecret, err)
	default:
		return newRefusal(ReasonExchange, err)
	}
}
