package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

// userFieldsWithEmails returns the fields of an active user with the given name and email addresses.
func userFieldsWithEmails(name string, addresses ...string) command.UserFields {
	return command.UserFields{Active: true, UserName: name, UserNameKey: name, Emails: addresses, Attributes: "{}"}
}

func (l *ledger) newReplaceUserCommand(id directory.ResourceID, f command.UserFields) *command.ReplaceUser {
	user, _ := l.organization("acme").User(id)
	return &command.ReplaceUser{ID: id, ExpectVersion: user.Version, UserFields: f}
}

func TestRootEmail_cannotBeAssignedToOtherUsers(t *testing.T) {
	l := newRootUserLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_11})
	l.mustApply("acme", &command.CreateUser{
		ID: "former", Source: directory.SourceSCIM, UserFields: userFieldsWithEmails(founder),
	})
	l.mustApply("acme", &command.DeleteUser{ID: "former"})
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	l.mustApply("acme", &command.CreateUser{
		ID: "bo", Source: directory.SourceSCIM, UserFields: userFieldsWithEmails("bo", "bo@acme.example", founder),
	})

	for _, f := range []command.UserFields{userFieldsWithEmails(founder), userFieldsWithEmails("ada", founder)} {
		for _, source := range []directory.Source{directory.SourceSCIM, directory.SourceInvited, directory.SourceJIT} {
			create := &command.CreateUser{ID: "ada", Source: source, UserFields: f}
			l.mustReject("acme", create, directory.KindConflict)
			l.mustReject("acme", &command.Import{Steps: []command.Payload{create}}, directory.KindConflict)
		}
		l.mustReject("acme", l.newReplaceUserCommand("bo", f), directory.KindConflict)
	}
	move := l.newReplaceUserCommand("bo", userFieldsWithEmails(founder, "other@acme.example"))
	l.mustReject("acme", &command.MoveUser{ID: "bo", ExpectVersion: move.ExpectVersion, UserFields: move.UserFields},
		directory.KindConflict)
	l.mustReject("acme", &command.RestoreUser{ID: "former"}, directory.KindConflict)
	l.mustReject("acme", l.newChangeRootEmailCommand(founder, "bo@acme.example", 1), directory.KindConflict)

	l.mustApply("acme", l.newChangeRootEmailCommand(founder, shared, 2))
	l.mustApply("acme", &command.RestoreUser{ID: "former"})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

// The operator can give the root user an email address that another user already has, for example if the root user's
// mailbox is lost. The other user can still be updated and deleted.
func TestRootEmail_userWithSameAddressCanBeUpdated(t *testing.T) {
	l := newRootUserLedger(t)
	l.mustApply("", &command.RaiseLevel{Level: levels.V0_19})
	f := userFieldsWithEmails("bo", "bo@acme.example")
	l.mustApply("acme", &command.CreateUser{ID: "bo", Source: directory.SourceSCIM, UserFields: f})
	l.setRootEmail("bo@acme.example")
	for _, active := range []bool{false, true} {
		f.Active, f.DisplayName = active, "Bo"
		l.mustApply("acme", l.newReplaceUserCommand("bo", f))
		if user, _ := l.organization("acme").User("bo"); user.Active != active {
			t.Errorf("active is %v, want %v", user.Active, active)
		}
	}
	l.mustApply("acme", &command.DeleteUser{ID: "bo"})
}
