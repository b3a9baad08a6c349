package fsm

import (
	"bytes"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

// These are the addresses of users 0 and 1, and of two break-glass accounts.
const annAddress, bobAddress = "user.0@acme.example", "user.1@acme.example"

func newBreakGlassLedger(t *testing.T, level uint64) *ledger {
	l := newLedgerAtLevel(t, level, 3)
	l.setBreakGlass("root@acme.example", annAddress, bobAddress)
	return l
}

func (l *ledger) setBreakGlass(root string, addresses ...string) {
	l.updateAcme(func(f *command.OrganizationFields) { f.RootEmail, f.BreakGlass = root, addresses })
}

// wantBreakGlass checks an account's status after a reload, and that a sign-in has the matching result.
func (l *ledger) wantBreakGlass(address string, want directory.BreakGlassStatus) {
	l.Helper()
	l.checkAndReloadFromSnapshot()
	if got := l.organization("acme").BreakGlassStatus(address); got != want {
		l.Errorf("%s is %s, want %s", address, got, want)
	}
	if signIn := l.localSignInCommand(1000+int(l.index), address); want == directory.BreakGlassStopped {
		l.mustReject("acme", signIn, directory.KindForbidden)
	} else {
		l.mustApply("acme", signIn)
	}
}

func setActive(i int, active bool) command.Payload {
	return &command.ReplaceUser{ID: userID(i), UserFields: testUserFields(i, active)}
}

func setBlocked(i int, blocked bool) command.Payload {
	return &command.BlockUser{ID: userID(i), Blocked: blocked}
}

func TestBreakGlass_stopsWithItsUserAndReturnsWithThem(t *testing.T) {
	for name, c := range map[string]struct{ leave, comeBack command.Payload }{
		"deactivation":                 {setActive(0, false), setActive(0, true)},
		"deactivation under new names": {&command.ReplaceUser{ID: userID(0), UserFields: testUserFields(9, false)}, setActive(0, true)},
		"deletion":                     {&command.DeleteUser{ID: userID(0)}, &command.RestoreUser{ID: userID(0)}},
		"block":                        {setBlocked(0, true), setBlocked(0, false)},
		"erasure":                      {&command.DeleteUser{ID: userID(0), Erase: true}, &command.ClearBreakGlassMark{Email: annAddress}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newBreakGlassLedger(t, levels.Max)
			l.mustApply("acme", l.localSignInCommand(0, annAddress))
			l.mustApply("acme", l.localSignInCommand(1, bobAddress))
			l.mustApply("acme", l.localSignInCommand(2, "root@acme.example"))
			l.mustApply("acme", &command.PutRecovery{Email: annAddress, Handle: "ann", Hashes: []directory.Hash{testHash(500)}})
			link := &command.PutSetupLink{Email: annAddress, Hash: testHash(501), Expires: l.now + policyHour}
			l.mustApply("acme", link)

			l.mustApply("acme", c.leave)
			l.wantOpenSessions(1, 2)
			l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
			l.wantBreakGlass(bobAddress, directory.BreakGlassActive)
			l.mustReject("acme", link, directory.KindForbidden)
			l.mustReject("acme", &command.PutRecovery{Email: annAddress}, directory.KindForbidden)

			l.mustApply("acme", c.comeBack)
			l.wantBreakGlass(annAddress, directory.BreakGlassActive)
			if creds, _ := l.organization("acme").Credentials(annAddress); len(creds.Links) != 0 || len(creds.Recovery) != 1 {
				t.Errorf("the credentials are %+v", creds)
			}
		})
	}
}

func TestBreakGlass_isFoundByAnyAddressOfTheUser(t *testing.T) {
	for _, c := range []struct {
		name   string
		emails []string
		want   directory.BreakGlassStatus
	}{
		{"it@acme.example", []string{"cy@acme.example"}, directory.BreakGlassStopped},
		{"cy", []string{"it@acme.example"}, directory.BreakGlassStopped},
		{"cy", []string{"cy@acme.example", "it@acme.example"}, directory.BreakGlassStopped},
		{"cy", []string{"cy@home.example", "it@acme.example"}, directory.BreakGlassStopped},
		{"cy", []string{"cy@acme.example"}, directory.BreakGlassActive},
	} {
		l := newBreakGlassLedger(t, levels.Max)
		l.setBreakGlass("root@acme.example", "it@acme.example")
		l.mustApply("acme", &command.CreateUser{ID: "cy", Source: directory.SourceSCIM, UserFields: command.UserFields{
			Active: true, UserName: c.name, UserNameKey: c.name, Emails: c.emails, Attributes: "{}",
		}})
		l.mustApply("acme", &command.DeleteUser{ID: "cy"})
		l.wantBreakGlass("it@acme.example", c.want)
	}
}

