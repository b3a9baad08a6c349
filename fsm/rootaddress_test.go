package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// addressed returns the fields of an active user with a name and addresses.
func addressed(name string, addresses ...string) command.UserFields {
	return command.UserFields{Active: true, UserName: name, UserNameKey: name, Emails: addresses, Attributes: "{}"}
}

func (l *ledger) replacement(id directory.ResourceID, f command.UserFields) *command.ReplaceUser {
	user, _ := l.organization("acme").User(id)
	return &command.ReplaceUser{ID: id, ExpectVersion: user.Version, UserFields: f}
}

func TestRootAddress_isGivenToNoUser(t *testing.T) {
	l := rooted(t)
	l.do("", &command.RaiseLevel{Level: command.NinthLevel})
	l.do("acme", &command.CreateUser{ID: "former", Source: directory.SourceSCIM, UserFields: addressed(founder)})
	l.do("acme", &command.DeleteUser{ID: "former"})
	l.do("", &command.RaiseLevel{Level: command.TenthLevel})
	l.do("acme", &command.CreateUser{ID: "bo", Source: directory.SourceSCIM, UserFields: addressed("bo", "bo@acme.example", founder)})

	for _, f := range []command.UserFields{addressed(founder), addressed("ada", founder)} {
		for _, source := range []directory.Source{directory.SourceSCIM, directory.SourceInvited, directory.SourceJIT} {
			create := &command.CreateUser{ID: "ada", Source: source, UserFields: f}
			l.refuse("acme", create, directory.KindConflict)
			l.refuse("acme", &command.Import{Steps: []command.Payload{create}}, directory.KindConflict)
		}
		l.refuse("acme", l.replacement("bo", f), directory.KindConflict)
	}
	move := l.replacement("bo", addressed(founder, "other@acme.example"))
	l.refuse("acme", &command.MoveUser{ID: "bo", ExpectVersion: move.ExpectVersion, UserFields: move.UserFields}, directory.KindConflict)
	l.refuse("acme", &command.RestoreUser{ID: "former"}, directory.KindConflict)
	l.refuse("acme", l.move(founder, "bo@acme.example", 1), directory.KindConflict)

	l.do("acme", l.move(founder, shared, 2))
	l.do("acme", &command.RestoreUser{ID: "former"})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

// The operator can choose a user's address, for example when the root user's mailbox is lost.
func TestRootAddress_existingUserCanBeChanged(t *testing.T) {
	l := rooted(t)
	l.do("", &command.RaiseLevel{Level: command.TenthLevel})
	f := addressed("bo", "bo@acme.example")
	l.do("acme", &command.CreateUser{ID: "bo", Source: directory.SourceSCIM, UserFields: f})
	l.root("bo@acme.example")
	for _, active := range []bool{false, true} {
		f.Active, f.DisplayName = active, "Bo"
		l.do("acme", l.replacement("bo", f))
		if user, _ := l.organization("acme").User("bo"); user.Active != active {
			t.Errorf("active is %v, want %v", user.Active, active)
		}
	}
	l.do("acme", &command.DeleteUser{ID: "bo"})
}
