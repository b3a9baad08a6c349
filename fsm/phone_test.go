package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

func (l *ledger) phone(i int) directory.PhoneNumber {
	l.Helper()
	o := l.organization("acme")
	user, ok := o.User(userID(i))
	if !ok {
		l.Fatalf("no user %d", i)
	}
	return o.PhoneNumber(user)
}

// setPhonePolicy sets the organization's phone policy, which applies to provisioned users.
func (l *ledger) setPhonePolicy(policy directory.PhonePolicy) {
	l.Helper()
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: "acme", Name: "Acme", Domains: []string{"acme.example"}, Profile: directory.ProfileInterop, Phone: policy,
	}})
}

const ownPhone = "+15550101"

// The ledger checks the command against the current phone policy, even if the service saw an older policy.
func TestPutPhone_enforcesCurrentPolicy(t *testing.T) {
	l := newLedger(t).withAcme(1)
	set, unset := &command.PutPhone{User: userID(0), Number: ownPhone}, &command.PutPhone{User: userID(0)}
	l.mustReject("acme", set, directory.KindForbidden)
	l.setPhonePolicy(directory.PhonePolicy{MayChange: true})
	if r := l.mustApply("acme", set); !r.Changed || l.phone(0).Number != ownPhone {
		t.Errorf("%+v, %+v", r, l.phone(0))
	}
	if r := l.mustApply("acme", set); r.Changed {
		t.Error("setting the same number again reported a change")
	}
	l.setPhonePolicy(directory.PhonePolicy{})
	if l.phone(0).Number != "" {
		t.Error("the user's own number still applies although the policy no longer allows it")
	}
	if r := l.mustApply("acme", unset); !r.Changed || l.phone(0).Own != "" {
		t.Error("the user's own number was not removed")
	}
	l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{userID(0)}, To: directory.SourceInvited})
	l.mustApply("acme", set)
	for name, p := range map[string]*command.PutPhone{
		"as it was typed": {User: userID(0), Number: "+1 555 0101"}, "no country code": {User: userID(0), Number: "5550101"},
	} {
		if r := l.send(l.newCommand("acme", p))[0]; r.Error == nil || r.Error.Kind != directory.KindInvalid {
			t.Errorf("%s: %+v", name, r)
		}
	}
	l.mustReject("acme", &command.PutPhone{User: userID(7), Number: ownPhone}, directory.KindNotFound)
}

func TestConfirmPhone_challengeIsSingleUse(t *testing.T) {
	l := newLedger(t).withAcme(2)
	confirm := func(user int, number string, challenge int, expires directory.Time) *command.ConfirmPhone {
		return &command.ConfirmPhone{
			User: userID(user), Number: number, Challenge: directory.Hash{byte(challenge)}, ChallengeExpiry: expires,
		}
	}
	l.mustReject("acme", confirm(0, "", 1, l.now+1), directory.KindInvalid)
	l.mustReject("acme", confirm(0, ownPhone, 1, l.now-1), directory.KindUnauthenticated)
	l.mustApply("acme", confirm(0, ownPhone, 1, l.now+1))
	l.mustReject("acme", confirm(0, ownPhone, 1, l.now+1), directory.KindReplayed)
	l.mustReject("acme", confirm(1, ownPhone, 1, l.now+1), directory.KindReplayed)
	if confirmed := l.organization("acme").Phone(1).Confirmed; !slices.Equal(confirmed, []string{ownPhone}) {
		t.Errorf("confirmed is %q", confirmed)
	}
}

// A user's phone number is restored along with the user, and is removed when the user is erased.
func TestPhone_isRestoredAndErasedWithUser(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.setPhonePolicy(directory.PhonePolicy{MayChange: true})
	for i := range 2 {
		l.mustApply("acme", &command.PutPhone{User: userID(i), Number: ownPhone})
	}
	number := func(i int) directory.Number {
		user, _ := l.organization("acme").User(userID(i))
		return user.Number
	}
	first, second := number(0), number(1)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
	l.mustApply("acme", &command.RestoreUser{ID: userID(0)})
	if l.phone(0).Number != ownPhone {
		t.Error("the restored user has a different phone number")
	}
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.mustApply("acme", &command.EraseUser{ID: userID(0)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	o := l.organization("acme")
	if o.Phone(first).Own != "" || o.Phone(second).Own != "" {
		t.Error("the phone number of an erased user is still stored")
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}
