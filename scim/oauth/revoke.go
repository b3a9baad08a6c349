package oauth

import (
	"context"
	"slices"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/seal"
)

// Revoke revokes one of the calling client's tokens (RFC 7009 §2). Revoking an unknown token succeeds.
//
// Revoking a refresh token also revokes all of the client's access tokens, because the ledger does not record which
// refresh token an access token was issued from. The client can request new access tokens.
//
// Revoke fails with either a KindUnavailable error or an *authserver.Error whose Redirect field is empty.
func (s *Service) Revoke(ctx context.Context, r authserver.Request) (err error) {
	defer s.recordRequestOutcome("revoke", &err)
	if err := authserver.RejectDuplicateParams(r.Form); err != nil {
		return err
	}
	view, err := s.confirmedView(ctx)
	if err != nil {
		return err
	}
	client, err := authenticateClient(view, &r, s.now())
	if err != nil {
		return err
	}
	text := r.Form.Get("token")
	if text == "" {
		return authserver.NewError(authserver.CodeInvalidRequest, "token is missing")
	}
	token, ok := view.TokenByHash(seal.HashToken(text))
	switch {
	case !ok:
		return nil
	case token.Kind == directory.TokenBearer:
		return authserver.NewError(authserver.CodeUnsupportedToken,
			"this token can be revoked only by an owner because it was not issued through OAuth")
	case token.Client != client.ID || token.Organization != client.Organization:
		return authserver.NewError(authserver.CodeInvalidGrant, "the token was issued to another client")
	case token.Kind == directory.TokenRefresh:
		return s.revokeGrant(ctx, client, token.ID)
	}
	return s.revokeToken(ctx, client, token.ID)
}

// revokeGrant revokes a refresh token and the client's access tokens.
func (s *Service) revokeGrant(ctx context.Context, client *directory.SCIMClient, refresh directory.TokenID) error {
	if err := s.revokeToken(ctx, client, refresh); err != nil {
		return err
	}
	// Load the view after revoking the refresh token, so that the view includes every access token issued from that
	// token.
	view, err := s.confirmedView(ctx)
	if err != nil {
		return err
	}
	o, ok := view.Organization(client.Organization)
	if !ok {
		return nil
	}
	for _, token := range slices.Collect(o.TokensOf(directory.TokenAccess, client.ID)) {
		if err := s.revokeToken(ctx, client, token.ID); err != nil {
			return err
		}
	}
	return nil
}

// revokeToken revokes a token if it exists.
func (s *Service) revokeToken(ctx context.Context, client *directory.SCIMClient, id directory.TokenID) error {
	err := s.propose(ctx, client, &command.RevokeToken{ID: id})
	if directory.KindOf(err) == directory.KindNotFound {
		return nil
	}
	return err
}
