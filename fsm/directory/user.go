package directory

import (
	"slices"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Source says who brought a user or a group into the organization.
type Source uint8

const (
	// SourceSCIM is a resource that the organization's IdP provisioned.
	SourceSCIM Source = 1
	// SourceInvited is a person who was invited by hand.
	SourceInvited Source = 2
	// SourceRoot is the organization's root user: never visible to SCIM, never linked to an IdP.
	SourceRoot Source = 3
	// SourceJIT is a person who signed in through the identity provider before SCIM knew them, see
	// ConnectionSettings.JustInTime.
	SourceJIT Source = 4
)

// Valid reports whether s is one of the sources.
func (s Source) Valid() bool { return s >= SourceSCIM && s <= SourceJIT }

// User is one person in one organization, as the ledger keeps it. Records are immutable: a change makes a new one.
type User struct {
	ID     ResourceID
	Number Number
	Source Source
	Active bool
	// EmailUnverified means that the service from which the user was imported had not verified the primary address.
	EmailUnverified bool

	UserName    string // as given (RFC 7643 §4.1.1)
	UserNameKey string // Fold(UserName), unique in the organization
	ExternalID  string // the IdP's own id, case-exact, not unique by decree (RFC 7643 §3.1)
	DisplayName string // what to call the person on a page
	Emails      []string
	// Attributes is the canonical SCIM document without id, meta, groups: what scim answers after splicing in its header.
	Attributes Document
	Created    Time
	Modified   Time
	Version    uint64 // seq of the command that last changed it: the ETag
}

// Email returns the folded primary address, empty where there is none.
func (u *User) Email() string {
	if len(u.Emails) == 0 {
		return ""
	}
	return u.Emails[0]
}

// PersonalName returns what people call the person; empty where there is nothing but an address or an account.
func (u *User) PersonalName() string {
	if u.Source == SourceRoot || strings.Contains(u.DisplayName, "@") {
		return ""
	}
	return u.DisplayName
}

// MatchesSearch reports whether the user name, the display name or an address is Like a folded text.
func (u *User) MatchesSearch(term string) bool {
	return ContainsSpelling(u.UserNameKey, term) || ContainsSpelling(Fold(u.DisplayName), term) ||
		slices.ContainsFunc(u.Emails, func(email string) bool { return ContainsSpelling(email, term) })
}

// Group is one SCIM group of one organization. Its members are kept apart, as pairs of numbers.
type Group struct {
	ID             ResourceID
	Number         Number
	Source         Source
	DisplayName    string // as given (RFC 7643 §4.2)
	DisplayNameKey string // Fold(DisplayName), shared only by groups that are HasDifferentExternalID
	ExternalID     string
	Attributes     string     // the canonical SCIM document without id, meta, members
	Former         ResourceID // Origin of the deleted group whose place it took; empty: none
	Team           TeamID     // AutomaticTeam, if an identity provider made the group: follows from the ids, and is not in snapshots
	Created        Time
	Modified       Time
	Version        uint64
}

// Origin is what teams and mappings call the group: the id of the first of the groups that took each other's place.
func (g *Group) Origin() ResourceID {
	if g.Former != "" {
		return g.Former
	}
	return g.ID
}

// HasDifferentExternalID reports whether the group and another one of the same name are two groups of the identity provider's directory:
// both have an externalId, and these differ.
func (g *Group) HasDifferentExternalID(externalID string) bool {
	return g.ExternalID != "" && externalID != "" && g.ExternalID != externalID
}

// Fold returns the comparison key of a name that ignores letter case: NFKC, then full case folding. Services call it and
// carry the key in the command, because Unicode tables differ between toolchains; the ledger never does.
func Fold(s string) string {
	if IsASCII(s) {
		return strings.ToLower(s)
	}
	// cases.Fold swaps the two cases of Cherokee; the lower-casing makes them one and leaves every other folded text alone.
	return strings.ToLower(cases.Fold().String(norm.NFKC.String(s)))
}

// IsASCII tells that a text has no characters beyond ASCII.
func IsASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}
