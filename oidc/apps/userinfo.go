package apps

import (
	"context"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// UserInfo returns the user's current claims for the scopes of an access token (OpenID Connect Core §5.3). If the token
// is invalid or its session has ended, the error is an *authserver.Error with authserver.CodeInvalidToken. If this node
// cannot check the session, the error has KindUnavailable.
func (s *Service) UserInfo(ctx context.Context, token string) (claims Claims, err error) {
	defer s.countRequest("userinfo", &err)
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return Claims{}, err
	}
	t, ok := s.openAccessToken(view, token)
	if !ok || t.Machine != "" {
		return Claims{}, authserver.NewError(authserver.CodeInvalidToken, "the access token is invalid or has expired")
	}
	// The session existed when the token was issued, so this node may just be lagging if the session is missing from
	// the local view. In that case, findMatchingView also checks a confirmed view.
	var principal Principal
	var o *state.Organization
	var application *directory.Application
	_, ok, err = s.findMatchingView(ctx, func(view *state.View) (found bool) {
		if application, found = view.Application(t.Application); found {
			principal, o, found = s.lookupAccessTokenPrincipal(view, &t, application)
		}
		return found
	})
	switch {
	case err != nil:
		return Claims{}, err
	case !ok:
		return Claims{}, authserver.NewError(authserver.CodeInvalidToken,
			"the access token was revoked, or its session has ended")
	}
	if !identifiesUser(t.Scopes) {
		return Claims{}, authserver.NewError(authserver.CodeInsufficientScope, "the access token lacks the openid scope")
	}
	return s.buildClaims(o, principal, application, t.Scopes, maxUserinfoTeams), nil
}
