package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// These tests have the SCIM user 0, and the just-in-time user 1 with the same primary address.

const leaversExternalID = "0f6c1d52-7b1e-4c0a-9d57"

func leaverFields(active bool) command.UserFields {
	fields := testUserFields(0, active)
	fields.Emails, fields.ExternalID = testUserFields(1, true).Emails, leaversExternalID
	return fields
}

func (l *ledger) withTwins() *ledger {
	l.mustApply("acme", &command.CreateUser{ID: userID(1), Source: directory.SourceJIT, UserFields: testUserFields(1, true)})
	l.provision(0, leaversExternalID, true)
	l.setLeaverActive(true)
	return l
}

func (l *ledger) setLeaverActive(active bool) {
	l.Helper()
	l.applyAsProvider(&command.ReplaceUser{ID: userID(0), UserFields: leaverFields(active)})
}

func TestTwin_stopsWithEveryKindOfRemoval(t *testing.T) {
	for name, removal := range map[string]command.Payload{
		"deactivation":               &command.ReplaceUser{ID: userID(0), UserFields: leaverFields(false)},
		"deactivation with a rename": &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(7, false)},
		"deletion":                   &command.DeleteUser{ID: userID(0)},
		"erasure":                    &command.DeleteUser{ID: userID(0), Erase: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedgerAtMaxLevel(t).withTwins()
			l.mustApply("acme", l.signInCommand(1, 1))
			l.applyAsProvider(removal)
			l.assertStatus(1, false, true)
			if l.hasSession(1) {
				t.Error("the twin's session remains")
			}
			if got := l.eventsOfKind(directory.HoldCreated); !slices.Equal(got, []string{"twin_of_leaver"}) {
				t.Errorf("the questions in the feed are %q", got)
			}
			l.assertConsistent()
		})
	}
}

func TestTwin_sharesAnyAddressInTheDomains(t *testing.T) {
	const ann, other = "ann@acme.example", "e77@acme.example"
	for name, c := range map[string]struct {
		userName     string
		leaver, twin []string
		isTwin       bool
	}{
		"the leaver's alias":     {"e77", []string{other, ann}, []string{ann}, true},
		"the twin's alias":       {"e77", []string{ann}, []string{other, ann}, true},
		"a derived work address": {"e77", []string{"ann@home.example", ann}, []string{ann}, true},
		"a derived user name":    {ann, nil, []string{ann}, true},
		"an address elsewhere":   {"e77", []string{"ann@else.example"}, []string{"ann@else.example"}, false},
		"an alias elsewhere":     {"e77", []string{other, "ann@else.example"}, []string{"ann@else.example"}, false},
	} {
		for _, level := range []uint64{levels.V0_43, levels.Max} {
			l := newLedgerAtLevel(t, level, 0).withTwins()
			leaver, twin := testUserFields(0, true), testUserFields(1, true)
			leaver.UserName, leaver.UserNameKey, leaver.Emails, twin.Emails = c.userName, c.userName, c.leaver, c.twin
			l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: leaver})
			l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: twin})
			want, o := c.isTwin && level >= levels.V0_44, l.organization("acme")
			user, _ := o.User(userID(1))
			if isListed := len(o.ProvisionedTwinsOf(user, level)) > 0; isListed != want {
				t.Errorf("%s at level %d: the twin is listed: %t", name, level, isListed)
			}
			l.applyAsProvider(&command.DeleteUser{ID: userID(0)})
			l.assertStatus(1, !want, true)
		}
	}
}

func TestTwin_stopsWithABlockAndReturnsWithItsEnd(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.mustApply("acme", l.signInCommand(1, 1))
	l.mustApply("acme", setBlocked(0, true))
	if l.hasSession(1) {
		t.Error("the twin's session remains")
	}
	l.setLeaverActive(false)
	l.setLeaverActive(true) // SCIM does not lift a block.
	l = l.moveAcme(t)
	l.assertStatus(1, false, true)
	l.mustApply("acme", setBlocked(0, false))
	l.assertStatus(1, true, true)
	l.assertConsistent()
}