func (l *ledger) giveAlias(i int, alias string) {
	fields := testUserFields(i, true)
	fields.Emails = append(fields.Emails, alias)
	l.mustApply("acme", &command.ReplaceUser{ID: userID(i), UserFields: fields})
}

func TestBreakGlass_stopsAtAnAliasInASubdomain(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	l.setBreakGlass("root@acme.example", "it@admin.acme.example")
	l.giveAlias(0, "it@admin.acme.example")
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.wantBreakGlass("it@admin.acme.example", directory.BreakGlassStopped)
}

func TestBreakGlass_atTheAliasOfAnEarlierLeaverWorksUntilItIsReviewed(t *testing.T) {
	for _, level := range []uint64{levels.V0_42, levels.V0_43} {
		for _, leave := range []command.Payload{setBlocked(0, true), &command.DeleteUser{ID: userID(0)}} {
			l := newBreakGlassLedger(t, level)
			l.setBreakGlass("root@acme.example", "it@acme.example")
			l.giveAlias(0, "it@acme.example")
			l.mustApply("acme", leave)
			l.wantBreakGlass("it@acme.example", directory.BreakGlassActive)
			l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
			l.wantBreakGlass("it@acme.example", directory.BreakGlassUnreviewed)
			l.mustApply("acme", &command.ClearBreakGlassMark{Email: "it@acme.example"})
			l.moveAcme(t).wantBreakGlass("it@acme.example", directory.BreakGlassActive)
		}
	}
}

func TestBreakGlass_staysStoppedUntilTheSameUserIsActive(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	for _, step := range []command.Payload{
		setBlocked(0, true), setActive(0, false), setActive(0, true), setActive(0, false), setBlocked(0, false),
		&command.DeleteUser{ID: userID(0)}, &command.RestoreUser{ID: userID(0)}, &command.DeleteUser{ID: userID(0)},
		&command.EraseUser{ID: userID(0)},
		&command.CreateUser{ID: "new-hire", Source: directory.SourceSCIM, UserFields: testUserFields(0, true)},
		&command.ReplaceUser{ID: "new-hire", UserFields: testUserFields(0, false)},
		&command.ReplaceUser{ID: "new-hire", UserFields: testUserFields(0, true)},
	} {
		l.mustApply("acme", step)
		l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	}
}

func TestBreakGlass_staysStoppedIfTheRecordIsReusedForAnotherPerson(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	l.provision(0, "ann", true)
	l.provision(0, "ann", false)
	l.provision(0, "andre", true)
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(0), NewID: "andre"})
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)

	// SCIM has overwritten Bob without ever deactivating him.
	l.mustApply("acme", &command.ConfirmUser{ID: userID(1), NewID: "bea"})
	l.wantBreakGlass(bobAddress, directory.BreakGlassStopped)
}

func TestBreakGlass_clearedMarkReturnsOnlyWithAnotherDeparture(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	l.provision(0, "", false)
	l.mustApply("acme", &command.ClearBreakGlassMark{Email: annAddress})
	l.provision(0, "ann", false)
	l.wantBreakGlass(annAddress, directory.BreakGlassActive)
	l.mustApply("acme", setBlocked(0, true))
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	l.setBreakGlass("root@acme.example")
	l.setBreakGlass("root@acme.example", annAddress)
	l.wantBreakGlass(annAddress, directory.BreakGlassActive)
}

func TestBreakGlass_stopsAgainWhenTheDeactivatedUserIsDeleted(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	l.mustApply("acme", &command.PutRecovery{Email: annAddress, Handle: "ann", Hashes: []directory.Hash{testHash(500)}})
	l.mustApply("acme", setActive(0, false))
	l.mustApply("acme", &command.DeleteCredentials{Email: annAddress})
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	l.mustApply("acme", &command.ClearBreakGlassMark{Email: annAddress})
	l.wantBreakGlass(annAddress, directory.BreakGlassActive)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
}

