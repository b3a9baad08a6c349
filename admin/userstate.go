package admin

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// checkCanSetActive returns an error unless the caller may activate or deactivate the user. The user must not be
// managed by an identity provider.
func (s *Service) checkCanSetActive(o *state.Organization, call api.Call, u *directory.User, emailChanged bool) error {
	switch {
	case !call.Authority.AtLeast(api.Owner):
		return directory.Errorf(directory.KindForbidden, "active", "only an owner can activate or deactivate a user")
	case u.Source == directory.SourceRoot:
		return directory.Errorf(directory.KindConflict, "active", "the root user cannot be activated or deactivated")
	case emailChanged:
		return directory.Errorf(directory.KindInvalid, "active",
			"cannot change the active and email fields in the same request; send separate requests")
	case u.IsActiveAtSource():
		return s.access.CheckNotLastOwner(o, call, u.ID)
	}
	// If the identity provider deactivated a user, activating another user with the same email address would bypass
	// that deactivation.
	for other := range o.UsersByEmail(u.Email()) {
		if !other.IsActiveAtSource() && isManagedByIdP(o, other) {
			return directory.Errorf(directory.KindConflict, "active",
				"this email address also belongs to the deactivated user %s; reactivate that user at the identity provider",
				other.UserName)
		}
	}
	return nil
}
