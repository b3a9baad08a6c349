package fsm

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func inviteWithOptions(i int, options command.Invitation) *command.CreateUser {
	return &command.CreateUser{
		ID: userID(i), Source: directory.SourceInvited, UserFields: testUserFields(i, true), Invitation: options,
	}
}

func TestInvitation_setsReferenceIDOrCreatesNoUser(t *testing.T) {
	l := newOnboarding(t)
	l.mustApply("acme", inviteWithOptions(1, command.Invitation{ReferenceID: "4711"}))
	l.mustReject("acme", inviteWithOptions(2, command.Invitation{ReferenceID: "4711"}), directory.KindConflict)
	l.mustReject("acme", inviteWithOptions(2, command.Invitation{ReferenceID: "47 11"}), directory.KindInvalid)
	l.mustReject("acme", inviteWithOptions(2, command.Invitation{ReturnURL: strings.Repeat("x", 701)}), directory.KindInvalid)
	var references []string
	for row := range l.organization("acme").Feed().After(directory.EventPosition{}) {
		if row.User != nil {
			references = append(references, row.Kind.String()+" "+row.Reference)
		}
	}
	assertList(t, "user events", references, "user.created 4711")
}

func TestInvitation_withoutEmailSendsNoneUntilItIsResent(t *testing.T) {
	l := newOnboarding(t)
	before := l.fsm.View().MessageCount()
	l.mustApply("acme", inviteWithOptions(1, command.Invitation{NoEmail: true, ReturnURL: "https://app.example/"}))
	l.restoreFrom(l.fsm.View())
	l.mustApply("acme", &command.MoveUser{ID: userID(1), UserFields: testUserFields(2, true)})
	assertList(t, "outbox", l.outboxLines()[before:])
	l.mustApply("acme", &command.SendInvitation{ID: userID(1)})
	assertList(t, "outbox", l.outboxLines()[before:], "8 user.2@acme.example ")
	if got, _ := l.organization("acme").Invitation(userID(1)); got.NoEmail || got.ReturnURL != "https://app.example/" {
		t.Errorf("the invitation is %+v", got)
	}
}
