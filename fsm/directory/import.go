package directory

import (
	"slices"
	"strings"
)

// Imported is what the ledger keeps of a user or group that came from another service.
type Imported struct {
	Organization OrganizationID
	ID           ResourceID
	Group        bool
	// SCIMID is the id by which the identity provider knows the resource; empty: ID. It never becomes ID, which is unique in the region:
	// a user and a group may both have been 1, and so may the users of two organizations.
	SCIMID string
	// AwaitsProvisioning says that the person becomes the identity provider's when it creates a user with their address.
	AwaitsProvisioning bool
	// UnverifiedEmail is the address that the source had not verified. It is empty if there is none, or if it was verified since.
	UnverifiedEmail string
}

// SCIMPath is the base path at which an organization's identity provider called the service that it had before.
type SCIMPath struct{ Path string }

const (
	maxSCIMID   = 128
	maxSCIMPath = 200
)

// ValidateSCIMID wants an id that stands in JSON as it is, and in a path as one segment.
func ValidateSCIMID(id string) error {
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"\/%?#`, r) }
	if id == "" || len(id) > maxSCIMID || id[0] == '.' || strings.HasPrefix(id, "bulkId:") || strings.ContainsFunc(id, isInvalid) {
		return Errorf(KindInvalid, "scim_id", `a SCIM id has 1 to %d ASCII characters, no space and none of "\/%%?#, and no dot in front`, maxSCIMID)
	}
	return nil
}

// reservedPathRoots are the first segments of the service's own paths.
var reservedPathRoots = []string{
	".well-known", "account", "api", "auth", "backchannel-logout", "console", "enter", "frontchannel-logout", "language", "login", "logout",
	"oauth", "oidc", "organizations", "region", "revoke", "signin-oidc", "static",
}

// ValidateSCIMPath wants "/" or a path without a slash at its end. Below the service's own paths it must have a segment that none of them has.
func ValidateSCIMPath(path string) error {
	if path == "/" {
		return nil
	}
	segments := strings.Split(strings.ToLower(path), "/")
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune(`"\%?#`, r) }
	isEmptyOrDots := func(segment string) bool { return strings.Trim(segment, ".") == "" }
	if len(segments) < 2 || segments[0] != "" || len(path) > maxSCIMPath || strings.ContainsFunc(path, isInvalid) || slices.ContainsFunc(segments[1:], isEmptyOrDots) {
		return Errorf(KindInvalid, "scim_path", "scim_path must be a path like /scim/v2, of at most %d characters", maxSCIMPath)
	}
	if slices.Contains(reservedPathRoots, segments[1]) && !slices.Contains(segments, "scim") && !slices.Contains(segments, "scim2") {
		return Errorf(KindInvalid, "scim_path", "the service has addresses of its own below /%s: let your proxy rewrite the path to /scim/v2", segments[1])
	}
	return nil
}