func TestBreakGlass_markIsIgnoredWithoutRootUserAndOwnerUnlessBlocked(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	makeOwner := func(id directory.ResourceID) {
		l.mustApply("acme", &command.ChangeGrants{Put: []command.Grant{{User: id, Role: directory.RoleOwner}}})
	}
	l.setBreakGlass("", annAddress, bobAddress)
	l.inviteUser("pending", "pending@acme.example")
	makeOwner("pending")
	l.mustApply("acme", setActive(0, false))
	l.wantBreakGlass(annAddress, directory.BreakGlassLastResort)
	makeOwner(userID(2))
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	l.mustApply("acme", setActive(2, false))
	l.wantBreakGlass(annAddress, directory.BreakGlassLastResort)

	l.mustApply("acme", setBlocked(1, true))
	l.wantBreakGlass(bobAddress, directory.BreakGlassStopped)
	l.mustApply("acme", &command.DeleteUser{ID: userID(1), Erase: true})
	l.wantBreakGlass(bobAddress, directory.BreakGlassStopped)
}

func TestBreakGlass_marksStayWithinTheirLimit(t *testing.T) {
	l := newBreakGlassLedger(t, levels.Max)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	for i := range 2 * directory.MaxBreakGlassMarks {
		l.mustApply("acme", &command.CreateUser{ID: userID(100 + i), Source: directory.SourceSCIM, UserFields: testUserFields(0, true)})
		l.mustApply("acme", &command.DeleteUser{ID: userID(100 + i)})
	}
	if marks := l.organization("acme").BreakGlassMarks(annAddress); len(marks) != directory.MaxBreakGlassMarks+1 {
		t.Errorf("%d marks", len(marks))
	}
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
}

// newLedgerWithEarlierLeavers returns a ledger of v0.42 in which Ann is deactivated, Bob is blocked, and user 2 is deleted.
func newLedgerWithEarlierLeavers(t *testing.T) *ledger {
	l := newBreakGlassLedger(t, levels.V0_42)
	l.setBreakGlass("root@acme.example", annAddress, bobAddress, "user.2@acme.example", "it@acme.example")
	l.mustApply("acme", setActive(0, false))
	l.mustApply("acme", setBlocked(1, true))
	l.mustApply("acme", &command.DeleteUser{ID: userID(2)})
	return l
}

func (l *ledger) wantEarlierLeaversMarked() {
	l.Helper()
	l.wantBreakGlass(annAddress, directory.BreakGlassUnreviewed)
	l.wantBreakGlass(bobAddress, directory.BreakGlassStopped)
	l.wantBreakGlass("user.2@acme.example", directory.BreakGlassUnreviewed)
	l.wantBreakGlass("it@acme.example", directory.BreakGlassActive)
}

func TestBreakGlass_upgradeStopsOnlyTheAccountsOfBlockedUsers(t *testing.T) {
	l := newLedgerWithEarlierLeavers(t)
	l.mustApply("acme", l.localSignInCommand(0, annAddress))
	l.mustApply("acme", l.localSignInCommand(1, bobAddress))
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
	l.wantOpenSessions(0)
	l.wantEarlierLeaversMarked()
	l.mustApply("acme", &command.EraseUser{ID: userID(2)})
	l.wantBreakGlass("user.2@acme.example", directory.BreakGlassUnreviewed)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
}

// moveAcme returns a ledger of the newest level, at which acme has arrived.
func (l *ledger) moveAcme(t *testing.T) *ledger {
	var archive bytes.Buffer
	if err := l.fsm.View().WriteArchive(&archive, l.organization("acme"), state.ForAnotherRegion); err != nil {
		t.Fatal(err)
	}
	to := newLedger(t)
	to.index = l.index
	to.mustApply("", &command.RaiseLevel{Level: levels.Max})
	to.mustApply("acme", &command.StagePart{ID: directory.PartID{1}, Content: archive.String()})
	to.mustApply("acme", &command.Arrive{Parts: []directory.PartID{{1}}, Reason: directory.ArrivalMoved})
	return to
}

func TestBreakGlass_moveMigratesAnOlderArchiveAndKeepsLaterDecisions(t *testing.T) {
	l := newLedgerWithEarlierLeavers(t).moveAcme(t)
	l.wantEarlierLeaversMarked()
	l.mustApply("acme", &command.ClearBreakGlassMark{Email: bobAddress})
	l.mustApply("acme", &command.DeleteUser{ID: userID(0), Erase: true})
	l = l.moveAcme(t)
	l.wantBreakGlass(annAddress, directory.BreakGlassStopped)
	l.wantBreakGlass(bobAddress, directory.BreakGlassActive)
}
