package apps

import (
	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// authenticateClient authenticates an application; a public one only says who it is.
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

// isValidSecret compares a secret with the current one and, during a rotation, with the previous one. A public application has no
// secret and must not send one: its developer would wrongly think that it is checked.
func isValidSecret(a *directory.Application, secret string) bool {
	if a.IsPublic() {
		return secret == ""
	}
	hash := directory.Hash(seal.HashToken(secret))
	matchesCurrent := seal.EqualHash(a.SecretHash, hash)
	matchesPrevious := a.IsRotating() && seal.EqualHash(a.PreviousHash, hash)
	return secret != "" && (matchesCurrent || matchesPrevious)
}
