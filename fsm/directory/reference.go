package directory

import "strings"

// ReferenceKind says what a reference id is of. Numbers are append-only.
type ReferenceKind uint8

// The kinds. An organization has its reference id in its own record.
const (
	ReferenceUser ReferenceKind = 1
	ReferenceTeam ReferenceKind = 2
)

// String names the kind in messages.
func (k ReferenceKind) String() string {
	if k == ReferenceTeam {
		return "team"
	}
	return "user"
}

// Reference is the id that a person or a team has in the SaaS's own database. No other one of its kind in the organization has the same.
type Reference struct {
	Kind  ReferenceKind
	ID    string // ours
	Value string // theirs; in a command, empty removes it
}

const (
	// MaxReferenceID is the length of a reference id, in bytes.
	MaxReferenceID = 128
	// MaxReferencesBatch bounds those that one command sets.
	MaxReferencesBatch = 1000
)

// ValidateReferenceID accepts an empty one: there is none then.
func ValidateReferenceID(id string) error {
	if len(id) > MaxReferenceID || strings.ContainsFunc(id, func(r rune) bool { return r <= ' ' || r == 0x7f }) {
		return Errorf(KindInvalid, "reference_id", "a reference id has at most %d characters, and no spaces", MaxReferenceID)
	}
	return nil
}
