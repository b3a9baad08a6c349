package match

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func TestDecide_findsAnImportedLinkByTheSecondID(t *testing.T) {
	l := newLedger(t)
	l.addUser(directory.SourceJIT, "ann", "", true, "ann@acme.example")
	l.mustApply(&command.PutLink{Connection: connection, Subject: "object", User: "ann"})
	decide := func(oid, address string) Result {
		c, _ := l.FSM.View().Connection(connection)
		return Decide(l.FSM.View(), c, &Identity{
			IDs: append(sub("pairwise"), directory.AccountID{Source: "oid", Subject: oid}), Emails: []string{address}, EmailVerified: true,
		})
	}
	if got := decide("object", "renamed@acme.example"); got.Refusal != 0 || got.Subject != "pairwise" || got.Update.Continues != "object" {
		t.Errorf("Ann gets %+v", got)
	}
	if got := decide("other", "ann@acme.example"); got.Refusal == 0 {
		t.Errorf("another account gets %+v", got)
	}
	l.mustApply(&command.DeleteUser{ID: "ann"})
	if got := decide("object", "renamed@acme.example"); got.Rule != directory.RuleLeaver {
		t.Errorf("after her deletion, Ann gets %+v", got)
	}
}
