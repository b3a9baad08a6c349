package directory

import "crypto/sha256"

// GoogleBinding says whose account a Google account is. An account has at most one user, and a user at most one account.
type GoogleBinding struct {
	Account string // Google's ID
	User    ResourceID
}

// GoogleAccount is what the ledger remembers about a Google user or group. It outlives the user and the GoogleSync, so that a run
// changes nothing that is not its own, and brings back nobody whom an owner has removed.
type GoogleAccount struct {
	Key      Hash // see GoogleKey
	Managed  bool // a run has created or taken over the user or group with this ID; for an address, its last holder had one
	Selected bool // the selection has included the user, who must therefore be deactivated on leaving it
	Excluded bool // the account is blocked, because someone other than a run last ended its user's access
	// AbsentSince is when Google first said that the user does not exist, or 0.
	AbsentSince Time
}

// GoogleKey returns the key for a Google ID, or for the case-folded address of a user whose Google ID is unknown. It is a hash,
// because the record outlives an erasure.
func GoogleKey(org OrganizationID, idOrAddress string) Hash {
	return sha256.Sum256([]byte(string(org) + "\x00google\x00" + idOrAddress))
}

// MaxGoogleQuestions is the number of holds above which a run asks nothing new, so that sign-ins can still be held.
const MaxGoogleQuestions = MaxHolds / 2

// NewGoogleHeldAccount returns the values that a sign-in of a Google account would have.
func NewGoogleHeldAccount(connection ConnectionID, id, address, name string) HeldAccount {
	return HeldAccount{
		Connection: connection, Issuer: GoogleIssuer, Subject: id, ExternalID: id, Address: address,
		Account:       Account{Recorded: true, Source: SourceSub, Email: Fold(address), Name: name},
		EmailVerified: true, HasPublicSubjects: true,
	}
}
