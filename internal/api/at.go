package api

import (
	"slices"
	"strings"
)

// Authority is as what somebody uses the API.
type Authority uint8

// The authorities. The zero value may do nothing.
const (
	Person        Authority = iota + 1 // is signed in: what is theirs, and the teams that they administer
	BreakGlass                         // signed in by a break-glass address: the settings of sign-in only
	Administrator                      // manages people, teams, and what groups lead to
	Owner                              // is the organization's root user or another owner of it
	Operator                           // runs the region: has the operator's token
)

// AtLeast reports whether somebody may do what is for least and those above it. Break-glass sessions and administrators are side by side: an
// owner may do what either may. All but the operator act in their own organization only.
func (a Authority) AtLeast(required Authority) bool {
	if a == BreakGlass || required == BreakGlass {
		return a == required || a >= Owner
	}
	return a >= required && a != 0
}

// Permission is what an operation requires of its caller: an authority and, if the caller has a list of rights, this right.
type Permission struct {
	MinAuthority Authority // of those that may; those above it may, too
	Scope        string    // "people:read": a subject, and read, set-up or write
}

// Caller is the person or key that runs an operation.
type Caller struct {
	Actor        string // as the ledger calls it
	Authority    Authority
	Name         string // what to call them on pages
	User         string // id of the signed-in person; "" for the operator, break-glass sessions, keys and guests
	Organization string // the only one that the caller acts in; "": whichever

	Rights        []string // those of a key or of a setup link; none: all that the authority may
	Organizations []string // those that a key of the region is limited to; none: all
	Attributes    []string // of people, which a key or webhook gets
	Guest         bool     // has a setup link and no account
	ReturnURL     string   // where a guest goes in the end; "": nowhere
}

// Can reports whether the caller may do what has this need, where the caller acts.
func (c *Caller) Can(perm Permission) bool {
	return c.Authority.AtLeast(perm.MinAuthority) && c.HasScope(perm.Scope)
}

// CanAccess reports whether the caller may ask about an organization, and see that it is there.
func (c *Caller) CanAccess(organization string) bool {
	if c.Authority == Operator {
		return len(c.Organizations) == 0 || slices.Contains(c.Organizations, organization)
	}
	return c.Organization != "" && c.Organization == organization
}

// impliedBy lists for a right those of other subjects that include it.
var impliedBy = map[string][]string{
	"sessions:write": {"people:write"},
	"owners:write":   {"teams:write", "region:write"},
	"backups:read":   {"region:read", "region:write"},
	"backups:write":  {"region:write"},
	"nodes:read":     {"region:read", "region:write"},
	"nodes:write":    {"region:write"},
}

// HasScope reports whether the caller has a right. The right to write includes all others of its subject, and the right to set up includes
// reading. Some rights include those of another subject, see impliedBy.
func (c *Caller) HasScope(scope string) bool {
	has := func(scope string) bool { return slices.Contains(c.Rights, scope) }
	subject, action, _ := strings.Cut(scope, ":")
	return len(c.Rights) == 0 || has(scope) || has(subject+":write") || action == "read" && has(subject+":set-up") ||
		slices.ContainsFunc(impliedBy[scope], has)
}

// CanChangeOwners reports whether the caller may create, change and remove owners. A caller without an authority is the region itself, or
// a person who changes their own record.
func (c *Caller) CanChangeOwners() bool {
	return c.Authority == 0 || c.Can(Permission{Owner, "owners:write"})
}

// Call is the caller of an operation, and its subject: what an operation needs besides what is sent.
type Call struct {
	Caller
	Organization string // "" for what is about the whole region
	ID           string // of what the operation is about, within the organization or the region; "" for a list, and where it is made
	ChildID      string // of what is asked about within that; "" mostly
}
