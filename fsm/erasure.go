package fsm

import (
	"slices"

	"domicile/fsm/command"
)

// dropErasuresOfTestCopies removes the erasure records that test copies left behind before level 10. Below that level,
// an erasure applied to every organization with the same IDs.
func (tx *txn) dropErasuresOfTestCopies() {
	for _, o := range slices.Collect(tx.state.Organizations()) {
		if tx.state.Tombstone(o.Record().ID).Arrived != 0 {
			// The organization was imported from an archive, so the region may have held a test copy of it earlier.
			tx.state.DropErasuresOfExistingUsers(o)
		}
	}
}

// encodeForRetry encodes the result that is remembered for retries of the request. From level 10 on, quoted values are
// removed from the error, because they may identify a person who is erased before the result expires.
func (tx *txn) encodeForRetry(result command.Result) string {
	if result.Error != nil && tx.state.Level() >= command.TenthLevel {
		result.Error = result.Error.WithoutValues()
	}
	return encodeResult(&result)
}
