package directory

import "cmp"

// Grant is what a person was given by hand: a membership of a team, another role in one, or a role in the organization. What follows
// from the identity provider's groups is never stored.
type Grant struct {
	Organization OrganizationID // the ledger fills it in
	User         Number
	Team         TeamID // empty: a role in the organization
	Override     bool   // it replaces the role that the team's other sources give, up or down, and ends with the last of them
	Role         RoleID
	Expires      Time // 0: never

	Converted bool // it stands for what groups gave a person who was taken from the identity provider, or who lost it
	Created   Time
	Actor     string // who gave it
	Loss      uint64 // from which it was given back
}

// Expired reports whether the grant has ended at now.
func (g *Grant) Expired(now Time) bool { return g.Expires != 0 && now >= g.Expires }

// Validate checks the role and the end against where they are given.
func (g *Grant) Validate() error {
	switch {
	case g.Team != "" && !g.Role.IsTeamRole():
		return Errorf(KindInvalid, "role", "the role in a team is member or administrator")
	case g.Team == "" && g.Override:
		return Errorf(KindInvalid, "override", "only a role in a team can be overridden")
	case g.Team == "" && (g.Role == "" || g.Role == RoleMember):
		return Errorf(KindInvalid, "role", "everybody in an organization is a member; name another role")
	}
	return nil
}

// Bounds of what is given by hand in an organization.
const (
	MaxGrants      = 200_000
	MaxGrantsBatch = 1000 // in one command
)

// CompareGrants orders grants by person and by what they are about. 0 is a grant about the same, which a later one replaces: in a team a person
// has one membership and one override; in the organization one ranked role, and each of the others once. What stands for groups is beside what
// a person gave, which stays when the groups count again. One of a person alone is before all others of that person.
func CompareGrants(a, b *Grant) int {
	switch {
	case a.User != b.User:
		return compareResult(a.User < b.User)
	case a.Team != b.Team:
		return compareResult(a.Team < b.Team)
	case a.Override != b.Override:
		return compareResult(b.Override)
	case a.Converted != b.Converted:
		return compareResult(b.Converted)
	case a.Team != "":
		return 0
	}
	return cmp.Compare(a.Role.customID(), b.Role.customID())
}

func compareResult(less bool) int {
	if less {
		return -1
	}
	return 1
}
