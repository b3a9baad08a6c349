package fsm

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// referring gives users 0, 1, … these reference ids; "-" leaves one out.
func referring(values ...string) *command.PutReferences {
	p := new(command.PutReferences)
	for i, value := range values {
		if value != "-" {
			p.References = append(p.References, directory.Reference{Kind: directory.OfUser, ID: string(userID(i)), Value: value})
		}
	}
	return p
}

func newReferringLedger(t *testing.T) *ledger {
	l := newLedger(t)
	l.do("", &command.RaiseLevel{Level: command.EighthLevel})
	l.acme(3)
	l.do("acme", referring("a", "b"))
	return l
}

// userEvents returns the events about users that a command causes, each with its reference id.
func (l *ledger) userEvents(p command.Payload) (events []string) {
	l.now++
	before := l.fsm.View().EventsBefore(0)
	l.do("acme", p)
	for row := range l.fsm.View().Events(before) {
		if strings.HasPrefix(row.Kind.String(), "user.") {
			events = append(events, fmt.Sprint(row.Kind, " ", row.ID, " ", row.Reference))
		}
	}
	return events
}

func TestPutReferences_refused(t *testing.T) {
	l := newReferringLedger(t)
	twice, first, many := referring("x"), referring("x"), new(command.PutReferences)
	twice.References, first.OnlyFirst = append(twice.References, referring("y").References...), true
	many.References = make([]directory.Reference, directory.MaxReferencesBatch+1)
	for p, kind := range map[*command.PutReferences]directory.Kind{
		referring("x", "-", "b"): directory.KindConflict, first: directory.KindConflict,
		referring("x", "x"): directory.KindInvalid, twice: directory.KindInvalid,
		referring("x", "a b"): directory.KindInvalid, referring(strings.Repeat("x", 129)): directory.KindInvalid,
		referring("x", "-", "-", "d"): directory.KindNotFound, many: directory.KindTooLarge,
	} {
		l.refuse("acme", p, kind)
	}
	if got := l.organization("acme").ReferenceID(directory.OfUser, "user-0"); got != "a" {
		t.Errorf("a refused command left %q", got)
	}
}

// No event ends anything by a reference id that has passed to somebody else.
func TestPutReferences_events(t *testing.T) {
	l := newReferringLedger(t)
	invited, provisioned := createUserCommand(3), createUserCommand(3)
	invited.Source, provisioned.ID = directory.SourceInvited, "successor"
	for _, step := range []struct {
		payload command.Payload
		want    []string
	}{
		{referring("a", "b"), nil},
		{referring("b", "a"), []string{"user.updated user-0 b", "user.updated user-1 a"}},
		{&command.DeleteUser{ID: "user-0"}, []string{"user.deleted user-0 b"}},
		{&command.RestoreUser{ID: "user-0"}, []string{"user.restored user-0 b"}},
		{&command.DeleteUser{ID: "user-0"}, []string{"user.deleted user-0 b"}},
		{referring("-", "-", "b"), []string{"user.updated user-2 b"}},
		{&command.EraseUser{ID: "user-0"}, []string{"user.erased user-0 "}},
		{&command.DeleteUser{ID: "user-1", Erase: true}, []string{"user.deleted user-1 a", "user.erased user-1 a"}},
		{invited, []string{"user.created user-3 "}},
		{referring("-", "-", "-", "a"), []string{"user.updated user-3 a"}},
		{provisioned, []string{"user.created successor a", "user.deleted user-3 ", "user.erased user-3 "}},
	} {
		if got := l.userEvents(step.payload); !slices.Equal(got, step.want) {
			t.Errorf("%s %+v: %q, want %q", step.payload.Kind(), step.payload, got, step.want)
		}
	}
	if err := reborn(t, l.fsm).View().Check(); err != nil {
		t.Error(err)
	}
}
