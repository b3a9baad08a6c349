package fsm

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestRaiseLevel_outdatesAnEarlierRequestWhoseAuditRowsWereEvicted(t *testing.T) {
	l := newLedgerAt(t, levels.V0_19)
	l.mustApply("acme", newPutConnectionRequestCommand("evicted", "first"))
	var version uint64
	for i := range directory.MaxAuditRows {
		version = l.mustApply("acme", &command.PutBrand{ExpectVersion: version, BrandFields: directory.BrandFields{Name: fmt.Sprint(i)}}).Version
	}
	l.mustApply("acme", newPutConnectionRequestCommand("logged", "second"))
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	for id, want := range map[directory.ConnectionRequestID]bool{"evicted": true, "logged": false} {
		if request, _ := l.organization("acme").ConnectionRequest(id); request.Outdated != want {
			t.Errorf("request %s: outdated is %t", id, request.Outdated)
		}
	}
}
