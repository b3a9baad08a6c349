package directory

import "strings"

// ReferenceKind is the type of resource that a reference ID belongs to. The values are stored and must not be
// renumbered.
type ReferenceKind uint8

// Kinds of references. Organizations need no kind, because each organization record stores its own reference ID.
const (
	ReferenceUser ReferenceKind = 1
	ReferenceTeam ReferenceKind = 2
)

// String returns the kind's name for use in messages.
func (k ReferenceKind) String() string {
	if k == ReferenceTeam {
		return "team"
	}
	return "user"
}

// Reference holds the ID that a user or team has in the SaaS product's own database. The value is unique among the
// organization's resources of that kind.
type Reference struct {
	Kind  ReferenceKind
	ID    string // ID of the user or team in the ledger
	Value string // ID in the SaaS product's database; a command removes the reference by leaving this empty
}

const (
	// MaxReferenceID is the maximum length of a reference ID, in bytes.
	MaxReferenceID = 128
	// MaxReferencesBatch is the maximum number of references that one command can set.
	MaxReferencesBatch = 1000
)

// ValidateReferenceID checks that a reference ID is well formed. An empty ID is valid and means that none is set.
func ValidateReferenceID(id string) error {
	if len(id) > MaxReferenceID || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return Errorf(KindInvalid, "reference_id",
			"a reference ID must be at most %d characters and must not contain spaces", MaxReferenceID)
	}
	return nil
}
