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

func (s *Service) sealRefresh(a *directory.Application, t refreshToken) (seal.Secret, error) {
	text, err := sealWith(s.refreshes.SealSame, t, string(a.ID))
	return seal.NewSecret(text), err
}

// refresh gives tokens for a refresh token (RFC 6749 §6, OpenID Connect Core §12). An application with a secret keeps its refresh
// token, which is worth nothing without the secret, and nothing is written. A public one gets the next.
func (s *Service) refresh(ctx context.Context, view *state.View, a *directory.Application, r *authserver.Request) (Tokens, error) {
	var t refreshToken
	if !a.RefreshTokens {
		// Not unauthorized_client: invalid_grant is what makes libraries sign in again.
		return Tokens{}, authserver.Refuse(authserver.CodeInvalidGrant, "this application is not registered for refresh tokens")
	}
	if err := openText(s.refreshes, r.Form.Get("refresh_token"), string(a.ID), &t); err != nil {
		return Tokens{}, authserver.Refuse(authserver.CodeInvalidGrant, "the refresh token is not accepted: it is not one of ours, or of another client")
	}
	scopes, err := narrowed(t.Scopes, r.Form.Get("scope"))
	if err != nil {
		return Tokens{}, err
	}
	who, o, ok := s.behind(view, directory.Hash(t.Session))
	if !ok {
		return Tokens{}, authserver.Refuse(authserver.CodeInvalidGrant, "the session of this refresh token has ended")
	}
	answer := terms{scopes: scopes, issued: s.now(), seal: s.tokens.Seal}
	if a.Public() {
		if answer.issued, err = s.rotate(ctx, a, who.Session, t); err != nil {
			return Tokens{}, err
		}
		answer.seal = s.tokens.SealSame
		t.Turn++
	}
	s.Use(who.Session)
	tokens, err := s.mint(view, o, who, a, answer)
	if err != nil {
		return Tokens{}, err
	}
	tokens.Refresh, err = s.sealRefresh(a, t)
	return tokens, err
}

// rotate uses a refresh token up, and returns when it was used first. All of the answer follows from that time, so a repeat gets the
// same one from any node.
func (s *Service) rotate(ctx context.Context, a *directory.Application, session *directory.Session, t refreshToken) (directory.Time, error) {
	ended := authserver.Refuse(authserver.CodeInvalidGrant, "the refresh token has ended")
	if _, ok := session.Chain(a.ID, t.Chain); !ok {
		return 0, ended // without a write, however often it comes
	}
	result, err := s.proposeFor(ctx, a, session, &command.RotateRefresh{Session: session.Hash, Application: a.ID, Chain: t.Chain, Turn: t.Turn})
	switch kind := directory.KindOf(err); {
	case kind == directory.KindUnauthenticated || kind == directory.KindNotFound || kind == directory.KindMoved:
		return 0, ended
	case err == nil && result.Modified == 0:
		return 0, authserver.Refuse(authserver.CodeInvalidGrant, "the refresh token was used before; those that followed it have ended too")
	}
	return result.Modified, err
}

// narrowed returns the scopes of a refresh, which may ask for fewer than were granted. As in an authorization request, those that mean
// nothing here are ignored.
func narrowed(granted []string, text string) ([]string, error) {
	asked := strings.Fields(text)
	if len(asked) == 0 {
		return granted, nil
	}
	var scopes []string
	for _, scope := range allScopes {
		switch {
		case scope != scopeOpenID && !slices.Contains(asked, scope):
		case scope == scopeOffline || slices.Contains(granted, scope):
			scopes = append(scopes, scope)
		default:
			return nil, authserver.Refuse(authserver.CodeInvalidScope, "the authorization request did not ask for the scope %s", scope)
		}
	}
	return scopes, nil
}
