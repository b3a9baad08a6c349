package fsm

import (
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// countSyncRow adds a row of the sync log to the daily counts. It skips requests that changed nothing, and the actions of
// administrators, which the sync log also records.
func (tx *txn) countSyncRow(o *state.Organization, row *directory.SyncRow) {
	kind := directory.ActivityUpdated
	switch {
	case !directory.IsProviderActor(row.Actor):
		return
	case row.Failed():
		kind = directory.ActivityFailed
	case !row.Changed:
		return
	case tx.deactivatedUser:
		kind = directory.ActivityDeactivated
	case row.Method == directory.SyncPost:
		kind = directory.ActivityCreated
	}
	tx.state.CountActivity(o, kind, row.At, 1)
}
