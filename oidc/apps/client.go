package apps

import (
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
