package directory

import "cmp"

// CredentialKind is the type of a RetiredCredential. The values are stored and must not be renumbered.
type CredentialKind uint8

// The credentials that an identity provider keeps. Access tokens are not among them, because it replaces those by itself.
const (
	CredentialBearerToken CredentialKind = iota
	CredentialRefreshToken
	CredentialClientSecret
	numCredentialKinds
)

var credentialKindNames = [...]string{"bearer_token", "refresh_token", "client_secret"}

func (k CredentialKind) String() string { return enumName(k, credentialKindNames[:]) }

// CredentialEnd is the reason why a credential was retired. The values are stored and must not be renumbered.
type CredentialEnd uint8

// The reasons for retiring a credential.
const (
	CredentialRevoked CredentialEnd = iota
	CredentialReplaced
	CredentialExpired
)

var credentialEndNames = [...]string{"revoked", "replaced", "expired"}

func (e CredentialEnd) String() string { return enumName(e, credentialEndNames[:]) }

// Limits on an organization's retired credentials. Each kind has its own limit, so that refresh tokens evict no bearer tokens.
const (
	MaxRetiredCredentialsPerKind = 100
	MaxRetiredCredentials        = MaxRetiredCredentialsPerKind * int(numCredentialKinds)
	RetiredCredentialTTL         = 30 * day
)

// RetiredCredential is a SCIM credential that no longer works. It never authenticates. It is kept to tell an identity provider
// that still sends it from a stranger.
type RetiredCredential struct {
	Organization OrganizationID
	Hash         Hash
	Kind         CredentialKind
	ID           string // ID of the token or the OAuth client
	Name         string
	Hint         string // last four characters of a bearer token
	End          CredentialEnd
	Retired      Time
	LastRejected Time // 0 if no request has been sent with it

	Created   Time         // 0 if the credential ended before v0.42
	LastUsed  Time         // the last valid request; for a secret or a refresh token, that of its client
	Client    SCIMClientID // the client of a secret or a refresh token
	IsEmailed bool
	IsMarked  bool // an owner has marked the credential as retired
}

// RotationGrace is how long an identity provider may still send a credential after the first request with its successor.
const RotationGrace = 15 * 60 * Time(1_000_000)

// OwnerID returns the ID under which owners know the credential: that of its OAuth client, if it has one.
func (c *RetiredCredential) OwnerID() string { return cmp.Or(string(c.Client), c.ID) }

// IsReported reports whether the requests that still use the credential mean that an identity provider has stopped syncing.
// clientUsed is the last valid request of the credential's OAuth client, or 0 if there is no such client.
func (c *RetiredCredential) IsReported(contact SyncContact, clientUsed Time) bool {
	switch {
	case c.IsMarked, c.LastRejected <= clientUsed:
		return false
	case c.Created == 0: // Nothing is known about its use, so any valid request may be its identity provider's.
		return c.LastRejected > contact.LastRequest
	case contact.NewestFirstUse > c.Retired: // A credential that was in use before this one's end may be another identity provider's.
		return c.LastRejected > contact.NewestFirstUse+RotationGrace
	}
	return true
}

// Expires returns the time at which the ledger forgets the credential.
func (c *RetiredCredential) Expires() Time { return c.Retired + RetiredCredentialTTL }
