package api

import (
	"slices"
	"strings"
)

// Authority is a caller's level of access to the API.
type Authority uint8

// Authority levels. The zero value grants no access.
const (
	Person        Authority = iota + 1 // any signed-in user; can access their own data and the teams they administer
	BreakGlass                         // signed in with a break-glass address; can access only the sign-in settings
	Administrator                      // manages users, teams and group mappings
	Owner                              // the organization's root user or another owner
	Operator                           // runs the region and holds the operator token
)

// AtLeast reports whether the authority meets or exceeds the required level. Owner ranks above both BreakGlass and
// Administrator, but those two are not ranked relative to each other. Every authority except Operator is limited to the
// caller's own organization.
func (a Authority) AtLeast(required Authority) bool {
	if a == BreakGlass || required == BreakGlass {
		return a == required || a >= Owner
	}
	return a >= required && a != 0
}

// Permission describes what a caller needs in order to run an operation. The caller's authority must be at least
// MinAuthority. If the caller is restricted to a list of permissions, that list must also include or imply Scope.
type Permission struct {
	MinAuthority Authority // higher authorities are also allowed
	Scope        string    // a kind of resource and an action (read, set-up or write), such as "people:read"
}

// Caller is the user or API key that runs an operation.
type Caller struct {
	Actor        string // the caller's identifier in the ledger
	Address      string // IP address of the request, for the audit log; empty for the operator
	Authority    Authority
	Name         string // display name for console pages
	User         string // ID of the signed-in user; empty for the operator, break-glass sessions, API keys and setup links
	Organization string // the caller's own organization; empty if the caller is not tied to one

	Permissions    []string // permissions of an API key or a link; if empty, the caller is limited only by Authority
	Organizations  []string // organizations that a region-wide API key or a console link is limited to; empty means all
	Attributes     []string // user attributes that an API key or webhook receives
	ViaSetupLink   bool     // true if the caller has no account and was authenticated by a setup link
	ViaConsoleLink bool     // true if the caller has opened a named console link
	IsStopping     bool     // true for an API key whose holder has left, and that works only for a grace period
	ReturnURL      string   // optional URL to redirect to after a setup link's steps are complete
}

// Can reports whether the caller has both the authority and the scope that perm requires. It does not check the
// organization; see CanAccess.
func (c *Caller) Can(perm Permission) bool {
	return c.Authority.AtLeast(perm.MinAuthority) && c.HasScope(perm.Scope)
}

// CanAccess reports whether the caller may access an organization. If it returns false, the caller must not learn that
// the organization exists.
func (c *Caller) CanAccess(organization string) bool {
	if c.Authority == Operator {
		return len(c.Organizations) == 0 || slices.Contains(c.Organizations, organization)
	}
	return c.Organization != "" && c.Organization == organization
}

// impliedBy maps a permission to other permissions that also grant it. For example, "people:write" also grants
// "sessions:write".
var impliedBy = map[string][]string{
	"sessions:write": {"people:write"},
	"owners:write":   {"region:write"},
	"backups:read":   {"region:read", "region:write"},
	"backups:write":  {"region:write"},
	"nodes:read":     {"region:read", "region:write"},
	"nodes:write":    {"region:write"},
}

// HasScope reports whether the caller's permissions include the given scope. For each kind of resource, "write" implies
// "set-up", and "set-up" implies "read". Some permissions also cover other kinds of resources; see impliedBy.
func (c *Caller) HasScope(scope string) bool {
	has := func(scope string) bool { return slices.Contains(c.Permissions, scope) }
	subject, action, _ := strings.Cut(scope, ":")
	return len(c.Permissions) == 0 || has(scope) || has(subject+":write") || action == "read" && has(subject+":set-up") ||
		slices.ContainsFunc(impliedBy[scope], has)
}

// CanChangeOwners reports whether the caller may create, change and remove owners. It always returns true for a zero
// Authority, which represents either the region itself or a user changing their own record.
func (c *Caller) CanChangeOwners() bool {
	return c.Authority == 0 || !c.IsStopping && c.Can(Permission{Owner, "owners:write"})
}

// Call holds the caller and the path parameters of an operation.
type Call struct {
	Caller
	Organization string // empty for operations on the whole region
	ID           string // ID of the resource in the organization or region; empty for list and create operations
	ChildID      string // ID of a nested resource, such as a team member; usually empty
	// FromConsole is true if a page makes the call. Its user can take steps that a program cannot, such as a test sign-in.
	FromConsole bool
}
