package directory

import (
	"slices"
	"strings"
)

// Author says who has created an invitation, was shown a secret, or has named a receiver of data. It outlives the keys that it names.
type Author struct {
	// Creator is the user or the operator behind the caller at that time, so nothing passes to the adopter of a key. A revocation replaces
	// it with the revoked key, and a new root user with ActorFormerRoot. It is empty if an older release has not stored it.
	Creator string
	// Keys has the actors of the keys and links between that person and the caller, in order and separated by spaces. A string keeps
	// the records comparable.
	Keys string
}

// NewAuthor returns the author for a chain of actors in the format of KeyFields.Creators.
func NewAuthor(chain []string) Author {
	keys := slices.DeleteFunc(slices.Clone(chain), func(actor string) bool { return ParseActor(actor).Kind != ActorKey })
	return Author{Creator: strings.Clone(chain[0]), Keys: strings.Clone(strings.Join(keys, " "))}
}

// IsRevoked reports whether one of the keys or links was revoked together with what it had created.
func (a Author) IsRevoked() bool { return strings.HasPrefix(a.Creator, ActorKeyPrefix) }

// maxJoinedKeys limits the keys that Join remembers.
const maxJoinedKeys = 100

// Join returns the author of something that another caller has added to.
func (a Author) Join(other Author) Author {
	if a.IsRevoked() {
		return a
	}
	added := strings.Fields(other.Keys)
	keys := append(slices.DeleteFunc(strings.Fields(a.Keys), func(key string) bool { return slices.Contains(added, key) }), added...)
	return Author{other.Creator, strings.Clone(strings.Join(keys[max(0, len(keys)-maxJoinedKeys):], " "))}
}

// Authors belongs to a record that sends data somewhere and also has a secret. Different callers may have set the two.
type Authors struct {
	Receiver, Secret Author
	Previous         Author // of the secret that a rotation in progress replaces
}

// IsRevoked reports whether any of the authors is revoked.
func (a Authors) IsRevoked() bool {
	return a.Receiver.IsRevoked() || a.Secret.IsRevoked() || a.Previous.IsRevoked()
}
