package directory

import (
	"regexp"
	"strings"
)

// MinUniqueID is the length from which an ID is taken to be unique among all identity providers. A shorter one, such as an
// employee number, could equal an unrelated ID by chance.
const MinUniqueID = 16

// IsUniqueID reports whether an ID looks generated. An address, or a user name without a digit, does not.
func IsUniqueID(id string) bool {
	return len(id) >= MinUniqueID && !strings.ContainsAny(id, "@.") && strings.ContainsAny(id, "0123456789")
}

// numberedNamePattern matches a user name such as "christopherlee01", which is long enough to pass for a generated ID.
var numberedNamePattern = regexp.MustCompile(`^\D+\d{1,4}\D*$`)

// IsLifelongID reports whether an ID looks like one that is never reassigned, so that two users who have it count as one person.
// The ledger's results depend on it, so changing it or IsUniqueID needs a level.
func IsLifelongID(id string) bool { return IsUniqueID(id) && !numberedNamePattern.MatchString(id) }
