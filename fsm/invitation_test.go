package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/state"
)

const minute = directory.Time(60_000_000)

// newInvitationLedger returns a ledger at level 5. Its organization has two teams and the domain acme.example.
func newInvitationLedger(t *testing.T) *ledger {
	l := newLedger(t).withAcme(0)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	for _, team := range []directory.TeamID{"payments", "support"} {
		l.mustApply("acme", &command.PutTeam{
			ID: team, TeamFields: directory.TeamFields{Name: string(team)}, NameKey: string(team),
		})
	}
	return l
}

// createUserWithEmailCommand returns a command that creates a user whose user name is the email address.
func createUserWithEmailCommand(
	id directory.ResourceID, source directory.Source, address string, more ...string,
) *command.CreateUser {
	return &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, DisplayName: string(id),
		Emails: append([]string{address}, more...), Attributes: "{}",
	}}
}

// invitationCommand returns a command that invites a user to the "payments" team. The invitation expires in an hour.
func (l *ledger) invitationCommand(id directory.ResourceID, address string, grants ...command.Grant) *command.CreateUser {
	c := createUserWithEmailCommand(id, directory.SourceInvited, address)
	c.Expires, c.Grants = l.now+60*minute, append(grants, command.Grant{Team: "payments", Role: directory.RoleAdministrator})
	return c
}

// describeAccess returns the user's organization role, followed by each team and the user's role in it.
func (l *ledger) describeAccess(id directory.ResourceID) []string {
	l.Helper()
	o := l.organization("acme")
	user, ok := o.User(id)
	if !ok {
		return nil
	}
	access := o.DeriveAccess(user, l.now)
	roles := []string{string(access.Role)}
	for _, team := range access.Teams {
		roles = append(roles, fmt.Sprint(team.ID, " ", team.Role))
	}
	return roles
}

