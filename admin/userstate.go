package admin

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// mayChangeState returns an error unless the caller may activate or deactivate a user whom no identity provider manages.
func (s *Service) mayChangeState(o *state.Organization, at api.At, u *directory.User, newAddress bool) error {
	switch {
	case !at.Authority.May(api.Owner):
		return directory.Errorf(directory.KindForbidden, "active", "only an owner may activate or deactivate a person")
	case u.Source == directory.SourceRoot:
		return directory.Errorf(directory.KindConflict, "active", "the root user cannot be activated or deactivated")
	case newAddress:
		return directory.Errorf(directory.KindInvalid, "active", "change active and email in separate requests")
	case u.Active:
		return s.access.StaysOwned(o, at, u.ID)
	}
	// A second record with the same address would let the person in despite the identity provider.
	for other := range o.UsersByEmail(u.Email()) {
		if !other.Active && locked(o, other.Source) {
			return directory.Errorf(directory.KindConflict, "active", "the identity provider deactivated %s, who has this address: activate them there", other.UserName)
		}
	}
	return nil
}
