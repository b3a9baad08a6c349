package apps

import (
	"context"

	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// authenticateClient authenticates the application that sent r. A public client only has to provide its client ID.
func authenticateClient(view *state.View, r *authserver.Request) (*directory.Application, error) {
	id, secret, err := r.ClientCredentials()
	if err != nil {
		return nil, err
	}
	application, ok := view.Application(directory.ApplicationID(id))
	if !ok || !isValidSecret(application, secret) {
		return nil, authserver.NewInvalidClientError()
	}
	return application, nil
}

// isValidSecret reports whether the given secret matches the application's current secret. During a rotation, the
// previous secret is also valid. A public client must not send a secret, because accepting one would mislead developers
// into thinking that it is checked.
func isValidSecret(a *directory.Application, secret string) bool {
	if a.IsPublic() {
		return secret == ""
	}
	hash := directory.Hash(seal.HashToken(secret))
	matchesCurrent := seal.EqualHash(a.SecretHash, hash)
	matchesPrevious := a.IsRotating() && seal.EqualHash(a.PreviousHash, hash)
	return secret != "" && (matchesCurrent || matchesPrevious)
}

// IdentifyClient returns the ID of the application whose client secret is in r. It returns false for a public client,
// because anyone can send its ID. The result is only for rate limiting, because this node's view may be out of date.
func (s *Service) IdentifyClient(ctx context.Context, r authserver.Request) (directory.ApplicationID, bool) {
	view, err := s.Viewer.View(ctx, state.Local())
	if err != nil {
		return "", false
	}
	application, err := authenticateClient(view, &r)
	if err != nil || application.IsPublic() {
		return "", false
	}
	return application.ID, true
}
