package fsm

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// createNamesake creates the i-th user with the primary address of the first.
func (l *ledger) createNamesake(i int) {
	l.Helper()
	create := createUserCommand(i)
	create.Emails, create.ExternalID = testUserFields(0, true).Emails, ""
	l.mustApply("acme", create)
}

func newLedgerWithBlockedUser(t *testing.T) *ledger {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, "", true)
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	return l
}

func newLedgerBeforeV0_43(t *testing.T) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_42})
	return l.withAcme(0)
}

func TestBlockedPerson_isRecognizedUntil400DaysAfterTheErasure(t *testing.T) {
	l := newLedgerWithBlockedUser(t)
	l.now += 2 * directory.ErasedRetention
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	l.now += directory.ErasedRetention - 1e9
	l.createNamesake(1)
	l.assertStatus(1, false, true)
	l.now += 1e9
	l.createNamesake(2)
	l.assertStatus(2, true, true)
	l.assertStatus(1, false, true)
}

func TestBlockedPerson_isRecognizedByAnAddressThatSCIMTookAway(t *testing.T) {
	l := newLedgerWithBlockedUser(t)
	renamed := testUserFields(7, false)
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: renamed})
	l.createNamesake(1)
	l.assertStatus(1, false, true)
}

func TestBlockedPerson_isRecognizedByAnAccountThatWasLinkedAfterTheBlock(t *testing.T) {
	const account = "account-with-a-long-id"
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	l.mustApply("acme", &command.LinkAccount{Connection: "connection", Subject: account, User: userID(0)})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.provision(1, account, true)
	l.assertStatus(1, false, true)
}

func TestBlockedPerson_holdsNoRenamedReactivatedOrRestoredUser(t *testing.T) {
	l := newLedgerWithBlockedUser(t)
	l.provision(1, "", false)
	fields := testUserFields(1, true)
	fields.Emails, fields.ExternalID = testUserFields(0, true).Emails, ""
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: fields})
	l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
	l.mustApply("acme", &command.RestoreUser{ID: userID(1)})
	l.assertStatus(1, true, true)
}

func TestBlockedPerson_questionOutlastsTheProvidersRequests(t *testing.T) {
	l := newLedgerWithBlockedUser(t)
	l.createNamesake(1)
	l.provision(1, "", false)
	l.provision(1, "another", true)
	l.assertStatus(1, false, true)
	l.mustReject("acme", &command.ConfirmUser{ID: userID(1), NewID: userID(2)}, directory.KindConflict)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(1), NotBlocked: true})
	l.assertStatus(1, true, true)
	l.assertStatus(0, false, true)
}

func TestBlockedPerson_delaysTheInvitationEmailUntilTheUserIsActive(t *testing.T) {
	const invited = "invited"
	for name, steps := range map[string][]command.Payload{
		"different person": {&command.ConfirmUser{ID: invited, NotBlocked: true}},
		"same person":      {&command.ConfirmUser{ID: invited}, &command.BlockUser{ID: invited}},
	} {
		for _, noEmail := range []bool{false, true} {
			l := newLedgerWithBlockedUser(t)
			l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
			invite := createUserWithEmailCommand(invited, directory.SourceInvited, testUserFields(0, true).Emails[0])
			invite.NoEmail = noEmail
			l.mustApply("acme", invite)
			countEmails := func() int { return strings.Count(l.formatMessages(directory.MessageSetup), invite.UserNameKey) }
			for _, step := range steps {
				if countEmails() != 0 {
					t.Errorf("%s: an inactive user gets an email", name)
				}
				l.mustApply("acme", step)
			}
			if got := countEmails(); (got == 0) != noEmail || got > 1 {
				t.Errorf("%s: %d emails with NoEmail=%t", name, got, noEmail)
			}
		}
	}
}

func TestUnconfirmedInvitee_passesOnNoRoleFromASenderWhoHasLeft(t *testing.T) {
	for hasLeft, want := range map[bool]string{false: "administrator", true: "member"} {
		l := newLedgerWithBlockedUser(t)
		l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
		l.provision(1, "", true)
		l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: userID(1), Role: directory.RoleOwner}}})
		invite := createUserWithEmailCommand("invited", directory.SourceInvited, testUserFields(0, true).Emails[0])
		invite.Grants = []command.Grant{{Role: directory.RoleAdministrator}}
		l.mustApplyAs(directory.ActorUserPrefix+string(userID(1)), invite)
		l.provision(1, "", !hasLeft)
		l.createNamesake(2)
		l.mustApply("acme", &command.ConfirmUser{ID: userID(2), NotBlocked: true})
		l.assertAccess(userID(2), want)
	}
}

func TestUnblock_endsTheHashesAndTheQuestionsAboutThePerson(t *testing.T) {
	l := newLedgerWithBlockedUser(t)
	l.createNamesake(1)
	l.mustApply("acme", &command.BlockUser{ID: userID(0)})
	l.createNamesake(2)
	l.assertStatus(1, true, true)
	l.assertStatus(2, true, true)
	if asked := l.eventsOfKind(directory.HoldCreated); !slices.Equal(asked, []string{"blocked_person"}) {
		t.Errorf("the feed has the questions %v", asked)
	}
	l.assertOutcomes("settled")
}

func TestUnblock_endsAPredecessorsHashesOnlyForTheSamePerson(t *testing.T) {
	for _, isOther := range []bool{false, true} {
		l := newLedgerWithBlockedUser(t)
		l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
		l.createNamesake(1)
		l.mustApply("acme", &command.ConfirmUser{ID: userID(1), NotBlocked: isOther})
		l.assertStatus(1, isOther, true)
		l.mustApply("acme", &command.BlockUser{ID: userID(1), Blocked: true})
		l.mustApply("acme", &command.BlockUser{ID: userID(1)})
		l.assertStatus(1, true, true)
		l.createNamesake(2)
		l.assertStatus(2, !isOther, true)
	}
}

