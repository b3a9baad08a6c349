package directory

// Limits on an organization's deleted users.
const (
	MaxDeletedUsers  = 10_000
	DeletedRetention = 30 * day
)

// DeletedUser is a deleted user that can still be restored. It is invisible to SCIM and sign-in, has no sessions, links
// or memberships, and does not reserve its unique names. Its ID and number stay reserved.
type DeletedUser struct {
	Organization OrganizationID
	User         *User
	Groups       []Number // groups that the user was a direct member of, sorted
	Seq          uint64   // seq of the command that deleted the user
	Deleted      Time
	Expires      Time // when the user is erased; 0 means never
	Actor        string
}

// Expired reports whether the period for restoring the user has ended at now.
func (d *DeletedUser) Expired(now Time) bool { return d.Expires != 0 && now >= d.Expires }

// FormerGroup is a group that the identity provider deleted. If the provider creates a group with the same externalId,
// the new group inherits the teams, mappings and restored memberships of the old one, and the manual grants in its
// team.
type FormerGroup struct {
	Group     Group // without its SCIM document
	Deleted   Time
	Successor Number // group that replaced it; 0 if none has yet
	InUse     bool   // the group has restored memberships, so the record does not expire
}

// Expired reports whether the period in which a new group can replace f has ended at now.
func (f *FormerGroup) Expired(now Time) bool { return !f.InUse && now >= f.Deleted+DeletedRetention }

// MaxFormerGroups is the maximum number of deleted groups that are tracked per organization.
const MaxFormerGroups = 10_000

// Freeze blocks writes to an organization while a copy of it is saved before deletion. A freeze expires, so that the
// organization is not blocked forever if the node crashes in the meantime.
type Freeze struct {
	Organization OrganizationID
	Seq          uint64 // seq of the command that started the freeze
	Expires      Time
}

// FreezeTTL is how long a freeze lasts.
const FreezeTTL Time = 60_000_000

// Tombstone prevents an older backup or archive of an organization from restoring access that was revoked. It contains
// no personal data, only numbers, hashes and settings.
type Tombstone struct {
	Organization OrganizationID
	Arrived      Time // when it arrived from another cluster; only that cluster knows about earlier erasures
	Discarded    Time // when a move to this cluster was abandoned
	Deleted      Time

	// The state of access at the time of deletion.
	Suspended        bool
	Next             Number   // first unassigned user or group number
	Active, Inactive []Number // user numbers in ascending order
	Credentials      []Hash

	// The remaining fields were added in level 10.
	Copy     string // name of the file with the organization's copy; empty if no copy was saved
	Frozen   uint64 // minimum seq of the copy
	Detailed bool   // Safeguards is set, and Credentials also has the fingerprints of connections, webhooks, domains and users
	Safeguards
	Original bool // the organization was not a test copy
}

// Safeguards are the settings that restrict access to an organization and its data.
type Safeguards struct {
	SignIn      SignInPolicy
	Phone       PhonePolicy
	SCIM        ProvisioningState
	SCIMPaused  bool
	SingleToken bool
	Withheld    []string
}
