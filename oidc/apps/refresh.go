package apps

import (
	"context"
	"slices"
	"strings"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// refreshToken is one, sealed for its application. It has no end of its own: the session is asked at each use.
type refreshToken struct {
	Session []byte   `json:"s"` // hash of its cookie
	Scopes  []string `json:"p"`
	Chain   uint64   `json:"c"`           // seq of the command that consumed the code
	Turn    uint64   `json:"t,omitempty"` // of a public application: see directory.RefreshChain
}

func (s *Service) sealRefreshToken(a *directory.Application, t refreshToken) (seal.Secret, error) {
	text, err := sealJSONWith(s.refreshes.SealDeterministic, t, string(a.ID))
	return seal.NewSecret(text), err
}

// refresh gives tokens for a refresh token (RFC 6749 §6, OpenID Connect Core §12). An application with a secret keeps its refresh
// token, which is worth nothing without the secret, and nothing is written. A public one gets the next.
func (s *Service) refresh(ctx context.Context, view *state.View, a *directory.Application, r *authserver.Request) (Tokens, error) {
	var t refreshToken
	if !a.RefreshTokens {
		// Not unauthorized_client: invalid_grant is what makes libraries sign in again.
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant, "this application is not registered for refresh tokens")
	}
	if err := openJSON(s.refreshes, r.Form.Get("refresh_token"), string(a.ID), &t); err != nil {
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant, "the refresh token is not accepted: it is not one of ours, or of another client")
	}
	scopes, err := validateRefreshScopes(t.Scopes, r.Form.Get("scope"))
	if err != nil {
		return Tokens{}, err
	}
	principal, o, ok := s.sessionPrincipal(view, directory.Hash(t.Session))
	if !ok {
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant, "the session of this refresh token has ended")
	}
	params := tokenParams{scopes: scopes, issued: s.now(), seal: s.tokens.Seal}
	if a.IsPublic() {
		if params.issued, err = s.rotateRefreshToken(ctx, a, principal.Session, t); err != nil {
			return Tokens{}, err
		}
		params.seal = s.tokens.SealDeterministic
		t.Turn++
	}
	s.Touch(principal.Session)
	tokens, err := s.mintTokens(view, o, principal, a, params)
	if err != nil {
		return Tokens{}, err
	}
	tokens.Refresh, err = s.sealRefreshToken(a, t)
	return tokens, err
}

// rotateRefreshToken uses a refresh token up, and returns when it was used first. All of the answer follows from that time, so a repeat gets the
// same one from any node.
func (s *Service) rotateRefreshToken(ctx context.Context, a *directory.Application, session *directory.Session, t refreshToken) (directory.Time, error) {
	errRevoked := authserver.NewError(authserver.CodeInvalidGrant, "the refresh token has ended")
	if _, ok := session.Chain(a.ID, t.Chain); !ok {
		return 0, errRevoked // without a write, however often it comes
	}
	result, err := s.proposeAsApplication(ctx, a, session, &command.RotateRefresh{Session: session.Hash, Application: a.ID, Chain: t.Chain, Turn: t.Turn})
	switch kind := directory.KindOf(err); {
	case kind == directory.KindUnauthenticated || kind == directory.KindNotFound || kind == directory.KindMoved:
		return 0, errRevoked
	case err == nil && result.Modified == 0:
		return 0, authserver.NewError(authserver.CodeInvalidGrant, "the refresh token was used before; those that followed it have ended too")
	}
	return result.Modified, err
}

// validateRefreshScopes returns the scopes of a refresh, which may ask for fewer than were granted. As in an authorization request, those that mean
// nothing here are ignored.
func validateRefreshScopes(granted []string, scopeParam string) ([]string, error) {
	requested := strings.Fields(scopeParam)
	if len(requested) == 0 {
		return granted, nil
	}
	var scopes []string
	for _, scope := range allScopes {
		switch {
		case scope != scopeOpenID && !slices.Contains(requested, scope):
		case scope == scopeOffline || slices.Contains(granted, scope):
			scopes = append(scopes, scope)
		default:
			return nil, authserver.NewError(authserver.CodeInvalidScope, "the authorization request did not ask for the scope %s", scope)
		}
	}
	return scopes, nil
}
