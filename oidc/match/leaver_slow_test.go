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

func TestLeaver_staysOutWhenTheLimitErasesThemEarly(t *testing.T) {
	t.Parallel()
	const annID, bobID = "0000000000000000-ann", "0000000000000000-bob"
	l := newJustInTimeLedger(t)
	l.addUser(directory.SourceJIT, "bob", bobID, true, "bob@acme.example")
	l.openSession("bob", "sub-bob")
	l.addUser(directory.SourceSCIM, "robert", bobID, true, "robert@acme.example")
	l.addUser(directory.SourceSCIM, "ann", annID, true, "ann@acme.example")
	l.addUser(directory.SourceSCIM, "cat", "", true, "cat@acme.example")
	for _, id := range []string{"robert", "ann", "cat"} {
		l.deprovision(id)
	}
	l.mustApply(&command.EraseUser{ID: "cat"})
	for i := range directory.MaxDeletedUsers {
		l.addUser(directory.SourceSCIM, fmt.Sprint("user-", i), "", true)
		l.deprovision(fmt.Sprint("user-", i))
	}
	l.wantRefusal(Inactive, "sub-ann", "", "ann@acme.example")
	l.wantRefusal(Inactive, "sub-ann", annID, "renamed@acme.example")
	l.wantRefusal(Inactive, "sub-bob", bobID, "bob@acme.example")
	l.wantRefusal(0, "sub-cat", "", "cat@acme.example")
	invitation := command.Command{Organization: acme, Actor: "operator", Payload: &command.CreateUser{
		ID: "invited", Source: directory.SourceInvited, Invitation: command.Invitation{Expires: l.FSM.View().Timestamp() + 1<<40},
		UserFields: command.UserFields{Active: true, UserName: "ann@acme.example", UserNameKey: "ann@acme.example", Attributes: "{}"},
	}}
	if result, _ := l.Propose(t.Context(), invitation); result.Error == nil || result.Error.Field != "confirm" {
		t.Errorf("an invitation without confirmation returned %v", result.Error)
	}

	l.addUser(directory.SourceSCIM, "rehired", annID, true, "ann@acme.example")
	l.wantRefusal(0, "sub-ann", annID, "ann@acme.example")
	l.Advance(31 * 24 * time.Hour)
	l.addUser(directory.SourceSCIM, "later", "", true)
	l.wantRefusal(0, "sub-robert", "", "robert@acme.example")
}
