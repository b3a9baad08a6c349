package fsm

import (
	"slices"

	"domicile/fsm/command"
	"domicile/fsm/levels"
)

// dropErasuresFromTestCopies removes the erasure records that were left behind by test copies of organizations. Before
// v0.19, erasing a user in a test copy also marked the same user ID as erased in every other organization.
func (tx *txn) dropErasuresFromTestCopies() {
	for _, o := range slices.Collect(tx.state.Organizations()) {
		if tx.state.Tombstone(o.Record().ID).Arrived != 0 {
			// The organization was imported from an archive, so the region may have held a test copy of it earlier.
			tx.state.DropErasuresOfExistingUsers(o)
		}
	}
}

// encodeResultForRetry encodes a result so that it can be returned if the request is retried. From v0.19 on, quoted
// values are removed from the error message, because a stored result must not identify a person who is later erased.
func (tx *txn) encodeResultForRetry(result command.Result) string {
	if result.Error != nil && tx.state.Level() >= levels.V0_19 {
		result.Error = result.Error.WithoutValues()
	}
	return encodeResult(&result)
}
