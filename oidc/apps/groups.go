package apps

import (
	"slices"

	"domicile/fsm/directory"
)

// maxGroupsBytes limits the size of the groups claim in an ID token. With OmitTeams, this leaves a typical token small
// enough for a cookie.
const maxGroupsBytes = 1536

// buildGroupsClaim returns a user's roles and teams as a sorted list of strings, for clients that can only compare
// strings. It includes the roles that a higher role implies, so that allowing administrators also allows owners.
func buildGroupsClaim(organization directory.OrganizationID, access *directory.Access) []string {
	var groups []string
	for _, role := range slices.Concat(impliedRoles(access.Role), access.Roles) {
		groups = append(groups, directory.GroupsClaimForRole(organization, role))
	}
	for _, team := range access.Teams {
		for _, role := range impliedRoles(team.Role) {
			byID, byName := directory.GroupsClaimForTeam(organization, team.ID, team.Name, role)
			groups = append(groups, byID, byName)
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups) // two teams can have the same name
}

// impliedRoles returns a built-in role together with all lower ones.
func impliedRoles(role directory.RoleID) []directory.RoleID {
	ranked := []directory.RoleID{directory.RoleMember, directory.RoleAdministrator, directory.RoleOwner}
	return ranked[:slices.Index(ranked, role)+1]
}