func (l *ledger) assertAccess(id directory.ResourceID, want ...string) {
	l.Helper()
	if got := l.describeAccess(id); !slices.Equal(got, want) {
		l.Errorf("%s has %q, want %q", id, got, want)
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func (l *ledger) hasPendingInvitation(id directory.ResourceID) bool {
	_, open := l.organization("acme").Invitation(id)
	return open
}

// When an invitation expires, the invited user is removed only if they never signed in.
func TestInvitations_expiryRemovesOnlyPendingUsers(t *testing.T) {
	accept := map[string]func(l *ledger){
		"signed in": func(l *ledger) {
			session := l.signInCommand(0, 0)
			session.User = "ada"
			l.mustApply("acme", session)
		},
		"set up": func(l *ledger) {
			l.mustApply("acme", &command.PutPasskey{
				Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"},
			})
		},
		"handed over": func(l *ledger) {
			l.mustApply("acme", &command.ConvertUsers{IDs: []directory.ResourceID{"ada"}, To: directory.SourceSCIM})
		},
	}
	for name, acceptInvitation := range accept {
		t.Run(name, func(t *testing.T) {
			l := newInvitationLedger(t)
			l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
			l.mustApply("acme", l.invitationCommand("bob", "bob@acme.example"))
			l.assertAccess("ada", "member", "payments administrator")
			acceptInvitation(l)
			if l.hasPendingInvitation("ada") || !l.hasPendingInvitation("bob") {
				t.Fatal("want the accepted invitation closed and the other one still open")
			}
			l.now += 60*minute - 1
			l.mustApply("acme", &command.CloseSession{})
			l.assertAccess("bob", "member", "payments administrator")
			l.now++
			l.mustApply("acme", &command.CloseSession{})
			l.assertAccess("ada", "member", "payments administrator")
			l.assertAccess("bob")
			if o := l.organization("acme"); o.GrantCount() != 1 || state.DeletedUsers.Count(o) != 0 {
				t.Errorf("%d grants and %d deleted users are left", o.GrantCount(), state.DeletedUsers.Count(o))
			}
			l.mustApply("acme", l.invitationCommand("bob", "bob@acme.example"))
		})
	}
}

// Each log entry removes only a limited number of expired invitations. An expired invitation must be unusable even
// before it is removed.
func TestInvitations_areUnusableImmediatelyAfterExpiry(t *testing.T) {
	l := newInvitationLedger(t)
	for i := range 300 {
		c := createUserWithEmailCommand(userID(i), directory.SourceInvited, fmt.Sprintf("user.%d@acme.example", i))
		c.Expires = l.now + minute
		l.mustApply("acme", c)
	}
	l.now += minute
	late := directory.ResourceID("")
	session := l.signInCommand(0, 0)
	passkey := &command.PutPasskey{Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}}
	for user := range l.organization("acme").UsersBySource(directory.SourceInvited, 0) {
		late = max(late, user.ID)
	}
	session.User, passkey.Email = late, fmt.Sprintf("user.%s@acme.example", late[len("user-"):])
	results := l.send(l.newCommand("acme", session), l.newCommand("acme", passkey))
	if _, ok := l.organization("acme").User(late); !ok {
		t.Fatal("the entry swept all invitations, so the test proves nothing")
	}
	for _, r := range results {
		if directory.KindOf(r.Err()) != directory.KindForbidden {
			t.Errorf("an expired invitation was accepted: %+v", r)
		}
	}
}

// An invitation is preserved when its user is deleted and restored. Once the invitation has expired, the user cannot be
// restored.
func TestInvitations_areRestoredWithDeletedUser(t *testing.T) {
	l := newInvitationLedger(t)
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	l.mustApply("acme", &command.DeleteUser{ID: "ada"})
	l.mustApply("acme", &command.RestoreUser{ID: "ada"})
	if l.assertAccess("ada", "member", "payments administrator"); !l.hasPendingInvitation("ada") {
		t.Error("the invitation is lost")
	}
	l.mustApply("acme", &command.DeleteUser{ID: "ada"})
	l.now += 60 * minute
	l.mustReject("acme", &command.RestoreUser{ID: "ada"}, directory.KindNotFound)
	l.assertAccess("ada")
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	l.mustApply("acme", &command.DeleteUser{ID: "ada", Erase: true})
	if l.assertAccess("ada"); l.hasPendingInvitation("ada") {
		t.Error("the invitation of an erased person is open")
	}
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	l.mustApply("acme", &command.DeleteOrganization{})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestInvitations_rejectInvalidCommands(t *testing.T) {
	l := newInvitationLedger(t)
	for name, test := range map[string]struct {
		change func(*command.CreateUser)
		kind   directory.Kind
	}{
		"ended": {func(c *command.CreateUser) { c.Expires = l.now }, directory.KindInvalid},
		"unknown team": {
			func(c *command.CreateUser) { c.Grants = append(c.Grants, command.Grant{Team: "no", Role: "member"}) },
			directory.KindNotFound,
		},
		"role of a team": {func(c *command.CreateUser) { c.Grants[0].Role = "owner" }, directory.KindInvalid},
		"unknown role": {
			func(c *command.CreateUser) { c.Grants = append(c.Grants, command.Grant{Role: "billing"}) }, directory.KindInvalid,
		},
		"override": {func(c *command.CreateUser) { c.Grants[0].Override = true }, directory.KindConflict},
		"many": {
			func(c *command.CreateUser) { c.Grants = make([]command.Grant, directory.MaxGrantsBatch+1) },
			directory.KindTooLarge,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := l.invitationCommand("ada", "ada@acme.example")
			test.change(c)
			l.mustReject("acme", c, test.kind)
			if o := l.organization("acme"); o.GrantCount() != 0 || o.UserCount(directory.SourceInvited) != 0 {
				t.Error("a rejected command changed the state")
			}
		})
	}
}

func TestSendInvitation(t *testing.T) {
	l := newInvitationLedger(t)
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	l.mustApply("acme", l.invitationCommand("bob", "bob@acme.example"))
	countEmails := func() (n int) {
		for message := range l.fsm.View().Messages() {
			if message.Kind == directory.MessageSetup && message.Subject == "ada@acme.example" {
				n++
			}
		}
		return n
	}
	sent := l.now
	l.now += minute
	resend := &command.SendInvitation{ID: "ada", ExpectSent: sent, Expires: l.now + 120*minute}
	l.mustApply("acme", resend)
	l.mustReject("acme", resend, directory.KindStale)
	if countEmails() != 2 {
		t.Errorf("got %d emails, want the original and one resend", countEmails())
	}
	l.mustReject("acme", &command.SendInvitation{ID: "ada", Expires: l.now}, directory.KindInvalid)
	l.mustReject("acme", &command.SendInvitation{ID: "nobody"}, directory.KindNotFound)
	l.now += 60 * minute
	l.mustApply("acme", &command.SendInvitation{ID: "ada"})
	l.assertAccess("ada", "member", "payments administrator")
	l.assertAccess("bob")
	l.mustApply("acme", &command.PutPasskey{
		Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"},
	})
	l.mustReject("acme", &command.SendInvitation{ID: "ada"}, directory.KindConflict)
}

// If a provisioned user matches an invitation that has not been accepted yet, the provisioned user replaces the invited
// user and inherits the grants.
func TestInvitations_areReplacedByProvisionedUser(t *testing.T) {
	owner := command.Grant{Role: directory.RoleOwner}
	for name, test := range map[string]struct {
		invited     *command.CreateUser
		provisioned *command.CreateUser
		want        []string
	}{
		"by name": {
			createUserWithEmailCommand("", 0, "ada@acme.example"),
			createUserWithEmailCommand("new", directory.SourceSCIM, "ada@acme.example"),
			[]string{"owner", "payments administrator"},
		},
		"by address": {
			createUserWithEmailCommand("", 0, "ada@acme.example"),
			createUserWithEmailCommand("new", directory.SourceSCIM, "ada", "ada@acme.example"),
			[]string{"owner", "payments administrator"},
		},
		"a guest": {
			createUserWithEmailCommand("", 0, "ada@else.example"),
			createUserWithEmailCommand("new", directory.SourceSCIM, "ada", "ada@else.example"),
			[]string{"member", "payments administrator"},
		},
		"another": {
			createUserWithEmailCommand("", 0, "ada@acme.example"),
			createUserWithEmailCommand("new", directory.SourceSCIM, "adam", "adam@acme.example"),
			[]string{"member"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newInvitationLedger(t)
			l.mustApply("acme", l.invitationCommand("ada", test.invited.UserName, owner))
			l.mustApply("acme", test.provisioned)
			l.assertAccess("new", test.want...)
			if _, exists := l.organization("acme").User("ada"); exists != (name == "another") {
				t.Errorf("invited user exists = %t", exists)
			}
			l.now += 60 * minute
			l.mustApply("acme", &command.CloseSession{})
			l.assertAccess("new", test.want...)
		})
	}
}

func TestInvitations_areReplacedOnlyWhilePending(t *testing.T) {
	l := newInvitationLedger(t)
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	second := l.invitationCommand("ada-2", "lovelace@acme.example", command.Grant{Team: "support", Role: directory.RoleMember})
	second.Grants[1].Role = directory.RoleMember
	l.mustApply("acme", second)
	l.mustApply("acme", l.invitationCommand("bob", "bob@acme.example"))
	l.mustApply("acme", &command.PutPasskey{
		Email: "bob@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"},
	})
	l.mustReject("acme", createUserWithEmailCommand("new-bob", directory.SourceSCIM, "bob@acme.example"),
		directory.KindConflict)
	// Both invitations belong to the same person, so the higher role wins.
	l.mustApply("acme", createUserWithEmailCommand("new", directory.SourceSCIM, "ada@acme.example", "lovelace@acme.example"))
	l.assertAccess("new", "member", "payments administrator", "support member")
	l.mustReject("acme", createUserWithEmailCommand("newer", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
	if count := l.organization("acme").UserCount(directory.SourceInvited); count != 1 {
		t.Errorf("%d invited users are left, want only bob", count)
	}
}

// If the identity provider deactivated or deleted a user, inviting that user requires an owner's confirmation. The
// invitation does not bring back the user's earlier grants.
func TestInvitations_requireConfirmationAfterDeprovisioning(t *testing.T) {
	for name, test := range map[string]struct {
		deprovision    func(l *ledger)
		forgottenAfter directory.Time // how long confirmation is required; if 0, the test confirms instead of waiting
	}{
		"deactivated": {func(l *ledger) {
			inactive := createUserWithEmailCommand("", 0, "ada@acme.example", "lovelace@acme.example").UserFields
			inactive.Active = false
			l.mustApply("acme", &command.ReplaceUser{ID: "ada", UserFields: inactive})
		}, 0},
		"deleted": {
			func(l *ledger) { l.mustApply("acme", &command.DeleteUser{ID: "ada"}) }, directory.ReinviteConfirmationPeriod,
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newInvitationLedger(t)
			l.mustApply("acme",
				createUserWithEmailCommand("ada", directory.SourceSCIM, "ada@acme.example", "lovelace@acme.example"))
			l.mustApply("acme", &command.ChangeGrants{
				Put: []command.Grant{{User: "ada", Team: "support", Role: directory.RoleMember}},
			})
			l.mustApply("acme", l.invitationCommand("other", "lovelace@acme.example"))
			// the user still exists
			l.mustReject("acme", l.invitationCommand("again", "ada@acme.example"), directory.KindConflict)
			test.deprovision(l)
			l.assertAccess("other")
			reinvite := l.invitationCommand("again", "ada@acme.example")
			l.mustReject("acme", reinvite, directory.KindConflict)
			l.mustReject("acme", l.invitationCommand("other", "lovelace@acme.example"), directory.KindConflict)
			if test.forgottenAfter != 0 {
				l.now += test.forgottenAfter
				l.mustApply("acme", l.invitationCommand("again", "ada@acme.example"))
				return
			}
			reinvite.Confirmed = true
			l.mustApply("acme", reinvite)
			l.assertAccess("again", "member", "payments administrator")
			if _, ok := l.organization("acme").DeletedUser("ada"); !ok {
				t.Error("the previous user cannot be restored")
			}
			l.mustApply("acme", createUserWithEmailCommand("back", directory.SourceSCIM, "ada@acme.example"))
			l.assertAccess("back", "member", "payments administrator")
		})
	}
}

// Users who were invited before the ledger reached level 5 have no invitation record. They are therefore never replaced
// by provisioned users, and their user names remain taken.
func TestInvitations_doNotExistBeforeV0_5(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", createUserWithEmailCommand("ada", directory.SourceInvited, "ada@acme.example"))
	l.mustReject("acme", createUserWithEmailCommand("new", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
	if l.hasPendingInvitation("ada") {
		t.Error("an invitation exists below level 5")
	}
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustReject("acme", createUserWithEmailCommand("new", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
}

func TestInvitation_replacesTheNewestLeaverWithThePrimaryAddress(t *testing.T) {
	const address = "ada@acme.example"
	for name, test := range map[string]struct {
		level             uint64
		confirmed, shared bool
		replaced          []string
	}{
		"confirmed":                  {levels.V0_41, true, false, []string{"second"}},
		"not confirmed":              {levels.V0_41, false, false, nil},
		"shared with an active user": {levels.V0_41, true, true, nil},
		"before v0.41":               {levels.V0_19, true, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			l := newInvitationLedger(t)
			l.mustApply("", &command.RaiseLevel{Level: test.level})
			ids := []directory.ResourceID{"first", "second", "alias", "unverified"}
			for _, id := range ids {
				c := createUserWithEmailCommand(id, directory.SourceSCIM, string(id)+"@acme.example", address)
				c.Active, c.EmailUnverified, c.ReferenceID = test.shared && id == "second", id == "unverified", "row-"+string(id)
				if id != "alias" {
					c.Emails = []string{address}
				}
				c.Grants = []command.Grant{{Team: "support", Role: directory.RoleMember}}
				l.mustApply("acme", c)
			}
			l.now += directory.ReinviteConfirmationPeriod + minute
			invitation := l.invitationCommand("again", address)
			invitation.Confirmed = test.confirmed
			l.mustApply("acme", invitation)

			var replaced []string
			for _, id := range ids {
				if _, ok := l.organization("acme").DeletedUser(id); ok {
					replaced = append(replaced, string(id))
				}
			}
			assertList(t, "replaced users", replaced, test.replaced...)
			l.assertAccess("again", "member", "payments administrator")
			if id := l.organization("acme").ReferenceID(directory.ReferenceUser, "again"); id != "" {
				t.Errorf("the invited user has the reference ID %q", id)
			}
		})
	}
}
