package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// newAssignReferencesCommand returns a command that assigns the reference IDs to users 0, 1, and so on. The value "-" skips a
// user.
func newAssignReferencesCommand(values ...string) *command.PutReferences {
	p := new(command.PutReferences)
	for i, value := range values {
		if value != "-" {
			p.References = append(p.References, directory.Reference{
				Kind: directory.ReferenceUser, ID: string(userID(i)), Value: value,
			})
		}
	}
	return p
}

func newReferenceLedger(t *testing.T) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.withAcme(3)
	l.mustApply("acme", newAssignReferencesCommand("a", "b"))
	return l
}

// collectUserEvents applies a command and returns the resulting user events, including their reference IDs.
func (l *ledger) collectUserEvents(p command.Payload) (events []string) {
	l.now++
	before := l.fsm.View().Feed().PositionBeforeLast(0)
	l.mustApply("acme", p)
	for row := range l.fsm.View().Feed().After(before) {
		if strings.HasPrefix(row.Kind.String(), "user.") {
			events = append(events, fmt.Sprint(row.Kind, " ", row.ID, " ", row.Reference))
		}
	}
	return events
}

func TestPutReferences_rejectsInvalidCommands(t *testing.T) {
	l := newReferenceLedger(t)
	twice := newAssignReferencesCommand("x")
	first := newAssignReferencesCommand("x")
	many := new(command.PutReferences)
	twice.References = append(twice.References, newAssignReferencesCommand("y").References...)
	first.OnlyFirst = true
	many.References = make([]directory.Reference, directory.MaxReferencesBatch+1)
	for p, kind := range map[*command.PutReferences]directory.Kind{
		newAssignReferencesCommand("x", "-", "b"): directory.KindConflict, first: directory.KindConflict,
		newAssignReferencesCommand("x", "x"): directory.KindInvalid, twice: directory.KindInvalid,
		newAssignReferencesCommand("x", "a b"):               directory.KindInvalid,
		newAssignReferencesCommand(strings.Repeat("x", 129)): directory.KindInvalid,
		newAssignReferencesCommand("x", "-", "-", "d"):       directory.KindNotFound, many: directory.KindTooLarge,
	} {
		l.mustReject("acme", p, kind)
	}
	if got := l.organization("acme").ReferenceID(directory.ReferenceUser, "user-0"); got != "a" {
		t.Errorf("reference ID is %q after the rejected commands", got)
	}
}

// A deletion or erasure event never carries a reference ID that now belongs to another user.
func TestPutReferences_eventsOmitReassignedIDs(t *testing.T) {
	l := newReferenceLedger(t)
	invited, provisioned := createUserCommand(3), createUserCommand(3)
	invited.Source, provisioned.ID = directory.SourceInvited, "successor"
	for _, step := range []struct {
		payload command.Payload
		want    []string
	}{
		{newAssignReferencesCommand("a", "b"), nil},
		{newAssignReferencesCommand("b", "a"), []string{"user.updated user-0 b", "user.updated user-1 a"}},
		{&command.DeleteUser{ID: "user-0"}, []string{"user.deleted user-0 b"}},
		{&command.RestoreUser{ID: "user-0"}, []string{"user.restored user-0 b"}},
		{&command.DeleteUser{ID: "user-0"}, []string{"user.deleted user-0 b"}},
		{newAssignReferencesCommand("-", "-", "b"), []string{"user.updated user-2 b"}},
		{&command.EraseUser{ID: "user-0"}, []string{"user.erased user-0 "}},
		{&command.DeleteUser{ID: "user-1", Erase: true}, []string{"user.deleted user-1 a", "user.erased user-1 a"}},
		{invited, []string{"user.created user-3 "}},
		{newAssignReferencesCommand("-", "-", "-", "a"), []string{"user.updated user-3 a"}},
		{provisioned, []string{"user.created successor a", "user.deleted user-3 ", "user.erased user-3 "}},
	} {
		if got := l.collectUserEvents(step.payload); !slices.Equal(got, step.want) {
			t.Errorf("%s %+v: %q, want %q", step.payload.Kind(), step.payload, got, step.want)
		}
	}
	if err := cloneViaSnapshot(t, l.fsm).View().Check(); err != nil {
		t.Error(err)
	}
}
