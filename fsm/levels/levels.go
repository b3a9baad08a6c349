package levels

// The command kinds, fields and rules of a released level never change. All unreleased work shares the last level.
const (
	First = 1 // a new ledger, and the data from before v0.2
	V0_2  = 2
	V0_5  = 5
	V0_11 = 8
	V0_19 = 14
	V0_41 = 24
	V0_42 = 25
)

// Max is the highest level that this binary can apply. A node halts on an entry or snapshot with a higher level.
const Max = V0_42
