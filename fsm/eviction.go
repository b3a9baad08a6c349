package fsm

import (
	"slices"

	"domicile/fsm/directory"
	"domicile/fsm/state"
)

// storeFactsFromAuditLog stores what earlier levels kept only in an organization's audit log, before the log evicts it. A waiting
// request whose rows are gone already becomes outdated, because its connection may have been replaced or disabled.
func (tx *txn) storeFactsFromAuditLog(o *state.Organization) {
	if o.IsTestCopy() {
		o.MarkTestCopy()
	}
	for _, request := range slices.Collect(o.ConnectionRequests()) {
		if isWaitingSinceEarlierLevel(request) && !isAuditCompleteSinceSaved(o, request) {
			noted := *request
			noted.MarkOutdated(nil)
			state.ConnectionRequests.Put(o, &noted)
		}
	}
}

// isAuditCompleteSinceSaved reports whether the audit log has every change of a connection since a request was last saved.
func isAuditCompleteSinceSaved(o *state.Organization, request *directory.ConnectionRequest) bool {
	later := 0
	for row := range o.AuditRows() {
		if row.Chain() != directory.ChainOther {
			continue
		}
		if precedesLastSave(row, request) {
			return true
		}
		later++
	}
	return later < directory.MaxAuditRows
}