func TestTwin_staysOutIfTheUnblockedUserHasLeft(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.mustApply("acme", setBlocked(0, true))
	l.setLeaverActive(false)
	l.mustApply("acme", setBlocked(0, false))
	l.assertStatus(1, false, true)
}

func TestTwin_stopsWhenAnAnswerBlocksTheOtherUser(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.provision(2, "", true)
	l.mustApply("acme", setBlocked(2, true))
	l.mustApply("acme", &command.DeleteUser{ID: userID(2)})
	again := testUserFields(2, true)
	again.Emails = append(again.Emails, testUserFields(1, true).Emails...)
	l.mustApply("acme", &command.CreateUser{ID: userID(3), Source: directory.SourceSCIM, UserFields: again})
	l.assertStatus(1, true, true)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(3)})
	l.assertStatus(1, false, true)
	l.assertConsistent()
}

func TestTwin_isExemptFromABlockBeforeTheUpgrade(t *testing.T) {
	l := newLedgerAtLevel(t, levels.V0_43, 0).withTwins()
	l.mustApply("acme", setBlocked(0, true))
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_44})
	l.setLeaverActive(true)
	l.assertStatus(1, true, true)
}

func TestBlock_cancelsAnOpenInvitationAndRemembersItsReferenceID(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, leaversExternalID, true)
	invitation := &command.CreateUser{ID: userID(1), Source: directory.SourceInvited, UserFields: testUserFields(1, true)}
	invitation.ReferenceID = "4711"
	l.mustApply("acme", invitation)
	l.setLeaverActive(true)
	l.mustApply("acme", setBlocked(0, true))
	if _, exists := l.organization("acme").User(userID(1)); exists {
		t.Error("the invitation is still open")
	}
	if !l.fsm.View().IsErasedIdentity("acme", "4711", "") {
		t.Error("the reference ID is forgotten")
	}
	l.assertConsistent()
}

func TestTwin_isExemptAsTheLastOwner(t *testing.T) {
	for _, hasOtherOwner := range []bool{false, true} {
		l := newLedgerAtMaxLevel(t).withTwins()
		owners := []command.Grant{{User: userID(0), Role: directory.RoleOwner}, {User: userID(1), Role: directory.RoleOwner}}
		if hasOtherOwner {
			l.provision(2, "", true)
			owners = append(owners, command.Grant{User: userID(2), Role: directory.RoleOwner})
		}
		l.mustApply("acme", &command.ChangeGrants{Put: owners})
		l.setLeaverActive(false)
		l.assertStatus(1, !hasOtherOwner, true)
	}
}

func TestTwin_isExemptFromARemovalBeforeTheUpgrade(t *testing.T) {
	l := newLedgerBeforeV0_43(t).withTwins()
	l.setLeaverActive(false)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_43})
	l.setLeaverActive(false)
	l.assertStatus(1, true, true)
	l.applyAsProvider(&command.DeleteUser{ID: userID(0)})
	l.assertStatus(1, false, true)
}

func TestTwin_differentPersonHoldsForEveryLaterRemoval(t *testing.T) {
	for _, isAhead := range []bool{false, true} {
		l := newLedgerAtMaxLevel(t).withTwins()
		l.setLeaverActive(isAhead)
		l.mustReject("acme", &command.ConfirmUser{ID: userID(1), NotTwinOf: []directory.ResourceID{userID(2)}}, directory.KindStale)
		l.mustApply("acme", &command.ConfirmUser{ID: userID(1), NotTwinOf: []directory.ResourceID{userID(0)}})
		l = l.moveAcme(t)
		l.setLeaverActive(true)
		l.setLeaverActive(false)
		l.applyAsProvider(&command.DeleteUser{ID: userID(0), Erase: true})
		l.assertStatus(1, true, true)
	}
}

func TestTwin_samePersonDeactivatesOnlyAfterADeparture(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.mustReject("acme", &command.ConfirmUser{ID: userID(1)}, directory.KindConflict)
	l.setLeaverActive(false)
	l.mustReject("acme", &command.ConfirmUser{ID: userID(1), NewID: userID(2)}, directory.KindConflict)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(1)})
	l.setLeaverActive(true)
	l.assertStatus(1, false, false)
	l.assertConsistent()
}

