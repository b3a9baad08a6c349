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

// GroupsClaimForTeam returns the entry of the groups claim for users who have at least the given role in a team.
func GroupsClaimForTeam(organization OrganizationID, name string, role RoleID) string {
	entry := string(organization) + ":team:" + escapeGroupsClaim(name)
	if role != RoleMember {
		entry += ":" + string(role)
	}
	return entry
}

// escapeGroupsClaim percent-encodes all but the unreserved characters of RFC 3986 §2.3. Clients join and split entries
// at commas, spaces and other separators, so a name must not be able to contain any of them.
func escapeGroupsClaim(name string) string {
	return strings.ReplaceAll(url.QueryEscape(name), "+", "%20")
}
