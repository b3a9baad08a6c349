package admin

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// checkCanSetActive returns an error unless the caller may activate or deactivate a user whom no identity provider manages.
func (s *Service) checkCanSetActive(o *state.Organization, call api.Call, u *directory.User, emailChanged bool) error {
	switch {
	case !call.Authority.AtLeast(api.Owner):
		return directory.Errorf(directory.KindForbidden, "active", "only an owner may activate or deactivate a person")
	case u.Source == directory.SourceRoot:
		return directory.Errorf(directory.KindConflict, "active", "the root user cannot be activated or deactivated")
	case emailChanged:
		return directory.Errorf(directory.KindInvalid, "active", "change active and email in separate requests")
	case u.Active:
		return s.access.CheckNotLastOwner(o, call, u.ID)
	}
	// A second record with the same address would let the person in despite the identity provider.
	for other := range o.UsersByEmail(u.Email()) {
		if !other.Active && isManagedByIdP(o, other.Source) {
			return directory.Errorf(directory.KindConflict, "active", "the identity provider deactivated %s, who has this address: activate them there", other.UserName)
		}
	}
	return nil
}
