package directory

import (
	"net/url"
	"strings"
)

// Every entry of the groups claim starts with the organization's ID. Customers choose their team names, and slugs can be
// reused, so nothing else would prevent one organization from producing the entries of another.

// GroupsClaimForRole returns the entry of the groups claim for users who have the role.
func GroupsClaimForRole(organization OrganizationID, role RoleID) string {
	return string(organization) + ":role:" + escapeGroupsClaim(string(role))
}

// GroupsClaimForTeam returns the entries of the groups claim for users who have at least the given role in a team. The
// entry with the name is easier to read, but another team of the organization can take the name.
func GroupsClaimForTeam(organization OrganizationID, id TeamID, name string, role RoleID) (byID, byName string) {
	suffix := ""
	if role != RoleMember {
		suffix = ":" + string(role)
	}
	return string(organization) + ":team-id:" + escapeGroupsClaim(string(id)) + suffix,
		string(organization) + ":team:" + escapeGroupsClaim(name) + suffix
}

// escapeGroupsClaim percent-encodes all but the unreserved characters of RFC 3986 §2.3. Clients join and split entries
// at commas, spaces and other separators, so a name must not be able to contain any of them.
func escapeGroupsClaim(name string) string {
	return strings.ReplaceAll(url.QueryEscape(name), "+", "%20")
}
