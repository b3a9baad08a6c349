package directory

// MessageKind says what has to be delivered. Numbers are append-only.
type MessageKind uint8

// The kinds.
const (
	// MessageConnectionRequest tells that a connection request took a step; Subject is its id, Detail the state.
	MessageConnectionRequest MessageKind = 1
	// MessageSecret reminds of a client secret that expires; Subject is the connection, Detail the date (RFC 3339).
	MessageSecret MessageKind = 2
	// MessageBreakGlass tells that a break-glass session was opened; Subject is the address.
	MessageBreakGlass MessageKind = 3
	// MessageBreakGlassList tells that the break-glass addresses changed; Detail has the addresses before.
	MessageBreakGlassList MessageKind = 4
	// MessageDomain tells that a domain was verified, was missed or is lost; Subject is its name, Detail what.
	MessageDomain MessageKind = 5
	// MessageLogout tells an application that a session ended: Subject is the user's id, Detail the sid, Application whom.
	MessageLogout MessageKind = 6
	// MessageCredentials tells that passkeys or recovery codes of an address changed; Subject is the address, Detail what
	// happened.
	MessageCredentials MessageKind = 7
	// MessageSetup is the first mail to somebody who signs in here without an identity provider: the link to set that up;
	// Subject is the address.
	MessageSetup MessageKind = 8
	// MessageConnection tells that the operator put or deleted a connection without a request, or that its provider signs otherwise
	// than before; Subject is its id, Detail what changed, "deleted", or one of the two below.
	MessageConnection MessageKind = 9
	// MessageRootEmailChanged tells the root user's address before that there is another one, and how to take that back; Subject is the
	// address before, Detail the new one. The message's Seq names the change, see RootEmailChange.
	MessageRootEmailChanged MessageKind = 10
	// MessageRootEmailReverted tells that this was done; Subject is the address that counts again, Detail the one that does not.
	MessageRootEmailReverted MessageKind = 11
	// MessageDirectorySync tells how far a request for SCIM is; Detail is the state, or DetailReturned.
	MessageDirectorySync MessageKind = 12
	// MessageLoss tells that the identity provider took away much at once; Subject is the seq of the loss, Detail from how many people of how
	// many by then.
	MessageLoss MessageKind = 13
	// MessageUserEmailChanged tells the address that somebody had before that there is another one; Subject is the address before.
	MessageUserEmailChanged MessageKind = 14
	// MessageWebhook tells that a webhook refuses the same event for long, or with DetailGone that it wants no more; Subject is its id.
	MessageWebhook MessageKind = 15
	// MessageSuspended tells that the operator has suspended an organization, or with DetailResumed that this is over.
	MessageSuspended MessageKind = 16
	// MessageMove asks for consent to a move, or with DetailArrived tells that it is done; Subject is the name of the other region.
	MessageMove MessageKind = 17
)

// Details of a MessageConnection about the provider's signing algorithm.
const (
	DetailAlgorithmMoved   = "algorithm_moved"   // the provider announces the one before no longer; sign-ins go on
	DetailAlgorithmOffered = "algorithm_offered" // it announces both, and tokens of the other one are refused
)

// DetailReturned is the Detail of a MessageDirectorySync about a request that the operator did not approve.
const DetailReturned = "returned"

// DetailArrived is the Detail of a MessageMove from the new cluster.
const DetailArrived = "arrived"

// DetailGone is the Detail of a MessageWebhook about a receiver that said that it is gone.
const DetailGone = "gone"

// DetailResumed is the Detail of a MessageSuspended about an organization that is suspended no longer.
const DetailResumed = "resumed"

// Message is an outbox message: a mail, or a call to an application, that the ledger wants delivered. The leader delivers
// it, at least once, and acknowledges it; after MessageTTL it is dropped.
type Message struct {
	Seq          uint64 // of the command that caused it
	Ordinal      uint32
	At           Time
	Kind         MessageKind
	Organization OrganizationID
	Application  ApplicationID
	Subject      string
	Detail       string
}

// Bounds of what waits for delivery.
const (
	MaxMessages = 100_000 // of a region; over it the oldest are dropped
	MessageTTL  = 2 * day
)

// MessageID is the position of a message in the outbox.
type MessageID struct {
	Seq     uint64
	Ordinal uint32
}
