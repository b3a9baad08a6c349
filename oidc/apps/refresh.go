package apps

import (
	"context"

	"domicile/authserver"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// refreshToken is the content of a refresh token. The token is encrypted and bound to the application that received it.
// It has no expiry of its own, because the session is checked on every use.
type refreshToken struct {
	Session []byte `json:"s"` // hash of the session
	grant
	Chain    uint64 `json:"c"`                // ledger sequence number of the command that consumed the authorization code
	Rotation uint64 `json:"t,omitempty"`      // rotation counter for public clients; see directory.RefreshChain
	NeedsKey bool   `json:"key,omitempty"`    // copied from the authorization code
	UsedKey  bool   `json:"signed,omitempty"` // whether the request that got this token had a client assertion
}

func (s *Service) sealRefreshToken(a client, t refreshToken) (seal.Secret, error) {
	text, err := sealJSONWith(s.refreshes.SealDeterministic, t, a.aad())
	return seal.NewSecret(text), err
}

// handleRefreshGrant handles the refresh_token grant (RFC 6749 §6, OpenID Connect Core §12). A public client's refresh token is
// rotated. A confidential client's token is useless without the client's secret or key, so it is not rotated.
func (s *Service) handleRefreshGrant(
	ctx context.Context, view *state.View, a client, r *authserver.Request,
) (Tokens, error) {
	var t refreshToken
	if !a.IssuesRefreshTokens() {
		// Use invalid_grant rather than unauthorized_client, because invalid_grant makes client libraries start a new
		// sign-in.
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant,
			"this application is not registered for refresh tokens")
	}
	if err := authserver.RequireParams(r.Form, "refresh_token"); err != nil {
		return Tokens{}, err
	}
	if err := openJSON(s.refreshes, r.Form.Get("refresh_token"), a.aad(), &t); err != nil {
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant,
			"the refresh token is invalid or was issued to another client")
	}
	narrowed, err := t.narrow(findCallableAPIs(view, a.ID), r.Form.Get("scope"))
	if err != nil {
		return Tokens{}, err
	}
	principal, o, ok := s.lookupTokenPrincipal(view, t.Session, a.Application, t.Chain)
	if !ok {
		return Tokens{}, authserver.NewError(authserver.CodeInvalidGrant,
			"the refresh token was revoked, its session has ended, or its organization may no longer use this application")
	}
	if t.UsedKey && a.assertion == nil {
		if err := s.checkKeyIsRetired(ctx, view, a); err != nil {
			return Tokens{}, err
		}
	}
	t.UsedKey = a.assertion != nil
	needsKey, err := s.checkClientKey(ctx, view, a, t.NeedsKey)
	if err != nil {
		return Tokens{}, err
	}
	rotates := a.IsPublic() && !needsKey
	params, err := s.prepareTokens(view, a, narrowed, r.Form[paramResource])
	if err != nil {
		return Tokens{}, err
	}
	if params.api != nil { // A client may repeat the scopes of its sign-in. It keeps the default scopes that its grant has.
		params.scopes = append(params.scopes, directory.IntersectScopes(params.api.DefaultScopesFor(params.scopes), t.Scopes)...)
	}
	params.seq = t.Chain
	if rotates {
		if params.issued, err = s.rotateRefreshToken(ctx, view, a, principal.Session, t); err != nil {
			return Tokens{}, err
		}
		params.seal = s.tokens.SealDeterministic
		t.Rotation++
	}
	if !rotates || !principal.Session.IsAgentGrant() { // A rotation has already recorded the use of an agent grant.
		s.Touch(principal.Session)
	}
	tokens, err := s.mintTokens(view, o, principal, a, params)
	if err != nil {
		return Tokens{}, err
	}
	if tokens.Refresh = seal.NewSecret(r.Form.Get("refresh_token")); rotates {
		tokens.Refresh, err = s.sealRefreshToken(a, t)
	}
	return tokens, err
}

// rotateRefreshToken consumes a refresh token and returns the time of its first use. The whole token response is
// derived from that time, so a retried request gets an identical response from any node.
func (s *Service) rotateRefreshToken(
	ctx context.Context, view *state.View, a client, session *directory.Session, t refreshToken,
) (directory.Time, error) {
	errRevoked := authserver.NewError(authserver.CodeInvalidGrant, "the refresh token is no longer valid")
	// Return early, so that resending a revoked or outdated token does not cause a ledger write.
	switch chain, ok := session.FindRefreshChain(a.ID, t.Chain); {
	case !ok:
		return 0, errRevoked
	case a.ToleratesReuse(session, chain, t.Rotation, view.Timestamp()):
		return 0, s.refuseOutdatedToken(ctx, a, session)
	}
	result, err := s.proposeAsApplication(ctx, a, session, &command.RotateRefresh{
		Session: session.Hash, Application: a.ID, Chain: t.Chain, TokenIndex: t.Rotation,
	})
	switch kind := directory.KindOf(err); {
	case kind == directory.KindUnauthenticated || kind == directory.KindNotFound || kind == directory.KindMoved:
		return 0, errRevoked
	case kind == directory.KindReplayed:
		return 0, s.refuseOutdatedToken(ctx, a, session)
	case err == nil && result.Modified == 0:
		// Nodes check the chain's JWTs against their local views, and Propose does not wait for them after a rotation.
		if _, err := s.Viewer.View(ctx, state.Everywhere(result.Seq)); err != nil {
			return 0, err
		}
		return 0, authserver.NewError(authserver.CodeInvalidGrant,
			"the refresh token has already been used; as a precaution, the refresh tokens that replaced it have been revoked")
	}
	return result.Modified, err
}
