//go:build slow

package match

import (
	"fmt"
	"testing"
	"time"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func (l *ledger) deprovision(id string) {
	l.tb.Helper()
	c := command.Command{Organization: acme, Actor: "token:idp", Payload: &command.DeleteUser{ID: directory.ResourceID(id)}}
	if result, err := l.Propose(l.tb.Context(), c); err != nil || result.Err() != nil {
		l.tb.Fatal(err, result.Err())
	}
}

func TestLeaver_isNotEvictedByLaterDeletionsWithinThirtyDays(t *testing.T) {
	t.Parallel()
	l := newJustInTimeLedger(t)
	settings, _ := l.FSM.View().Organization(acme)
	keep := command.OrganizationFields(settings.Record().OrganizationFields)
	keep.DeletePolicy = directory.PolicyDeactivate
	l.mustApply(&command.UpdateOrganization{OrganizationFields: keep})
	leave := func(name string) {
		l.addUser(directory.SourceSCIM, name, "", true, name+"@acme.example")
		l.deprovision(name)
	}
	leave("ann")
	for i := range directory.MaxDeletedUsers {
		leave(fmt.Sprint("user-", i))
	}
	l.wantRefusal(Inactive, "sub-ann", "ann@acme.example")
	l.Advance(30 * 24 * time.Hour)
	leave("later")
	l.wantRefusal(0, "sub-ann", "ann@acme.example")
	l.wantRefusal(Inactive, "sub-0", "user-0@acme.example")
}