func TestTwin_returnsWithTheLeaver(t *testing.T) {
	for name, steps := range map[string][2]command.Payload{
		"reactivation": {
			&command.ReplaceUser{ID: userID(0), UserFields: leaverFields(false)}, &command.ReplaceUser{ID: userID(0), UserFields: leaverFields(true)},
		},
		"return": {&command.DeleteUser{ID: userID(0)}, &command.ReplaceUser{ID: userID(0), UserFields: leaverFields(true), ReturnAs: "again"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedgerAtMaxLevel(t).withTwins()
			l.applyAsProvider(steps[0])
			l.applyAsProvider(steps[1])
			l.assertStatus(1, true, true)
			l.assertConsistent()
		})
	}
}

func TestTwin_staysOutWhenAnOwnerRestoresTheLeaver(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.applyAsProvider(&command.DeleteUser{ID: userID(0)})
	l.mustApply("acme", &command.RestoreUser{ID: userID(0)})
	l.setLeaverActive(true)
	l.assertStatus(1, false, true)
}

func TestTwin_staysOutWhileTheLeaversRecordMayBeAnotherPersons(t *testing.T) {
	for _, newID := range []directory.ResourceID{"", userID(2)} {
		l := newLedgerAtMaxLevel(t).withTwins()
		l.setLeaverActive(false)
		reused := leaverFields(true)
		reused.ExternalID = "another"
		l.applyAsProvider(&command.ReplaceUser{ID: userID(0), UserFields: reused})
		l.assertStatus(1, false, true)
		l.mustApply("acme", &command.ConfirmUser{ID: userID(0), NewID: newID})
		l.assertStatus(1, newID == "", true)
	}
}

func TestTwin_questionOutlastsEverythingButAnAnswer(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	l.mustApply("acme", &command.BlockUser{ID: userID(1), Blocked: true})
	l.applyAsProvider(&command.DeleteUser{ID: userID(0)})
	for _, p := range []command.Payload{
		&command.BlockUser{ID: userID(1)},
		&command.EraseUser{ID: userID(0)},
		&command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, false)},
		&command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, true)},
		&command.DeleteUser{ID: userID(1)},
		&command.RestoreUser{ID: userID(1)},
	} {
		l.mustApply("acme", p)
	}
	l = l.moveAcme(t)
	hire := createUserCommand(2)
	hire.Emails = testUserFields(1, true).Emails
	l.applyAsProvider(hire) // A takeover would be refused here, and give the twin's roles to the new hire.
	l.assertStatus(1, false, true)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(1), NotTwinOf: []directory.ResourceID{userID(0)}})
	l.assertStatus(1, true, true)
	l.assertConsistent()
}

func TestTwin_staysOutAfterTheAnswerToAnotherQuestion(t *testing.T) {
	l := newLedgerAtMaxLevel(t).withTwins()
	for _, externalID := range []string{"first", "second"} {
		l.provision(1, externalID, true)
		l.provision(1, externalID, false)
	}
	l.provision(1, "second", true)
	l.setLeaverActive(false)
	l.mustApply("acme", &command.ConfirmUser{ID: userID(1)})
	l.assertStatus(1, false, true)
	l.assertConsistent()
	l.setLeaverActive(true)
	l.assertStatus(1, true, true)
}

func TestBlock_sparesAnInvitationAtAnAliasOutsideTheDomains(t *testing.T) {
	l := newLedgerAtMaxLevel(t)
	l.provision(0, leaversExternalID, true)
	l.mustApply("acme", &command.CreateUser{ID: "pat", Source: directory.SourceInvited, UserFields: namedUserFields("pat@home.example", true)})
	fields := testUserFields(0, true)
	fields.Emails = append(fields.Emails, "pat@home.example")
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: fields})
	l.mustApply("acme", setBlocked(0, true))
	if _, exists := l.organization("acme").User("pat"); !exists {
		t.Error("the invitation is gone")
	}
}
