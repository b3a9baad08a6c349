package fsm

import (
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// moveTo gives somebody another address.
func moveTo(id directory.ResourceID, address string) *command.MoveUser {
	return &command.MoveUser{ID: id, UserFields: person(id, 0, address).UserFields}
}

// fifth is inviting at the fifth level, with ada, who was invited.
func fifth(t *testing.T) *ledger {
	l := inviting(t)
	l.do("", &command.RaiseLevel{Level: command.FifthLevel})
	l.do("acme", l.invited("ada", "ada@acme.example"))
	return l
}

// An open invitation goes to the new address, with what it gives, and its link is the only one that works.
func TestMoveUser_invited(t *testing.T) {
	l := fifth(t)
	link := func(address string, n int) *command.PutSetupLink {
		return &command.PutSetupLink{Email: address, Handle: "handle-" + address, Hash: number(n), Expires: l.now + 60*minute}
	}
	l.do("acme", link("ada@acme.example", 1))
	l.do("acme", moveTo("ada", "ada@else.example"))
	if _, ok := l.organization("acme").Credentials("ada@acme.example"); ok {
		t.Error("the link to the address before still works")
	}
	l.refuse("acme", link("ada@acme.example", 2), directory.KindForbidden)
	l.do("acme", link("ada@else.example", 3))
	l.wants("ada", "member", "payments administrator")
	if !l.open("ada") {
		t.Error("the invitation is over")
	}
	if told := l.messages(directory.MessageSetup); !strings.Contains(told, "ada@else.example") {
		t.Errorf("the new address gets no link: %q", told)
	}
	if told := l.messages(directory.MessageUserMoved); told != "" {
		t.Errorf("somebody who never came is told: %q", told)
	}
}

// The holder of the old address keeps nothing of the account: no session, no passkey.
func TestMoveUser_came(t *testing.T) {
	l := fifth(t)
	l.do("acme", &command.PutPasskey{Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}})
	session := l.signIn(0, 0)
	session.User = "ada"
	l.do("acme", session)
	l.do("acme", moveTo("ada", "lee@acme.example"))
	o := l.organization("acme")
	if _, ok := o.Credentials("ada@acme.example"); ok || l.fsm.View().Sessions() != 0 {
		t.Errorf("the address before has credentials: %t; %d sessions", ok, l.fsm.View().Sessions())
	}
	if told := l.messages(directory.MessageUserMoved); !strings.Contains(told, "ada@acme.example") {
		t.Errorf("the address before is not told: %q", told)
	}
	l.do("acme", person("next", directory.SourceInvited, "ada@acme.example"))
	if kind, user := l.organization("acme").AccountKind("ada@acme.example"); kind != directory.AccountInvited || user.ID != "next" {
		t.Errorf("the address is %s", kind)
	}
	l.wants("next", "member")
	l.wants("ada", "member", "payments administrator")
}

func TestMoveUser_refuses(t *testing.T) {
	l := fifth(t)
	l.root("root@acme.example")
	l.do("acme", person("bob", directory.SourceSCIM, "bob", "bob@acme.example"))
	l.do("acme", person("gone", directory.SourceSCIM, "gone@acme.example"))
	l.do("acme", &command.DeleteUser{ID: "gone"})
	l.do("acme", person("root", directory.SourceRoot, "root"))
	idle := person("idle", directory.SourceInvited, "idle@acme.example")
	idle.Active = false
	l.do("acme", idle)
	stale := moveTo("ada", "lee@acme.example")
	stale.ExpectVersion = 1
	two := moveTo("ada", "lee@acme.example")
	two.Emails = append(two.Emails, "other@acme.example")
	for name, test := range map[string]struct {
		change *command.MoveUser
		kind   directory.Kind
	}{
		"somebody's address":             {moveTo("ada", "bob@acme.example"), directory.KindConflict},
		"somebody's name":                {moveTo("ada", "idle@acme.example"), directory.KindConflict},
		"the root user's address":        {moveTo("ada", "root@acme.example"), directory.KindConflict},
		"ended by the identity provider": {moveTo("ada", "gone@acme.example"), directory.KindConflict},
		"of the root user":               {moveTo("root", "lee@acme.example"), directory.KindConflict},
		"of somebody deactivated":        {moveTo("idle", "lee@acme.example"), directory.KindConflict},
		"no address":                     {moveTo("ada", "lee"), directory.KindInvalid},
		"two addresses":                  {two, directory.KindInvalid},
		"somebody changed them":          {stale, directory.KindStale},
		"nobody":                         {moveTo("nobody", "lee@acme.example"), directory.KindNotFound},
	} {
		t.Run(name, func(t *testing.T) {
			l.refuse("acme", test.change, test.kind)
		})
	}
	l.wants("ada", "member", "payments administrator")
	l.do("acme", moveTo("ada", "lee@acme.example"))
}
