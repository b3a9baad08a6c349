package fsm

import (
	"slices"

	"domicile/fsm/command"
)

// dropErasuresOfTestCopies removes the records that erasures in a test copy left before level 10, when they counted for every
// organization with the same ids.
func (tx *txn) dropErasuresOfTestCopies() {
	for _, o := range slices.Collect(tx.state.Organizations()) {
		if tx.state.Tombstone(o.Record().ID).Arrived != 0 { // A test copy may have been here before.
			tx.state.DropErasuresOfExistingUsers(o)
		}
	}
}

// encodeForRetry encodes a result for a retry of its request. From level 10 on, an error loses the values that it quotes: they may be those of
// somebody who is erased before the result expires.
func (tx *txn) encodeForRetry(result command.Result) string {
	if result.Error != nil && tx.state.Level() >= command.TenthLevel {
		result.Error = result.Error.WithoutValues()
	}
	return encodeResult(&result)
}
