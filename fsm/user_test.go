package fsm

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// newChangeUserEmailCommand returns a command that changes a user's email address.
func newChangeUserEmailCommand(id directory.ResourceID, address string) *command.MoveUser {
	return &command.MoveUser{ID: id, UserFields: createUserWithEmailCommand(id, 0, address).UserFields}
}

// newEmailChangeLedger is like newInvitationLedger, but raises the ledger to level 5 and invites the user ada.
func newEmailChangeLedger(t *testing.T) *ledger {
	l := newInvitationLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_5})
	l.mustApply("acme", l.invitationCommand("ada", "ada@acme.example"))
	return l
}

// A pending invitation and its grants move to the new email address. Afterward, only enrollment links for the new
// address are valid.
func TestChangeUserEmail_transfersPendingInvitation(t *testing.T) {
	l := newEmailChangeLedger(t)
	link := func(address string, n int) *command.PutSetupLink {
		return &command.PutSetupLink{Email: address, Handle: "handle-" + address, Hash: testHash(n), Expires: l.now + 60*minute}
	}
	l.mustApply("acme", link("ada@acme.example", 1))
	l.mustApply("acme", newChangeUserEmailCommand("ada", "ada@else.example"))
	if _, ok := l.organization("acme").Credentials("ada@acme.example"); ok {
		t.Error("the link for the old address still works")
	}
	l.mustReject("acme", link("ada@acme.example", 2), directory.KindForbidden)
	l.mustApply("acme", link("ada@else.example", 3))
	l.assertAccess("ada", "member", "payments administrator")
	if !l.hasPendingInvitation("ada") {
		t.Error("the invitation is no longer open")
	}
	if messages := l.formatMessages(directory.MessageSetup); !strings.Contains(messages, "ada@else.example") {
		t.Errorf("no link was sent to the new address: %q", messages)
	}
	if messages := l.formatMessages(directory.MessageUserEmailChanged); messages != "" {
		t.Errorf("a user who never signed in was notified: %q", messages)
	}
}

// The old email address can no longer be used to access the account. Existing sessions and passkeys are revoked.
func TestChangeUserEmail_locksOutOldAddress(t *testing.T) {
	l := newEmailChangeLedger(t)
	l.mustApply("acme", &command.PutPasskey{
		Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"},
	})
	session := l.signInCommand(0, 0)
	session.User = "ada"
	l.mustApply("acme", session)
	l.mustApply("acme", newChangeUserEmailCommand("ada", "lee@acme.example"))
	o := l.organization("acme")
	if _, ok := o.Credentials("ada@acme.example"); ok || l.fsm.View().SessionCount() != 0 {
		t.Errorf("old address has credentials = %t; %d sessions", ok, l.fsm.View().SessionCount())
	}
	if messages := l.formatMessages(directory.MessageUserEmailChanged); !strings.Contains(messages, "ada@acme.example") {
		t.Errorf("the old address was not notified: %q", messages)
	}
	l.mustApply("acme", createUserWithEmailCommand("next", directory.SourceInvited, "ada@acme.example"))
	if kind, user := l.organization("acme").AccountKind("ada@acme.example"); kind != directory.AccountInvited ||
		user.ID != "next" {
		t.Errorf("the old address has account kind %s", kind)
	}
	l.assertAccess("next", "member")
	l.assertAccess("ada", "member", "payments administrator")
}

func TestReplaceUser_endsSessionsIfAnInvitedUsersAddressChanges(t *testing.T) {
	l := newEmailChangeLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_41})
	session := l.signInCommand(0, 0)
	session.User = "ada"
	l.mustApply("acme", session)
	renamed := newChangeUserEmailCommand("ada", "ada@acme.example").UserFields
	renamed.DisplayName = "Ada Lee"
	l.mustApply("acme", &command.ReplaceUser{ID: "ada", UserFields: renamed})
	if l.fsm.View().SessionCount() != 1 {
		t.Fatal("a new display name ended the session")
	}
	l.mustApply("acme", &command.ReplaceUser{ID: "ada", UserFields: newChangeUserEmailCommand("ada", "lee@acme.example").UserFields})
	if l.fsm.View().SessionCount() != 0 {
		t.Error("the session of the previous address still exists")
	}
}

func TestChangeUserEmail_rejectsInvalidChanges(t *testing.T) {
	l := newEmailChangeLedger(t)
	l.setRootEmail("root@acme.example")
	l.mustApply("acme", createUserWithEmailCommand("bob", directory.SourceSCIM, "bob", "bob@acme.example"))
	l.mustApply("acme", createUserWithEmailCommand("gone", directory.SourceSCIM, "gone@acme.example"))
	l.mustApply("acme", &command.DeleteUser{ID: "gone"})
	l.mustApply("acme", createUserWithEmailCommand("root", directory.SourceRoot, "root"))
	idle := createUserWithEmailCommand("idle", directory.SourceInvited, "idle@acme.example")
	idle.Active = false
	l.mustApply("acme", idle)
	stale := newChangeUserEmailCommand("ada", "lee@acme.example")
	stale.ExpectVersion = 1
	two := newChangeUserEmailCommand("ada", "lee@acme.example")
	two.Emails = append(two.Emails, "other@acme.example")
	for name, test := range map[string]struct {
		change *command.MoveUser
		kind   directory.Kind
	}{
		"another user's address":       {newChangeUserEmailCommand("ada", "bob@acme.example"), directory.KindConflict},
		"another user's name":          {newChangeUserEmailCommand("ada", "idle@acme.example"), directory.KindConflict},
		"the root user's address":      {newChangeUserEmailCommand("ada", "root@acme.example"), directory.KindConflict},
		"deprovisioned user's address": {newChangeUserEmailCommand("ada", "gone@acme.example"), directory.KindConflict},
		"root user":                    {newChangeUserEmailCommand("root", "lee@acme.example"), directory.KindConflict},
		"deactivated user":             {newChangeUserEmailCommand("idle", "lee@acme.example"), directory.KindConflict},
		"no address":                   {newChangeUserEmailCommand("ada", "lee"), directory.KindInvalid},
		"two addresses":                {two, directory.KindInvalid},
		"stale version":                {stale, directory.KindStale},
		"nobody":                       {newChangeUserEmailCommand("nobody", "lee@acme.example"), directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l.mustReject("acme", test.change, test.kind)
		})
	}
	l.assertAccess("ada", "member", "payments administrator")
	l.mustApply("acme", newChangeUserEmailCommand("ada", "lee@acme.example"))
}
