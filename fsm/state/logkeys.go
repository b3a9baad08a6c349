package state

import (
	"strings"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
)

// Segments store filters of their rows' keys, so neither these keys nor the choice of a row's keys may change.
var (
	// AnyNameKey finds the rows that have a name, an email address or an ID other than that of a signed-in user.
	AnyNameKey = packed.TextKey("\x00name")
	// The ledger cannot fold case beyond ASCII, so every search for a name must examine the names that it cannot compare.
	unusualNameKey = packed.TextKey("\x00unusual name")
)

// nameKey returns the key of a name or an ID.
func nameKey(name string) LogKey { return packed.TextKey(directory.SearchKey(name)) }

// actorKey returns the key of a change's actor. It differs from nameKey, so that a search can tell the two apart.
func actorKey(name string) LogKey { return nameKey(name) + 1 }

// appendNameKeys appends the keys that let NameKeys find a row by a name in it.
func appendNameKeys(keys []LogKey, name string) []LogKey { return appendKeys(keys, name, nameKey) }

func appendKeys(keys []LogKey, name string, keyOf func(string) LogKey) []LogKey {
	if name == "" {
		return keys
	}
	if !directory.IsASCII(name) || strings.Contains(name, `\`) {
		keys = append(keys, unusualNameKey)
	}
	return append(keys, keyOf(name), AnyNameKey)
}

// NameKeys returns the keys of the rows with a name or an ID that has the given case-folded form.
func NameKeys(folded string) []LogKey {
	return []LogKey{nameKey(folded), actorKey(folded), unusualNameKey}
}

// UserKeys returns the keys of the rows that refer to a user by ID.
func UserKeys(user *directory.User) []LogKey {
	return []LogKey{packed.NumberKey(uint64(user.Number)), nameKey(string(user.ID)), actorKey(string(user.ID))}
}

// TextKeys returns the keys of the rows with exactly this name, ID, connection, reference code or audit event. A group of events, such as
// "connection", has a key too.
func TextKeys(text string) []LogKey { return []LogKey{nameKey(text)} }
