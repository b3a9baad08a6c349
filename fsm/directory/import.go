package directory

import (
	"slices"
	"strings"
)

// ImportRecord holds additional data about a user or group that was imported from another service.
type ImportRecord struct {
	Organization OrganizationID
	ID           ResourceID
	Group        bool
	// SCIMID is the resource's ID as known to the identity provider. If it is empty, the identity provider uses the ID
	// field.
	//
	// A separate field is needed because the ID field must be unique in the region, and imported IDs may not be. The
	// previous service may have given the same ID to a user and a group, or to users in different organizations.
	SCIMID string
	// AwaitsProvisioning means that the identity provider does not manage the user yet. The provider takes over when it
	// creates a user with the same email address.
	AwaitsProvisioning bool
	// UnverifiedEmail holds the user's email address if it was unverified at the time of the import. The field is
	// cleared once the address is verified.
	UnverifiedEmail string
	// Returned means that the identity provider has created the user again, and that only SCIMID names them in SCIM.
	Returned bool
	// NeverImported means that the record exists only because the user has returned, or was taken back from the identity provider.
	// A test copy may have a user with the same ID.
	NeverImported bool
}

// SCIMPath is the base path of the organization's previous SCIM service, as configured in the identity provider.
type SCIMPath struct{ Path string }

const (
	maxSCIMID   = 128
	maxSCIMPath = 200
)

// ValidateSCIMID checks that id needs no escaping in JSON and can be used as a single URL path segment.
func ValidateSCIMID(id string) error {
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"\/%?#`, r) }
	if id == "" || len(id) > maxSCIMID || id[0] == '.' || strings.HasPrefix(id, "bulkId:") ||
		strings.ContainsFunc(id, isInvalid) {
		return Errorf(KindInvalid, "scim_id",
			`a SCIM ID must be 1 to %d ASCII characters, must not start with a dot, and must not contain spaces or any of these characters: "\/%%?#`, maxSCIMID)
	}
	return nil
}

// reservedPathRoots lists the top-level URL path segments that the server itself uses.
var reservedPathRoots = []string{
	".well-known", "account", "api", "auth", "backchannel-logout", "console", "enter", "frontchannel-logout",
	"language", "login", "logout",
	"oauth", "oidc", "organizations", "region", "revoke", "signin-oidc", "static",
}

// ValidateSCIMPath checks that path is "/" or an absolute path without a trailing slash. A path that starts with one of
// reservedPathRoots must contain a "scim" or "scim2" segment, so that it cannot collide with the server's own paths.
func ValidateSCIMPath(path string) error {
	if path == "/" {
		return nil
	}
	segments := strings.Split(strings.ToLower(path), "/")
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"\%?#`, r) }
	isEmptyOrDots := func(segment string) bool { return strings.Trim(segment, ".") == "" }
	if len(segments) < 2 || segments[0] != "" || len(path) > maxSCIMPath || strings.ContainsFunc(path, isInvalid) ||
		slices.ContainsFunc(segments[1:], isEmptyOrDots) {
		return Errorf(KindInvalid, "scim_path", "scim_path must be a path of at most %d characters, such as /scim/v2",
			maxSCIMPath)
	}
	if slices.Contains(reservedPathRoots, segments[1]) && !slices.Contains(segments, "scim") &&
		!slices.Contains(segments, "scim2") {
		return Errorf(KindInvalid, "scim_path",
			"paths under /%s are reserved; configure your proxy to rewrite the path to /scim/v2", segments[1])
	}
	return nil
}
