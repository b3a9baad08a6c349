package directory

import "strings"

// Actor is whoever sent a command. The ledger and the API have it as text: the kind, and for most kinds a colon and an ID.
type Actor struct{ Kind, ID string }

// Kinds of actors that have an ID. Others, such as ActorOperator and the region's own jobs, are only a kind.
const (
	ActorUser        = "user"
	ActorKey         = "key"    // an API key or a setup link
	ActorToken       = "token"  // a SCIM bearer token, or the Google sync
	ActorClient      = "client" // a SCIM OAuth client
	ActorConnection  = "connection"
	ActorApplication = "application"
	ActorBreakGlass  = "break-glass" // its ID is the session's
)

// ActorOperator is the holder of the operator's token.
const ActorOperator = "operator"

// ActorFormerRoot holds what the root user held until the account passed to another address. It never has access.
const ActorFormerRoot = "former-root"

// The text of an actor is one of these prefixes, followed by the ID of a key or a user.
const (
	ActorKeyPrefix  = ActorKey + ":"
	ActorUserPrefix = ActorUser + ":"
)

// GoogleActorName is the name of GoogleActor.
const GoogleActorName = "Google Workspace"

// ParseActor splits the text of an actor.
func ParseActor(text string) Actor {
	kind, id, _ := strings.Cut(text, ":")
	return Actor{kind, id}
}

// IsProviderActor reports whether actor is one of the SCIM tokens or OAuth clients of the organization's identity
// provider.
func IsProviderActor(actor string) bool {
	return strings.HasPrefix(actor, ActorToken+":") || strings.HasPrefix(actor, ActorClient+":")
}
