package apps

import (
	"context"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// Userinfo returns the claims that an access token allows, as of now (OpenID Connect Core §5.3). Errors: *authserver.Error with
// authserver.CodeInvalidToken, also when the session has ended meanwhile; KindUnavailable when this node cannot know.
func (s *Service) Userinfo(ctx context.Context, token string) (claims Claims, err error) {
	defer s.countRequest("userinfo", &err)
	t, ok := s.openAccessToken(token)
	if !ok {
		return Claims{}, authserver.NewError(authserver.CodeInvalidToken, "the access token is not accepted: it has expired or is not one of ours")
	}
	// The session was there when the token was made, so what this node does not see it may not see yet.
	var principal Principal
	var o *state.Organization
	var application *directory.Application
	_, ok, err = s.findInView(ctx, func(view *state.View) (found bool) {
		if application, found = view.Application(t.Application); found {
			principal, o, found = s.sessionPrincipal(view, directory.Hash(t.Session))
		}
		return found
	})
	switch {
	case err != nil:
		return Claims{}, err
	case !ok:
		return Claims{}, authserver.NewError(authserver.CodeInvalidToken, "the session of this access token has ended")
	}
	return s.buildClaims(o, principal, application, t.Scopes, maxUserinfoTeams), nil
}
