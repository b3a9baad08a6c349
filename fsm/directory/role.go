package directory

import "slices"

// RoleID names a role: one of the three of every organization, which are ranked, or one that the operator added. In a team there
// are RoleMember and RoleAdministrator only.
type RoleID string

// The ranked roles. Of several a person has the highest.
const (
	RoleMember        RoleID = "member"
	RoleAdministrator RoleID = "administrator" // manages people, teams and mappings; in a team: the team
	RoleOwner         RoleID = "owner"         // may do what the root user may, except change the root user
)

// Rank orders the ranked roles, the highest last; 0 is a role that the operator added, or none.
func (r RoleID) Rank() int {
	return 1 + slices.Index([]RoleID{RoleMember, RoleAdministrator, RoleOwner}, r)
}

// IsTeamRole reports whether the role is one that people have in a team.
func (r RoleID) IsTeamRole() bool { return r == RoleMember || r == RoleAdministrator }

// customID is empty for the ranked roles, of which a person is given one.
func (r RoleID) customID() RoleID {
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

// Role is one that the operator added. It counts in applications only, and people hold it beside their ranked one.
type Role struct {
	ID RoleID
	RoleFields
	Created  Time
	Modified Time
	Version  uint64
}

// RoleFields is what is chosen about a role. They are those of api.RoleFields, in the same order.
type RoleFields struct {
	Name        string
	Description string
}

// MaxRoles bounds the roles that a region has beside the ranked ones.
const MaxRoles = 200

// Validate checks what the operator chose.
func (r *Role) Validate() error {
	switch {
	case r.ID.Rank() > 0:
		return Errorf(KindInvalid, "id", "role %q is there in every organization", r.ID)
	case !isDNSLabel(string(r.ID)):
		return Errorf(KindInvalid, "id", "the id of a role must be 1 to %d lower-case letters, digits or inner hyphens", maxSlugLength)
	case r.Name == "" || len(r.Name) > maxNameLength:
		return Errorf(KindInvalid, "name", "%s must have 1 to %d characters", "name", maxNameLength)
	case len(r.Description) > MaxDescription:
		return Errorf(KindInvalid, "description", "%s must have at most %d characters", "description", MaxDescription)
	}
	return nil
}
