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

// May reports whether somebody may do what is for least and those above it. Break-glass sessions and administrators are side by side: an
// owner may do what either may. All but the operator act in their own organization only.
func (a Authority) May(least Authority) bool {
	if a == BreakGlass || least == BreakGlass {
		return a == least || a >= Owner
	}
	return a >= least && a != 0
}

// Need is what an operation requires of its caller: an authority and, if the caller has a list of rights, this right.
type Need struct {
	Least Authority // of those that may; those above it may, too
	Right string    // "people:read": a subject, and read, set-up or write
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

// May reports whether the caller may do what has this need, where the caller acts.
func (c *Caller) May(need Need) bool { return c.Authority.May(need.Least) && c.Has(need.Right) }

// ActsIn reports whether the caller may ask about an organization, and see that it is there.
func (c *Caller) ActsIn(organization string) bool {
	if c.Authority == Operator {
		return len(c.Organizations) == 0 || slices.Contains(c.Organizations, organization)
	}
	return c.Organization != "" && c.Organization == organization
}

// includedIn lists for a right those of other subjects that include it.
var includedIn = map[string][]string{
	"sessions:write": {"people:write"},
	"owners:write":   {"teams:write", "region:write"},
	"backups:read":   {"region:read", "region:write"},
	"backups:write":  {"region:write"},
	"nodes:read":     {"region:read", "region:write"},
	"nodes:write":    {"region:write"},
}

// Has reports whether the caller has a right. The right to write includes all others of its subject, and the right to set up includes
// reading. Some rights include those of another subject, see includedIn.
func (c *Caller) Has(right string) bool {
	has := func(right string) bool { return slices.Contains(c.Rights, right) }
	subject, does, _ := strings.Cut(right, ":")
	return len(c.Rights) == 0 || has(right) || has(subject+":write") || does == "read" && has(subject+":set-up") ||
		slices.ContainsFunc(includedIn[right], has)
}

// MayChangeOwners reports whether the caller may create, change and remove owners. A caller without an authority is the region itself, or
// a person who changes their own record.
func (c *Caller) MayChangeOwners() bool {
	return c.Authority == 0 || c.May(Need{Owner, "owners:write"})
}

// At is the caller of an operation, and its subject: what an operation needs besides what is sent.
type At struct {
	Caller
	Organization string // "" for what is about the whole region
	ID           string // of what the operation is about, within the organization or the region; "" for a list, and where it is made
	Below        string // of what is asked about within that; "" mostly
}
