package directory

import "fmt"

// Credentials are what somebody signs in with here, without an identity provider: the root user, a break-glass address or
// an invited person. What the address may do is decided at each sign-in by what it is to the organization then. Credentials
// with nothing in them are none.
type Credentials struct {
	Organization OrganizationID
	Email        string     // folded; one set for each address of an organization
	User         ResourceID // the invited person that they were made for; empty: the present holder of the address
	Handle       string     // the WebAuthn user handle: random, unique in the region
	Passkeys     []Passkey
	Recovery     []Hash // of recovery codes that were not used yet
	Links        []EnrollmentLink
	Created      Time
	Modified     Time
	Version      uint64
}

// IsEmpty reports whether nothing is in the credentials.
func (c *Credentials) IsEmpty() bool {
	return len(c.Passkeys) == 0 && len(c.Recovery) == 0 && len(c.Links) == 0
}

// EnrollmentLink finds a set-up link that works.
func (c *Credentials) EnrollmentLink(hash Hash, now Time) (EnrollmentLink, bool) {
	for _, link := range c.Links {
		if link.Hash == hash && now < link.Expires {
			return link, true
		}
	}
	return EnrollmentLink{}, false
}

// LatestLinkExpiry is when the last of the set-up links that were not used expires, or expired; 0: there is none.
func (c *Credentials) LatestLinkExpiry() Time {
	var last Time
	for _, link := range c.Links {
		last = max(last, link.Expires)
	}
	return last
}

// EnrollmentLink is a link that was mailed to set up a passkey and recovery codes with. The first one that is used voids the others:
// what they were mailed for has been done.
type EnrollmentLink struct {
	Hash    Hash
	Expires Time
}

// Passkey is a WebAuthn credential (Web Authentication Level 3 §4).
type Passkey struct {
	ID        string // raw bytes
	PublicKey string // COSE_Key
	SignCount uint32
	Flags     uint8  // of the authenticator data at registration
	AAGUID    string // raw bytes of the model's id; empty: not told
	Name      string // what its owner calls it
	Created   Time
	LastUsed  Time // 0: never
}

// Bounds of a set of credentials, and of the sets of one organization. Everybody who was mailed a link has one.
const (
	MaxCredentials       = 100_000
	MaxPasskeys          = 10
	MaxRecoveryCodes     = 10
	MaxPasskeyID         = 1023 // bytes, WebAuthn §4
	MaxPasskeyKey        = 1024 // bytes
	MaxPasskeyName       = 100
	MaxEnrollmentLinks   = 3 // that work; of mails that cross, people open any
	MaxEnrollmentLinkTTL = 7 * day
)

// AccountKind is what an address is to an organization.
type AccountKind uint8

const (
	// AccountNone is an address that is nothing to the organization.
	AccountNone AccountKind = iota
	// AccountRoot is the root user's address.
	AccountRoot
	// AccountBreakGlass is one of the break-glass addresses.
	AccountBreakGlass
	// AccountInvited is the user name of an invited person.
	AccountInvited
)

var accountKinds = [...]string{"none", "root", "break_glass", "invited"}

// String returns the kind as the API shows it.
func (k AccountKind) String() string {
	if int(k) < len(accountKinds) {
		return accountKinds[k]
	}
	return fmt.Sprintf("account_kind(%d)", uint8(k))
}
