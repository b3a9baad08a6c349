package directory

import "time"

// IDs are opaque strings that the services generate with seal.NewID. Each is a random UUID of 36 lowercase characters.
// IDs are never parsed or reused, and comparisons are case-sensitive.
type (
	// OrganizationID identifies a customer organization. It is unique in its region.
	OrganizationID string
	// ResourceID identifies a user or a group. It is the SCIM `id` (RFC 7643 §3.1). The users and groups of an
	// organization share one ID space, because a group member can be a user or another group.
	ResourceID string
	// TokenID identifies a SCIM bearer token. It is not the token itself.
	TokenID string
	// SCIMClientID identifies an OAuth 2.0 client (RFC 6749 §2.2). It is unique in its region.
	SCIMClientID string
	// ConnectionID identifies an organization's connection to its identity provider.
	ConnectionID string
	// SessionID identifies a session. It appears in lists, in the audit log and in the sid claim that applications
	// receive. It is not the session token.
	SessionID string
	// ConnectionRequestID identifies an owner's request to connect an identity provider.
	ConnectionRequestID string
	// ApplicationID identifies one of the SaaS company's applications. It is the OAuth 2.0 client_id, and is unique in
	// its region.
	ApplicationID string
	// APIID identifies one of the SaaS company's APIs. It is the client_id with which the API introspects tokens.
	APIID string
	// MachineClientID identifies a machine client. It is the OAuth 2.0 client_id, and is unique in its region.
	MachineClientID string
	// KeyID identifies an API key, a setup link or a console link. It is not the secret itself.
	KeyID string
)

// Time is a timestamp in microseconds since the Unix epoch. The leader assigns it when it proposes an entry, because
// replicated code never reads a clock.
type Time int64

// UTC converts t to a time.Time in UTC.
func (t Time) UTC() time.Time { return time.UnixMicro(int64(t)).UTC() }

// lastEncodableTime is the end of the year 9999. JSON cannot encode a later expiry, which releases up to v0.19 accepted.
const lastEncodableTime Time = 253_402_300_799_000_000

// UTCOrNil is like UTC, but returns nil if t is zero, and never a time that a response cannot hold.
func (t Time) UTCOrNil() *time.Time {
	if t == 0 {
		return nil
	}
	at := min(t, lastEncodableTime).UTC()
	return &at
}

// Hash is the SHA-256 hash of a secret issued by Domicile, such as a token, a session cookie or a sign-in transaction
// ID.
type Hash [32]byte

// Number is the ledger's compact identifier for a user or group within its organization. Users and groups share one
// sequence. Numbers are assigned in creation order and never reused. Memberships are stored as pairs of numbers.
type Number uint32
