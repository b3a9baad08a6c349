package directory

// Bounds of an organization's deleted users.
const (
	MaxDeletedUsers  = 10_000
	DeletedRetention = 30 * day
)

// DeletedUser is a user that was deleted and may be restored: invisible to SCIM and sign-in, without sessions, links,
// memberships and unique names. Its id and number stay taken.
type DeletedUser struct {
	Organization OrganizationID
	User         *User
	Groups       []Number // that it was a direct member of, in order
	Seq          uint64   // of the command that deleted it
	Deleted      Time
	Expires      Time // when it is erased; 0: never
	Actor        string
}

// Expired reports whether the time to restore it is over at now.
func (d *DeletedUser) Expired(now Time) bool { return d.Expires != 0 && now >= d.Expires }

// FormerGroup is a group that the identity provider deleted. One that it makes with the same externalId takes its place: teams, mappings, what
// was given by hand in its team, and restored memberships.
type FormerGroup struct {
	Group     Group // without its document
	Deleted   Time
	Successor Number // that took the place; 0: none yet
	InUse     bool   // restored memberships lead through it: its place is kept for as long
}

// Expired reports whether the time to take the group's place is over at now.
func (f *FormerGroup) Expired(now Time) bool { return !f.InUse && now >= f.Deleted+DeletedRetention }

// MaxFormerGroups bounds the deleted groups that an organization remembers.
const MaxFormerGroups = 10_000

// Freeze stops the writes to an organization while its copy is saved before the deletion. It expires, so that a node that crashes
// meanwhile leaves the organization working.
type Freeze struct {
	Organization OrganizationID
	Seq          uint64 // of the command that began it
	Expires      Time
}

// FreezeTTL is how long a freeze lasts.
const FreezeTTL Time = 60_000_000

// Tombstone keeps an older backup or archive of an organization from bringing back what was revoked. It has no personal data, only
// numbers, hashes and settings.
type Tombstone struct {
	Organization OrganizationID
	Arrived      Time // from another cluster, which alone knows who was erased there
	Discarded    Time // a move to this cluster was given up
	Deleted      Time

	// Who and what had access when it was deleted.
	Suspended        bool
	Next             Number   // the first that was not given out
	Active, Inactive []Number // users, ascending
	Credentials      []Hash

	// Since level 10.
	Copy     string // name of the file with the organization's copy; empty: none was saved
	Frozen   uint64 // the copy has at least this seq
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
