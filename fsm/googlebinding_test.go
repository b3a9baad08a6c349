package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// newLedgerWithBinding binds the account 1001 to the first of two users.
func newLedgerWithBinding(t *testing.T) *ledger {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "1001", true)
	l.provision(1, "1001", true)
	l.mustApply("acme", &command.ConnectGoogle{GoogleConsent: directory.GoogleConsent{Customer: "C01", Administrator: "user.0@acme.example"}})
	l.mustApply("acme", bindCommand("1001", userID(0)))
	return l
}

func bindCommand(account string, user directory.ResourceID) *command.BeginGoogleRun {
	return &command.BeginGoogleRun{
		Run: "run", Bindings: []directory.GoogleBinding{{Account: account, User: user}},
		Marks: []command.GoogleMark{{Key: directory.GoogleKey("acme", account)}},
	}
}

func TestGoogleBinding_isNotReplacedByARun(t *testing.T) {
	l := newLedgerWithBinding(t)
	l.mustReject("acme", bindCommand("1001", userID(1)), directory.KindStale)
	l.mustReject("acme", bindCommand("1002", userID(0)), directory.KindStale)
	l.mustReject("acme", bindCommand("1002", "missing"), directory.KindStale)
	l.mustApply("acme", bindCommand("1001", userID(0)))
	l.fsm = cloneViaSnapshot(l, l.fsm)
	if user := l.organization("acme").GoogleUserOf("1001"); user == nil || user.ID != userID(0) {
		t.Errorf("the account is bound to %+v", user)
	}
}

func TestGoogleBinding_keepsItsAccountWhenADuplicateIsDeleted(t *testing.T) {
	l := newLedgerWithBinding(t)
	l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
	if l.organization("acme").GoogleAccount("1001").Excluded {
		t.Error("the deletion of a duplicate has blocked the account")
	}
}

func TestGoogleBinding_leavesOnlyABlockAfterAnErasure(t *testing.T) {
	l := newLedgerWithBinding(t)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	o := l.organization("acme")
	sync, _ := o.GoogleSync()
	if _, isBound := o.GoogleBinding("1001"); isBound || sync.Administrator != "" || !o.GoogleAccount("1001").Excluded {
		t.Errorf("bound: %t, administrator: %q, record: %+v", isBound, sync.Administrator, o.GoogleAccount("1001"))
	}
}

func TestGoogleBinding_endsWithADisconnection(t *testing.T) {
	l := newLedgerWithBinding(t)
	before := l.organization("acme")
	l.mustApply("acme", &command.DisconnectGoogle{})
	if _, isBound := l.organization("acme").GoogleBinding("1001"); isBound {
		t.Error("the binding has outlasted the sync")
	}
	if _, isBound := before.GoogleBinding("1001"); !isBound {
		t.Error("an earlier view has lost the binding")
	}
}