func TestUpgrade_storesEarlierBlocksAndAnswers(t *testing.T) {
	l := newLedgerBeforeV0_43(t)
	l.provision(0, "", true)
	hold := l.holdCommand("new")
	l.mustApply("acme", hold)
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new")})
	l.mustApply("acme", &command.BlockUser{ID: userID(0), Blocked: true})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.createNamesake(1)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
	l.createNamesake(2)
	l.assertStatus(1, true, true)
	l.assertStatus(2, false, true)
	if !l.organization("acme").IsDifferentPerson(hold.Issuer, "new", &hold.Account, userID(0)) {
		t.Error("the upgrade did not store the answer")
	}
	l.mustApply("acme", &command.AllowAccount{ID: directory.HoldID("connection", "new")})
	if o := l.organization("acme"); o.DeclinedAccountCount()+o.HoldCount() != 0 {
		t.Error("the answer outlasts a request with its earlier ID")
	}
}

func TestHold_needsCandidatesUntilTheUpgrade(t *testing.T) {
	l := newLedgerBeforeV0_43(t)
	hold := l.holdCommand("erased")
	hold.Cause, hold.Candidates = directory.HoldErasedAccount, nil
	l.mustReject("acme", hold, directory.KindInvalid)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
	l.mustApply("acme", hold)
}

func TestDifferentPerson_barsOneAccountFromOneUserUntilAnOwnerLinksThem(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.provision(1, "", true)
	account := l.holdCommand("new").Account
	signIn := func(user, n int, subject string) *command.OpenSession {
		c := l.signInCommand(user, n)
		c.Subject, c.Link.Account = subject, account
		return c
	}
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new")})
	l.assertOutcomes("different_person")
	l.mustReject("acme", signIn(0, 0, "new"), directory.KindForbidden)
	l.mustApply("acme", signIn(0, 1, "own"))
	l.mustApply("acme", signIn(1, 2, "new"))
	l.mustApply("acme", &command.LinkAccount{Connection: "connection", Subject: "new", User: userID(0)})
	l.mustApply("acme", signIn(0, 3, "new"))
}

func TestDifferentPerson_endsWithTheUsersErasure(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.provision(1, "", true)
	hold := l.holdCommand("new")
	hold.Candidates = []directory.ResourceID{userID(0), userID(1)}
	l.mustApply("acme", hold)
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new")})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	if a, _ := l.organization("acme").DeclinedAccount(hold.DeclinedID()); a.Email != "" || !slices.Equal(a.Users, hold.Candidates[1:]) {
		t.Errorf("the first erasure left %+v", a)
	}
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	if l.organization("acme").DeclinedAccountCount() != 0 {
		t.Error("the answer outlasts all of its users")
	}
}

func TestDecisions_applyToAnOlderCopyOfADeletedOrganization(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	hold, older := l.holdCommand("new"), l.fsm.View().Fork()
	l.mustApply("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new")})
	l.provision(1, "", true)
	l.mustApply("acme", &command.BlockUser{ID: userID(1), Blocked: true})
	blocked := l.storedUser(userID(1))
	l.mustApply("acme", &command.DeleteOrganization{})
	l.fsm = cloneViaSnapshot(l, l.fsm)
	o, _ := older.WritableOrganization("acme")
	older.LockEarlierCopy(o, l.fsm.View().Tombstone("acme"))
	if !o.IsDifferentPerson(hold.Issuer, "new", &hold.Account, userID(0)) || len(o.BlockedPersonsLike(blocked)) != 1 {
		t.Error("the copy lacks the answer or the blocked person")
	}
}

func TestDifferentPerson_isRejectedAboveTheLimit(t *testing.T) {
	l, version := newLedgerWithHold(t)
	for i := range directory.MaxRefusedAccounts {
		subject := strconv.Itoa(i)
		l.send(l.newCommand("acme", l.holdCommand(subject)), l.newCommand("acme", &command.DeclineHold{ID: directory.HoldID("connection", subject)}))
	}
	l.mustReject("acme", &command.DeclineHold{ID: directory.HoldID("connection", "new")}, directory.KindTooLarge)
	l.mustReject("acme", &command.LinkAccount{
		Connection: "connection", Subject: "new", HoldVersion: version, User: userID(1), Create: true, Profile: new(testUserFields(1, true)),
	}, directory.KindTooLarge)
}

func TestConfirmedLink_endsWhenItsUserGivesUpTheAccountsName(t *testing.T) {
	const name = "hal@acme.example"
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.LinkAccount{Connection: "connection", Subject: "address:" + name, User: userID(0), Names: []string{name}})
	for _, next := range []string{"ann.roe@acme.example", name, "gil@acme.example"} {
		l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: namedUserFields(next, true)})
		if link, _ := l.organization("acme").LinkOf(userID(0), "connection"); (link.Confirmed == "") != (next == "gil@acme.example") {
			t.Errorf("after the rename to %s, the link is %+v", next, link)
		}
	}
}

func TestConfirmedLink_endsWithANameThatTheLedgerCannotFold(t *testing.T) {
	l, _ := newLedgerWithHold(t)
	l.mustApply("acme", &command.LinkAccount{Connection: "connection", Subject: "name:Émile", User: userID(0), Names: []string{"émile"}})
	for _, next := range []string{"émile", "gil"} {
		l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: namedUserFields(next, true)})
	}
	if link, _ := l.organization("acme").LinkOf(userID(0), "connection"); link.Confirmed != "" {
		t.Errorf("the link is %+v", link)
	}
}
