package directory

import "crypto/sha256"

// Restrictions are the reasons for which Domicile keeps a user inactive, whatever the user's source says. The values are
// stored and must not be renumbered.
type Restrictions uint8

// Values of Restrictions.
const (
	// Blocked means that an owner has blocked the user.
	Blocked Restrictions = 1
	// Unconfirmed means that an owner must say who the user is. The question is the user's Absence, or a Twin.
	Unconfirmed Restrictions = 2

	// activeAtSource holds the source's value of Active while another restriction hides it.
	activeAtSource Restrictions = 4
)

// Is reports whether the user has a restriction.
func (u *User) Is(r Restrictions) bool { return u.Restrictions&r != 0 }

// IsActiveAtSource returns the status that the user's source has set: SCIM, the Google sync, an import or an owner's edit. It
// differs from Active while the user has a restriction.
func (u *User) IsActiveAtSource() bool { return u.Active || u.Is(activeAtSource) }

// SetStatus derives Active from the source's status and the restrictions. Call it only on a record that is not stored yet.
func (u *User) SetStatus(isActiveAtSource bool, r Restrictions) {
	r &^= activeAtSource
	u.Active = isActiveAtSource && r == 0
	if isActiveAtSource && r != 0 {
		r |= activeAtSource
	}
	u.Restrictions = r
}

// Block records that an owner has blocked a user. It outlasts the user's deletion and erasure, so that it also applies to a
// later user with the same ID or externalId.
type Block struct {
	User       ResourceID
	ExternalID Hash // see HashExternalID
}

// HashExternalID returns the form in which a Block keeps an externalId. It is zero if there is none.
func HashExternalID(externalID string) Hash {
	if externalID == "" {
		return Hash{}
	}
	return sha256.Sum256([]byte("blocked\x00" + externalID))
}

// BlockedPerson holds the hashes by which a blocked user's person is recognized in a new user.
type BlockedPerson struct {
	Organization OrganizationID
	User         ResourceID
	Hashes       []string // of the accounts and primary addresses that the user had while blocked, newest last
	Erased       Time     // when the user was erased, or 0; the record ends ErasedRetention later
}

// MaxBlockedPersonHashes limits BlockedPerson.Hashes. The oldest are dropped first.
const MaxBlockedPersonHashes = 200

// Absence records who a user was at a deactivation, until the user's next sign-in. The ledger stores it at the first change after
// the deactivation; until then, the user's own record has the same values.
type Absence struct {
	Former *User
	Asked  Time // when the user became Unconfirmed; 0 if the user is not
	// Blocked lists the blocked users whom a new user matches. If it is set, Former is that new user, and the question is whether they
	// are one of these people.
	Blocked []ResourceID
}

// Cause returns what the owners are asked about an Unconfirmed user.
func (a *Absence) Cause() HoldCause {
	if len(a.Blocked) > 0 {
		return HoldBlockedPerson
	}
	return HoldChangedExternalID
}

// AwaitsAnswer reports whether only an owner's answer keeps the user from being active.
func (u *User) AwaitsAnswer() bool { return u.Restrictions == Unconfirmed|activeAtSource }
