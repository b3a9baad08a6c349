package match

import (
	"fmt"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func newJustInTimeLedger(t *testing.T) *ledger {
	l := newCurrentLedger(t)
	l.mustApply(&command.PutConnection{
		ID: connection, Issuer: testIssuer, ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true},
	})
	return l
}

func (l *ledger) wantRefusal(want Refusal, subject, address string) {
	l.tb.Helper()
	conn, _ := l.FSM.View().Connection(connection)
	id := Identity{IDs: sub(subject), Emails: []string{address}, EmailVerified: true}
	if got := Decide(l.FSM.View(), conn, &id).Refusal; got != want {
		l.tb.Errorf("%s: refusal %d, want %d", address, got, want)
	}
}

func TestLeaver_keepsTheirAddressWhenManyAliasesAreRemovedWithIt(t *testing.T) {
	l, addresses := newJustInTimeLedger(t), []string{"ann@acme.example"}
	for i := range directory.MaxFormerNames {
		addresses = append(addresses, fmt.Sprintf("team-%d@acme.example", i))
	}
	l.addUser(directory.SourceSCIM, "ann", "", true, addresses...)
	l.mustApply(&command.ReplaceUser{ID: "ann", UserFields: command.UserFields{UserName: "gone", UserNameKey: "gone", Attributes: "{}"}})
	l.wantRefusal(Inactive, "sub-ann", "ann@acme.example")
}
