package directory

import (
	"slices"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Source records how a user or group was added to the organization.
type Source uint8

const (
	// SourceSCIM is a resource that the organization's IdP provisioned.
	SourceSCIM Source = 1
	// SourceInvited is a user who was invited manually.
	SourceInvited Source = 2
	// SourceRoot is the organization's root user, who is never visible to SCIM or linked to an IdP.
	SourceRoot Source = 3
	// SourceJIT is a user who was created just in time, by signing in through the identity provider before being
	// provisioned. See ConnectionSettings.JustInTime.
	SourceJIT Source = 4
)

// Valid reports whether s is a known source.
func (s Source) Valid() bool { return s >= SourceSCIM && s <= SourceJIT }

// User is the record of one person in one organization. Records are immutable, so every change creates a new one.
type User struct {
	ID     ResourceID
	Number Number
	Source Source
	Active bool // whether the user has access; see also IsActiveAtSource
	// Restrictions keep the user inactive. Change them only with SetStatus.
	Restrictions Restrictions
	// EmailUnverified means that the user was imported from a service that had not verified the user's primary email
	// address.
	EmailUnverified bool

	// The names and addresses have no white space around them. The exception is a user name from
	// before v0.44 whose trimmed form belongs to another user.
	UserName    string // original spelling, not case-folded (RFC 7643 §4.1.1)
	UserNameKey string // Fold(UserName), unique in the organization
	ExternalID  string // the IdP's own ID; case-sensitive, and not required to be unique (RFC 7643 §3.1)
	DisplayName string // name to display on pages
	Emails      []string
	// Attributes is the canonical SCIM document without id, meta and groups. The SCIM service adds those when it builds
	// a response.
	Attributes Document
	Created    Time
	Modified   Time
	Version    uint64 // seq of the last command that changed the user; used as the ETag
}

// Email returns the user's case-folded primary email address, or "" if the user has none.
func (u *User) Email() string {
	if len(u.Emails) == 0 {
		return ""
	}
	return u.Emails[0]
}

// PersonalName returns the user's display name if it is a person's name. It returns "" if the user is the root user or
// the display name is an email address.
func (u *User) PersonalName() string {
	if u.Source == SourceRoot || strings.Contains(u.DisplayName, "@") {
		return ""
	}
	return u.DisplayName
}

// MatchesSearch reports whether each word of the case-folded query occurs in the user name, the display name or an email
// address. See ContainsWords.
func (u *User) MatchesSearch(query string) bool {
	for word := range SearchWords(query) {
		if !ContainsSpelling(u.UserNameKey, word) && !ContainsIgnoringCase(u.DisplayName, word) &&
			!slices.ContainsFunc(u.Emails, func(email string) bool { return ContainsSpelling(email, word) }) {
			return false
		}
	}
	return true
}

// Group is a group from SCIM or from sign-ins. Its memberships are stored separately, as pairs of group and member
// numbers.
type Group struct {
	ID             ResourceID
	Number         Number
	Source         Source
	HasAdoptedTeam bool   // the automatic team was that of a group from sign-ins; derived like Team
	HasCededTeam   bool   // the automatic team has moved to a SCIM group, so this group has none; derived like Team
	DisplayName    string // original spelling, not case-folded (RFC 7643 §4.2)
	DisplayNameKey string // Fold(DisplayName); unique unless the external IDs differ (see HasDifferentExternalID)
	ExternalID     string
	Attributes     string       // canonical SCIM document without id, meta and members
	Former         ResourceID   // if this group replaced a deleted group, the ID of the original (see Origin)
	Team           TeamID       // of a provisioned group; derived from AutomaticTeamID or MovedTeam, and not stored in snapshots
	Connection     ConnectionID // connection whose sign-ins determine the members; see GroupClaim
	Created        Time
	Modified       Time
	Version        uint64
}

// Origin returns the ID that teams and mappings use to refer to the group. If the group was deleted and recreated, this
// is the ID of the original group.
func (g *Group) Origin() ResourceID {
	if g.Former != "" {
		return g.Former
	}
	return g.ID
}

// HasDifferentExternalID reports whether g.ExternalID and externalID are both set and differ. In that case the IDs
// refer to different groups at the identity provider, even if the groups have the same name.
func (g *Group) HasDifferentExternalID(externalID string) bool {
	return g.ExternalID != "" && externalID != "" && g.ExternalID != externalID
}

// Fold returns the case-insensitive comparison key of a name, using NFKC normalization and full case folding. The
// ledger never calls it, because Unicode tables differ between toolchains. Instead, services call it and include the
// key in the command.
func Fold(s string) string {
	if IsASCII(s) {
		return strings.ToLower(s)
	}
	// cases.Fold swaps uppercase and lowercase Cherokee letters instead of folding them. ToLower corrects this, and
	// does not affect other folded text.
	return strings.ToLower(cases.Fold().String(norm.NFKC.String(s)))
}

// IsASCII reports whether s contains only ASCII characters.
func IsASCII(s string) bool {
	for i := range len(s) {
		if s[i] >= 0x80 {
			return false
		}
	}
	return true
}

// UserMark is the record of a table that only lists users.
type UserMark struct{ User ResourceID }
