package directory

import "cmp"

// Grant is access that a user was given manually: a team membership, a role override in a team, or a role in the
// organization. Access that is derived from the identity provider's groups is never stored.
type Grant struct {
	Organization OrganizationID // set by the ledger
	User         Number
	Team         TeamID // empty for a role in the organization
	// Override means that the grant only raises or lowers the user's role in the team. It does not make the user a
	// member. An override that raises the role ends when the user is no longer in the team, unless HeldFor is set.
	Override bool
	Role     RoleID
	Expires  Time // 0 means never

	// Converted means that the grant replaces access that the user had through a group. Either that access was lost, or
	// the user was detached from the identity provider.
	Converted bool
	Created   Time
	Actor     string // who created the grant
	Loss      uint64 // if the grant restores lost access, the seq of that loss

	// HeldFor is set on an override if the user's groups from that connection ended although the identity provider did not
	// take them away. The override then outlasts the membership, until a sign-in says which groups the user has.
	HeldFor ConnectionID
}

// Expired reports whether the grant has expired as of the given time.
func (g *Grant) Expired(now Time) bool { return g.Expires != 0 && now >= g.Expires }

// IsRestriction reports whether the grant is an override that keeps its user an ordinary member.
func (g *Grant) IsRestriction() bool { return g.Override && g.Role == RoleMember }

// IsTemporaryRestore reports whether the grant was restored from a loss and will expire. From v0.43 on, all restored grants do.
func (g *Grant) IsTemporaryRestore() bool { return g.Loss != 0 && g.Expires != 0 }

// Validate checks that the role and the Override flag are valid for the grant's scope. The scope is either a team or
// the organization.
func (g *Grant) Validate() error {
	switch {
	case g.Team != "" && !g.Role.IsTeamRole():
		return Errorf(KindInvalid, "role", "a team role must be member or administrator")
	case g.Team == "" && g.Override:
		return Errorf(KindInvalid, "override", "only team roles can be overridden")
	case g.Team == "" && (g.Role == "" || g.Role == RoleMember):
		return Errorf(KindInvalid, "role", "every user already has the member role; specify a different role")
	}
	return nil
}

// NothingToOverrideError returns the refusal of an override for a user who is not in the team.
func NothingToOverrideError(user ResourceID, team TeamID) *Error {
	return Errorf(KindConflict, "override", "user %s is not a member of team %s, so there is no role to override", user, team)
}

// Limits on an organization's manual grants.
const (
	MaxGrants      = 200_000
	MaxGrantsBatch = 1000 // per command
)

// CompareGrants orders grants by user and then by scope (team or organization). It returns 0 if one grant would replace
// the other. In each team, a user has at most one membership and one override. In the organization, a user has at most
// one built-in role, and can hold each custom role only once.
//
// A converted grant never replaces a regular grant, so regular grants are still intact when group-based access resumes.
// Likewise, a restored grant replaces no other kind, which would be missing after its expiry.
// A Grant with only its User field set sorts first among that user's grants.
func CompareGrants(a, b *Grant) int {
	switch {
	case a.User != b.User:
		return toCompareResult(a.User < b.User)
	case a.Team != b.Team:
		return toCompareResult(a.Team < b.Team)
	case a.Override != b.Override:
		return toCompareResult(b.Override)
	case a.Converted != b.Converted:
		return toCompareResult(b.Converted)
	case a.IsTemporaryRestore() != b.IsTemporaryRestore():
		return toCompareResult(b.IsTemporaryRestore())
	case a.Team != "":
		return 0
	}
	return cmp.Compare(a.Role.customIDOrEmpty(), b.Role.customIDOrEmpty())
}

func toCompareResult(less bool) int {
	if less {
		return -1
	}
	return 1
}
