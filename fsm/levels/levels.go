package levels

import (
	"fmt"
	"slices"
)

// The command kinds, fields and rules of a released level never change. All unreleased work shares one level after them.
const (
	First = 1 // a new ledger, and the data from before v0.2
	V0_2  = 2
	V0_5  = 5
	V0_11 = 8
	V0_19 = 14
	V0_41 = 24
	V0_42 = 25
	V0_43 = 26
	V0_44 = 27
)

const (
	// Previous is the level of the previous release. A node serves no requests below it, and refuses peers that do not support it.
	Previous = V0_43
	// Max is the highest level that this binary can apply. A node halts on an entry or snapshot with a higher level.
	Max = V0_44
)

var beforeV0_42 = []uint64{First, V0_2, V0_5, V0_11, V0_19, V0_41}

// CheckReleased returns an error for a level that lies between those of two releases. This binary lacks its rules.
func CheckReleased(level uint64) error {
	if level >= V0_42 || slices.Contains(beforeV0_42, level) {
		return nil
	}
	return fmt.Errorf("the data has level %d, from a build between two releases; run v0.42 first, "+
		"and then follow docs/upgrading-older.md#from-a-build-between-two-releases", level)
}
