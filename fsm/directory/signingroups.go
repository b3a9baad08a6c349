package directory

import "cmp"

// GroupClaim names the claim or SAML attribute that lists a user's groups at sign-in. Such groups have the source
// SourceJIT and belong to one connection. Users whom SCIM manages are never members of them.
type GroupClaim struct {
	Name string // empty if sign-ins do not change groups
	TTL  int64  // seconds for which a sign-in confirms the memberships; 0 means DefaultGroupTTL
	// Separator splits each value of the claim into several groups. It is empty if values are not split.
	Separator string
	// KeepIfAbsent makes a sign-in without the claim keep the user's groups instead of ending the memberships.
	KeepIfAbsent bool
}

// Limits on groups from sign-ins.
const (
	MaxGroupsPerSignIn = 500
	MaxSignInGroups    = 10_000 // per organization
	MaxSignInGroupName = 256    // in bytes; longer names are shortened for display

	DefaultGroupTTL = 30 * 24 * 3600
	minGroupTTL     = 60
	maxGroupTTL     = 365 * 24 * 3600
)

// Lifetime returns how long a sign-in confirms the memberships.
func (g GroupClaim) Lifetime() Time { return Time(cmp.Or(g.TTL, DefaultGroupTTL)) * 1_000_000 }

func (g GroupClaim) validate() error {
	switch {
	case len(g.Name) > maxAttributeName:
		return Errorf(KindInvalid, "groups.claim", "%s must be at most %d characters", "claim", maxAttributeName)
	case g.TTL != 0 && (g.TTL < minGroupTTL || g.TTL > maxGroupTTL):
		return Errorf(KindInvalid, "groups.ttl", "memberships must be valid for between one minute and one year")
	}
	return nil
}

// GroupStatus says what a sign-in revealed about a user's groups. The values are stored and must not be renumbered.
type GroupStatus uint8

// Values of GroupStatus. From GroupsMissing on, they are problems, in order of severity.
const (
	GroupsIgnored   GroupStatus = 0 // there is nothing to confirm or to change
	GroupsUnchanged GroupStatus = 1
	GroupsChanged   GroupStatus = 2
	GroupsMissing   GroupStatus = 3 // the identity provider did not send the claim
	GroupsOverage   GroupStatus = 4 // the identity provider left out the groups because the user has too many
	GroupsAtLimit   GroupStatus = 5 // a new group was ignored because the organization has MaxSignInGroups
)

var groupStatusNames = [...]string{"ignored", "unchanged", "changed", "missing", "overage", "limit"}

// String returns the name of the status in the API.
func (s GroupStatus) String() string { return enumName(s, groupStatusNames[:]) }

// DetailGroupsPrefix starts every MessageDetail.
const DetailGroupsPrefix = "groups_"

// MessageDetail returns the Detail of the MessageConnection that reports a problem.
func (s GroupStatus) MessageDetail() string { return DetailGroupsPrefix + s.String() }

// GroupProblem records that the owners were notified of a sign-in whose groups could not be applied.
type GroupProblem struct {
	Status GroupStatus // GroupsIgnored if there was no such sign-in
	At     Time
}

// IsRecent reports whether the problem is too recent to be reported again. Some identity providers omit the claim for every
// user without groups, so reporting each sign-in would flood the owners.
func (p GroupProblem) IsRecent(now Time) bool { return p.Status != GroupsIgnored && now < p.At+30*day }

// GroupConfirmation records until when a user's memberships in the groups of one connection are valid.
type GroupConfirmation struct {
	Organization OrganizationID
	Connection   ConnectionID
	User         Number
	Expires      Time
}

// IsFromSignIn reports whether sign-ins through a connection determine the group's members.
func (g *Group) IsFromSignIn() bool { return g.Source == SourceJIT }

// IsFromProvider reports whether an identity provider determines the group's members, through SCIM or sign-ins.
func (g *Group) IsFromProvider() bool { return g.Source == SourceSCIM || g.IsFromSignIn() }

// GetsGroupsFromSignIn reports whether a sign-in may change the user's groups.
func (u *User) GetsGroupsFromSignIn() bool { return u.Source == SourceJIT || u.Source == SourceInvited }
