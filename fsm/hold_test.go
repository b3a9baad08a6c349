package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// holdCommand holds an account for the first user.
func (l *ledger) holdCommand(subject string) *command.HoldSignIn {
	connection, _ := l.organization("acme").Connection("connection")
	return &command.HoldSignIn{
		ConnectionVersion: connection.Version, Cause: directory.HoldNewAccount, Candidates: []directory.ResourceID{userID(0)},
		HeldAccount: directory.HeldAccount{
			Connection: connection.ID, Issuer: connection.Issuer, Subject: subject,
			Account: directory.Account{Recorded: true, Source: directory.SourceSub, Email: "user.0@acme.example"},
		},
	}
}

func newLedgerWithHold(t *testing.T) (l *ledger, version uint64) {
	l = newLedgerAtMaxLevel(t)
	l.provision(0, "", true)
	return l, l.mustApply("acme", l.holdCommand("new")).Version
}

func (l *ledger) assertOutcomes(want ...string) {
	l.Helper()
	l.fsm = cloneViaSnapshot(l, l.fsm)
	if got := l.eventsOfKind(directory.HoldResolved); !slices.Equal(got, want) {
		l.Errorf("the holds ended as %v, want %v", got, want)
	}
}

func TestHold_keepsItsVersionUntilTheQuestionChanges(t *testing.T) {
	l, version := newLedgerWithHold(t)
	if again := l.mustApply("acme", l.holdCommand("new")).Version; again != version {
		t.Errorf("a repeated attempt changed the version from %d to %d", version, again)
	}
	renamed := l.holdCommand("new")
	renamed.Account.Name = "Andre"
	l.mustApply("acme", renamed)
	l.mustReject("acme", &command.LinkAccount{Connection: "connection", Subject: "new", User: userID(0), HoldVersion: version},
		directory.KindStale)
	if created := l.eventsOfKind(directory.HoldCreated); !slices.Equal(created, []string{"new_account"}) {
		t.Errorf("the feed has the questions %v", created)
	}
}

func TestHold_expiresAfterItsLastAttempt(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.now += directory.HoldRetention - 1
	l.mustApply("acme", l.holdCommand("new"))
	l.now += directory.HoldRetention - 1
	l.provision(1, "", true)
	l.assertOutcomes()
	l.now++
	l.provision(2, "", true)
	l.assertOutcomes("expired")
}

func TestHold_hasALimit(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	for i := 1; i < directory.MaxHolds; i++ {
		l.mustApply("acme", l.holdCommand(fmt.Sprint(i)))
	}
	l.mustReject("acme", l.holdCommand("one more"), directory.KindTooLarge)
	l.mustApply("acme", l.holdCommand("new"))
}

func TestHold_endsWithItsCandidatesErasure(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	refused := l.holdCommand("refused")
	l.mustApply("acme", refused)
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "refused"), Refuse: true})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	l.assertOutcomes("refuse", "settled")
	accounts := slices.Collect(l.organization("acme").RefusedAccounts())
	if len(accounts) != 1 || accounts[0].Email != "" {
		t.Errorf("the refused accounts are %+v, want one without an address", accounts)
	}
	l.mustReject("acme", refused, directory.KindStale)
}

func TestHold_endsWhenTheAccountSignsInOrItsConnectionIsDeleted(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", l.holdCommand("other"))
	signIn := l.signInCommand(0, 0)
	signIn.Subject = "new"
	l.mustApply("acme", signIn)
	l.assertOutcomes("settled")
	l.mustApply("acme", &command.DeleteConnection{ID: "connection"})
	l.assertOutcomes("settled", "settled")
}

func TestRefusedAccount_opensNoSessionUntilItIsAllowed(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new"), Refuse: true})
	signIn := l.signInCommand(0, 0)
	signIn.Subject, signIn.Link.Account = "new", l.holdCommand("new").Account
	l.mustReject("acme", signIn, directory.KindForbidden)
	l.mustApply("acme", &command.AllowAccount{ID: directory.RefusedAccountID(signIn.Issuer, "new", &signIn.Link.Account)})
	l.mustApply("acme", signIn)
}

func TestLinkAccount_replacesTheUsersOtherAccountAndEndsItsSessions(t *testing.T) {
	l, version := newLedgerWithHold(t)
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", &command.LinkAccount{Connection: "connection", Subject: "new", User: userID(0), HoldVersion: version})
	l.assertOutcomes("same_person")
	link, _ := l.organization("acme").LinkOf(userID(0), "connection")
	if link.Subject != "new" || link.Evidence != directory.EvidenceOwner || link.Confirmed == "" || l.fsm.View().SessionCount() != 0 {
		t.Errorf("the link is %+v, with %d sessions", link, l.fsm.View().SessionCount())
	}
}

func TestLinkAccount_needsPermissionToChangeOwners(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(0), Role: directory.RoleOwner}}})
	for _, payload := range []command.Payload{
		&command.LinkAccount{Connection: "connection", Subject: "new", User: userID(0)},
		&command.BlockUser{ID: userID(0), Blocked: true},
	} {
		l.provision(1, "", true)
		l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(1), Role: directory.RoleOwner}}})
		c := l.newCommand("acme", payload)
		c.ProtectOwners = true
		if result := l.send(c)[0]; result.Error == nil || result.Error.Kind != directory.KindForbidden {
			t.Errorf("%s: %+v", payload.Kind(), result)
		}
	}
	l.assertOutcomes()
}

func TestLinkAccount_changesNothingIfTheAddressStaysTaken(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.PutConnection{
		ID: "connection", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ExpectVersion:      l.holdCommand("").ConnectionVersion,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic, JustInTime: true},
	})
	link := &command.LinkAccount{Connection: "connection", Subject: "new", User: userID(1), Create: true, Profile: new(testUserFields(0, true))}
	l.mustReject("acme", link, directory.KindConflict)
	link.Release.User = userID(0)
	l.mustReject("acme", link, directory.KindConflict) // SCIM manages the active holder.
	l.provision(0, "", false)
	l.mustApply("acme", link)
	l.assertOutcomes("different_person")
	if l.storedUser(userID(0)) != nil || l.storedUser(userID(1)).Source != directory.SourceJIT {
		t.Error("the holder was not deleted, or the new user was not created")
	}
}

func TestRemindHolds_sendsAtMostOneEmailADay(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	var sent []bool
	for _, wait := range []directory.Time{0, directory.HoldReminderInterval - 1, 1} {
		l.now += wait
		sent = append(sent, l.mustApply("acme", new(command.RemindHolds)).Changed)
	}
	if !slices.Equal(sent, []bool{true, false, true}) {
		t.Errorf("emails were sent: %v", sent)
	}
}
