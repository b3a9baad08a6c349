package apps

import (
	"domicile/authserver"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/seal"
)

// applicationOf authenticates an application; a public one only says who it is.
func applicationOf(view *state.View, r *authserver.Request) (*directory.Application, error) {
	id, secret, err := r.Client()
	if err != nil {
		return nil, err
	}
	application, ok := view.Application(directory.ApplicationID(id))
	if !ok || !authentic(application, secret) {
		return nil, authserver.ErrClient()
	}
	return application, nil
}

// authentic compares a secret with the current one and, during a rotation, with the previous one. A public application has no
// secret and must not send one: its developer would wrongly think that it is checked.
func authentic(a *directory.Application, secret string) bool {
	if a.Public() {
		return secret == ""
	}
	hash := directory.Hash(seal.HashToken(secret))
	present := seal.EqualHash(a.SecretHash, hash)
	before := a.Rotating() && seal.EqualHash(a.PreviousHash, hash)
	return secret != "" && (present || before)
}
