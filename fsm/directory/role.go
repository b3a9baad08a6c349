package directory

import "slices"

// RoleID identifies a role. A role is either one of the three ranked roles (member, administrator and owner) or a
// custom role that the operator added. Teams use only RoleMember and RoleAdministrator.
type RoleID string

// The built-in roles, which are ranked. If a user is assigned several of them, the highest one applies.
const (
	RoleMember        RoleID = "member"
	RoleAdministrator RoleID = "administrator" // manages users, teams and mappings; as a team role, manages only that team
	RoleOwner         RoleID = "owner"         // has the same permissions as the root user, but cannot change the root user
)

// Rank returns the role's rank, from 1 for member to 3 for owner. It returns 0 for a custom or empty role.
func (r RoleID) Rank() int {
	return 1 + slices.Index([]RoleID{RoleMember, RoleAdministrator, RoleOwner}, r)
}

// IsTeamRole reports whether the role can be held in a team.
func (r RoleID) IsTeamRole() bool { return r == RoleMember || r == RoleAdministrator }

// customIDOrEmpty returns r if it is a custom role, or "" if it is a built-in role. All built-in roles map to the same
// result because a user can be granted only one of them at a time.
func (r RoleID) customIDOrEmpty() RoleID {
	if r.Rank() > 0 {
		return ""
	}
	return r
}

func higherRole(a, b RoleID) RoleID {
	if b.Rank() > a.Rank() {
		return b
	}
	return a
}

// Role is a custom role that the operator added. Custom roles have meaning only to applications. Users hold them in
// addition to their built-in role.
type Role struct {
	ID RoleID
	RoleFields
	Created  Time
	Modified Time
	Version  uint64
}

// RoleFields holds the configurable fields of a role. The fields and their order must match api.RoleFields.
type RoleFields struct {
	Name        string
	Description string
}

// MaxRoles is the maximum number of custom roles in a region.
const MaxRoles = 200

// Validate checks the role's ID and configurable fields.
func (r *Role) Validate() error {
	switch {
	case r.ID.Rank() > 0:
		return Errorf(KindInvalid, "id", "role %q is built in; choose a different ID", r.ID)
	case !isDNSLabel(string(r.ID)):
		return Errorf(KindInvalid, "id",
			"a role ID must be 1 to %d lowercase letters, digits or hyphens, and must not start or end with a hyphen",
			maxSlugLength)
	case r.Name == "" || len(r.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must be 1 to %d characters long", "name", maxNameLength)
	case len(r.Description) > MaxDescription:
		return Errorf(KindInvalid, "description", "%s must be at most %d characters", "description", MaxDescription)
	}
	return nil
}
