package directory

import "fmt"

// Credentials holds the passkeys, recovery codes and enrollment links of a local account. A local account can sign in
// without an identity provider. The root user, break-glass accounts and invited users are all local accounts.
//
// Credentials grant no access by themselves. Access depends on the email address's AccountKind at sign-in. An empty
// record is equivalent to no record.
type Credentials struct {
	Organization OrganizationID
	Email        string // case-folded; unique within the organization
	// invited user that the credentials belong to; if empty, they belong to whoever has the email address
	User     ResourceID
	Handle   string // random WebAuthn user handle, unique in the region
	Passkeys []Passkey
	Recovery []Hash // hashes of unused recovery codes
	Links    []EnrollmentLink
	Created  Time
	Modified Time
	Version  uint64
}

// IsEmpty reports whether c has no passkeys, recovery codes or enrollment links.
func (c *Credentials) IsEmpty() bool {
	return len(c.Passkeys) == 0 && len(c.Recovery) == 0 && len(c.Links) == 0
}

// FindEnrollmentLink returns the unexpired enrollment link with the given hash.
func (c *Credentials) FindEnrollmentLink(hash Hash, now Time) (EnrollmentLink, bool) {
	for _, link := range c.Links {
		if link.Hash == hash && now < link.Expires {
			return link, true
		}
	}
	return EnrollmentLink{}, false
}

// LatestLinkExpiry returns the latest expiry time among the unused enrollment links, or 0 if there are none. The time
// may be in the past.
func (c *Credentials) LatestLinkExpiry() Time {
	var last Time
	for _, link := range c.Links {
		last = max(last, link.Expires)
	}
	return last
}

// EnrollmentLink is an emailed link for setting up a passkey and recovery codes. Using one link invalidates the
// account's other links, because they all have the same purpose.
type EnrollmentLink struct {
	Hash    Hash
	Expires Time
}

// Passkey is a WebAuthn credential (Web Authentication Level 3 §4).
type Passkey struct {
	ID        string // raw bytes
	PublicKey string // COSE_Key
	SignCount uint32
	Flags     uint8  // flags from the authenticator data at registration
	AAGUID    string // raw ID of the authenticator model; empty if not provided
	Name      string // name chosen by the user
	Created   Time
	LastUsed  Time // 0 if never used
}

// Limits on credentials. MaxCredentials limits the number of Credentials records per organization, including records
// that hold only an enrollment link.
const (
	MaxCredentials       = 100_000
	MaxPasskeys          = 10
	MaxRecoveryCodes     = 10
	MaxPasskeyID         = 1023 // bytes, WebAuthn §4
	MaxPasskeyKey        = 1024 // bytes
	MaxPasskeyName       = 100
	MaxEnrollmentLinks   = 3 // per account; several links stay valid in case the user opens an earlier email
	MaxEnrollmentLinkTTL = 7 * day
)

// AccountKind is the kind of local account that an email address has in an organization.
type AccountKind uint8

const (
	// AccountNone means that the email address has no local account in the organization.
	AccountNone AccountKind = iota
	// AccountRoot means that the email address belongs to the root user.
	AccountRoot
	// AccountBreakGlass means that the email address is a break-glass address.
	AccountBreakGlass
	// AccountInvited means that the email address is an invited user's user name.
	AccountInvited
)

var accountKinds = [...]string{"none", "root", "break_glass", "invited"}

// String returns the kind's name in the API.
func (k AccountKind) String() string {
	if int(k) < len(accountKinds) {
		return accountKinds[k]
	}
	return fmt.Sprintf("account_kind(%d)", uint8(k))
}
