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

// encodeForRetry encodes a result so that it can be returned if the request is retried. From level 10 on, quoted values
// are removed from the error. They might identify a person who is erased before the stored result expires.
func (tx *txn) encodeForRetry(result command.Result) string {
	if result.Error != nil && tx.state.Level() >= command.TenthLevel {
		result.Error = result.Error.WithoutValues()
	}
	return encodeResult(&result)
}
