package directory

// Replacement is an owner's task of replacing the identity provider of a connection. An organization has at most one.
type Replacement struct {
	Former   Client // the connection, with the client that it had when the task began
	Provider string // ID of the new identity provider's guide in internal/idp
	Started  Time

	// The handover is the part of the task in which the new identity provider takes over the directory. Until then, both are 0.
	HandoverStarted Time
	FirstNew        Number // users and groups from this number on were created during the handover
}

// IsSwitched reports whether the task's connection has another client than when the task began.
func (r *Replacement) IsSwitched(c *Connection) bool {
	return c.Issuer != r.Former.Issuer || c.ClientID != r.Former.ClientID
}

// ClaimBlock says which of 64 consecutive numbers an identity provider has claimed during a handover, by looking them up singly
// or by writing them.
type ClaimBlock struct {
	Group Number // the group whose memberships are meant; 0 for the users and groups themselves
	First Number // a multiple of ClaimBlockSize
	Bits  uint64
}

const (
	// ClaimBlockSize is the number of claims in a ClaimBlock.
	ClaimBlockSize = 64
	// MaxClaimBlocks limits an organization's claims of memberships. A membership whose claim does not fit stays a leftover.
	MaxClaimBlocks = 1_000_000
)

// NoReplacement returns the error for an operation that needs a Replacement.
func NoReplacement() *Error {
	return Errorf(KindNotFound, "", "no identity provider is being replaced")
}

// NoLeftover returns the error for an action on something that is not, or no longer, a leftover.
func NoLeftover() *Error {
	return Errorf(KindConflict, "", "this is not a leftover; the new identity provider may have claimed it in the meantime")
}
