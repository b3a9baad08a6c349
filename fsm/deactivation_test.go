package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// Erasing a user must not hide another user's failed deactivation from the sync log, even if the failed request
// mentions the erased user, for example as the manager.
func TestErasure_keepsFailedDeactivationsOfOtherUsers(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.mustApply("acme", &command.CreateUser{
		ID: "manager", Source: directory.SourceSCIM, UserFields: personFields("marker@acme.example", "", "Marker"),
	})
	failure := directory.SyncRow{
		At: l.now, Resource: "User", ID: userID(0), Name: "user.0@acme.example",
		Detail:   directory.NotDeactivated + `"marker@acme.example" is not an id`,
		Document: `{"active":false,"manager":"manager"}`,
	}
	l.logFailures(failure)
	l.mustApply("acme", &command.DeleteUser{ID: "manager"})
	l.mustApply("acme", &command.EraseUser{ID: "manager"})
	l.logFailures(failure) // This row reaches the ledger after the erasure.

	marked := 0
	for row := range l.organization("acme").SyncLog() {
		if row.ID == userID(0) && row.IsFailedDeactivation() {
			marked++
		}
	}
	if left := l.findPersonalDataMarkers(); marked != 2 || len(left) > 0 {
		t.Errorf("%d of 2 entries are still marked as failed deactivations; remaining values of the erased user: %q",
			marked, left)
	}
}
