package fsm

import (
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	format "domicile/fsm/record"
	"domicile/fsm/wire"
)

// newUnverifiedEmailLedger returns a ledger with an imported user (user 1) who has an unverified email address and two
// identity links. Only one link is marked as unverified, and the user has signed in through that link.
func newUnverifiedEmailLedger(t *testing.T) *ledger {
	l := newLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.withAcme(0)
	l.mustApply("acme", &command.PutConnection{
		ID: "other", Issuer: "https://other.example", ClientID: "client",
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	user := createInvitedUserCommand(1)
	user.EmailUnverified = true
	l.mustApply("acme", &command.Import{Steps: []command.Payload{
		user,
		&command.PutLink{Connection: "connection", Subject: string(userID(1)), User: userID(1), Unverified: true},
		&command.PutLink{Connection: "other", Subject: "own", User: userID(1)},
	}})
	l.mustApply("acme", l.signInCommand(1, 1))
	l.fsm = cloneViaSnapshot(t, l.fsm)
	return l
}

func (l *ledger) assertUnverified(unverified bool, links ...directory.ConnectionID) {
	l.Helper()
	o := l.organization("acme")
	user, _ := o.User(userID(1))
	var got []directory.ConnectionID
	for link := range o.LinksOf(user.ID) {
		got = append(got, link.Connection)
	}
	_, signedIn := l.fsm.View().Session(testHash(1))
	if user.EmailUnverified != unverified || o.Record().IsEmailVerified(user) == unverified ||
		!slices.Equal(got, links) || signedIn && len(links) < 2 {
		l.Errorf("unverified: %t, links: %q, signed in: %t; want %t and %q", user.EmailUnverified, got, signedIn,
			unverified, links)
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func TestUnverifiedEmail_takeoverDropsOnlyUnverifiedLinks(t *testing.T) {
	for name, takeover := range map[string]func(*ledger) command.Payload{
		"SCIM": func(*ledger) command.Payload {
			return &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, true), Adopt: true}
		},
		"conversion": func(*ledger) command.Payload {
			return &command.ConvertUsers{IDs: []directory.ResourceID{userID(1)}, To: directory.SourceSCIM}
		},
		"a code by email": func(l *ledger) command.Payload {
			signIn := l.localSignInCommand(2, testUserFields(1, true).UserName)
			signIn.User = userID(1)
			return signIn
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newUnverifiedEmailLedger(t)
			l.assertUnverified(true, "connection", "other")
			l.mustApply("acme", takeover(l))
			l.assertUnverified(false, "other")
		})
	}
}

func TestUnverifiedEmail_appliesOnlyToImportedAddress(t *testing.T) {
	l := newUnverifiedEmailLedger(t)
	renamed := testUserFields(1, true)
	renamed.DisplayName = "Another name"
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: renamed})
	l.assertUnverified(true, "connection", "other")
	l.mustApply("acme", &command.MoveUser{ID: userID(1), UserFields: testUserFields(2, true)})
	l.assertUnverified(false, "connection", "other")
	l.mustApply("acme", &command.MoveUser{ID: userID(1), UserFields: testUserFields(1, true)})
	l.assertUnverified(true, "connection", "other")
	l.mustApply("acme", &command.DeleteUser{ID: userID(1)})
	l.fsm = cloneViaSnapshot(t, l.fsm)
	l.mustApply("acme", &command.RestoreUser{ID: userID(1)})
	l.assertUnverified(true)
}

func TestUnverifiedEmail_linksRemainAfterVerification(t *testing.T) {
	l := newUnverifiedEmailLedger(t)
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, true), VerifyEmail: true})
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: testUserFields(1, true), Adopt: true})
	l.assertUnverified(false, "connection", "other")
}

func TestEventRow_encodesEmailUnverified(t *testing.T) {
	for _, unverified := range []bool{false, true} {
		var w wire.Writer
		format.EventRow(wire.ForWriter(&w), &directory.EventRow{
			User: &directory.User{EmailUnverified: unverified}, Role: directory.RoleOwner,
		})
		got := wire.Read(wire.NewReader(string(w.Bytes())), format.EventRow)
		if got.User.EmailUnverified != unverified || got.Role != directory.RoleOwner {
			t.Errorf("unverified %t: got %+v with %+v", unverified, got, got.User)
		}
	}
}
