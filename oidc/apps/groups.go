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
	ranked := []directory.RoleID{directory.RoleMember, directory.RoleAdministrator, directory.RoleOwner}
	var groups []string
	for _, role := range slices.Concat(ranked[:slices.Index(ranked, access.Role)+1], access.Roles) {
		groups = append(groups, directory.GroupsClaimForRole(organization, role))
	}
	for _, team := range access.Teams {
		groups = append(groups, directory.GroupsClaimForTeam(organization, team.Name, directory.RoleMember))
		if team.Role != directory.RoleMember {
			groups = append(groups, directory.GroupsClaimForTeam(organization, team.Name, team.Role))
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups) // two teams can have the same name
}
