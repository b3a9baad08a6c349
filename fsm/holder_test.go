package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// addOwner adds an owner, and returns the user's actor.
func (l *ledger) addOwner() string {
	l.mustApply("acme", createUserCommand(90))
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(90), Role: directory.RoleOwner}}})
	return directory.ActorUserPrefix + string(userID(90))
}

func (l *ledger) mustApplyAs(actor string, p command.Payload) {
	l.Helper()
	c := l.newCommand("acme", p)
	c.Actor = actor
	if err := l.send(c)[0].Error; err != nil {
		l.Fatal(err)
	}
}

func TestAutoActivation_skipsARequestThatALeaverEdited(t *testing.T) {
	for _, hasLeft := range []bool{false, true} {
		l := newOnboarding(t)
		l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
		author := l.addOwner()
		l.mustApplyAs(author, l.draft())
		l.mustApply("acme", &command.BlockUser{ID: userID(90), Blocked: hasLeft})
		if reason := l.fsm.View().ReviewReason(l.organization("acme"), l.request()); (reason == directory.ReviewRevoked) != hasLeft {
			t.Errorf("the author has left: %t, and the reason for a review is %q", hasLeft, reason)
		}
	}
}

func TestMove_leavesNoStoppedKeyBehind(t *testing.T) {
	l := newLedgerAt(t, levels.V0_43)
	l.mustApplyAs(l.addOwner(), l.newKeyCommand("leaver", 1, directory.KeyAPI))
	l.mustApplyAs(directory.ActorOperator, l.newKeyCommand("operator", 2, directory.KeyAPI))
	l.mustApply("acme", &command.DeleteUser{ID: userID(90)})
	fork, o := l.fsm.View().ForkOrganization(l.organization("acme"))
	fork.RemoveMovedOrganization(o, &directory.Move{Organization: "acme", State: directory.MoveLeft})
	_, hasLeavers := fork.Key("acme", "leaver")
	if _, hasOperators := fork.Key("acme", "operator"); hasLeavers || !hasOperators {
		t.Errorf("the leaver's key is kept: %t; the operator's: %t", hasLeavers, hasOperators)
	}
}
