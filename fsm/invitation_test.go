package fsm

import (
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

const minute = directory.Time(60_000_000)

// inviting returns an organization at the fourth level with two teams, whose domain is acme.example.
func inviting(t *testing.T) *ledger {
	l := newLedger(t).acme(0)
	l.do("", &command.RaiseLevel{Level: command.FourthLevel})
	for _, team := range []directory.TeamID{"payments", "support"} {
		l.do("acme", &command.PutTeam{ID: team, TeamFields: directory.TeamFields{Name: string(team)}, NameKey: string(team)})
	}
	return l
}

// person is somebody with an address as user name.
func person(id directory.ResourceID, source directory.Source, address string, more ...string) *command.CreateUser {
	return &command.CreateUser{ID: id, Source: source, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, DisplayName: string(id), Emails: append([]string{address}, more...), Attributes: "{}",
	}}
}

// invited is somebody who was invited to payments, for an hour.
func (l *ledger) invited(id directory.ResourceID, address string, grants ...command.Grant) *command.CreateUser {
	p := person(id, directory.SourceInvited, address)
	p.Expires, p.Grants = l.now+60*minute, append(grants, command.Grant{Team: "payments", Role: directory.RoleAdministrator})
	return p
}

// places lists what somebody may do.
func (l *ledger) places(id directory.ResourceID) []string {
	l.Helper()
	o := l.organization("acme")
	user, ok := o.User(id)
	if !ok {
		return nil
	}
	access := o.Access(user, l.now)
	places := []string{string(access.Role)}
	for _, team := range access.Teams {
		places = append(places, fmt.Sprint(team.ID, " ", team.Role))
	}
	return places
}

func (l *ledger) wants(id directory.ResourceID, want ...string) {
	l.Helper()
	if got := l.places(id); !slices.Equal(got, want) {
		l.Errorf("%s has %q, want %q", id, got, want)
	}
	if err := l.fsm.View().Check(); err != nil {
		l.Error(err)
	}
}

func (l *ledger) open(id directory.ResourceID) bool {
	_, open := l.organization("acme").Invitation(id)
	return open
}

// When an invitation expires, the invited person is removed if they never signed in, and stays if they did.
func TestInvitations_end(t *testing.T) {
	accept := map[string]func(l *ledger){
		"signed in": func(l *ledger) {
			session := l.signIn(0, 0)
			session.User = "ada"
			l.do("acme", session)
		},
		"set up": func(l *ledger) {
			l.do("acme", &command.PutPasskey{Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}})
		},
		"handed over": func(l *ledger) {
			l.do("acme", &command.ConvertUsers{IDs: []directory.ResourceID{"ada"}, To: directory.SourceSCIM})
		},
	}
	for name, come := range accept {
		t.Run(name, func(t *testing.T) {
			l := inviting(t)
			l.do("acme", l.invited("ada", "ada@acme.example"))
			l.do("acme", l.invited("bob", "bob@acme.example"))
			l.wants("ada", "member", "payments administrator")
			come(l)
			if l.open("ada") || !l.open("bob") {
				t.Fatal("the invitation of somebody who came is open, or another one is not")
			}
			l.now += 60*minute - 1
			l.do("acme", &command.CloseSession{})
			l.wants("bob", "member", "payments administrator")
			l.now++
			l.do("acme", &command.CloseSession{})
			l.wants("ada", "member", "payments administrator")
			l.wants("bob")
			if o := l.organization("acme"); o.GrantCount() != 1 || state.DeletedUsers.Count(o) != 0 {
				t.Errorf("%d grants and %d deleted users are left", o.GrantCount(), state.DeletedUsers.Count(o))
			}
			l.do("acme", l.invited("bob", "bob@acme.example"))
		})
	}
}

// Where more end at once than an entry sweeps, those who are left cannot come any more.
func TestInvitations_overBeforeTheSweep(t *testing.T) {
	l := inviting(t)
	for i := range 300 {
		p := person(userID(i), directory.SourceInvited, fmt.Sprintf("user.%d@acme.example", i))
		p.Expires = l.now + minute
		l.do("acme", p)
	}
	l.now += minute
	late := directory.ResourceID("")
	session, passkey := l.signIn(0, 0), &command.PutPasskey{Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}}
	for user := range l.organization("acme").Users(directory.SourceInvited, 0) {
		late = max(late, user.ID)
	}
	session.User, passkey.Email = late, fmt.Sprintf("user.%s@acme.example", late[len("user-"):])
	results := l.send(l.command("acme", session), l.command("acme", passkey))
	if _, there := l.organization("acme").User(late); !there {
		t.Fatal("the entry swept all of them: the test shows nothing")
	}
	for _, r := range results {
		if directory.KindOf(r.Err()) != directory.KindForbidden {
			t.Errorf("somebody came after the end: %+v", r)
		}
	}
}

// A deleted person who is restored is still invited, and gone for good after the end.
func TestInvitations_deleted(t *testing.T) {
	l := inviting(t)
	l.do("acme", l.invited("ada", "ada@acme.example"))
	l.do("acme", &command.DeleteUser{ID: "ada"})
	l.do("acme", &command.RestoreUser{ID: "ada"})
	if l.wants("ada", "member", "payments administrator"); !l.open("ada") {
		t.Error("the invitation is lost")
	}
	l.do("acme", &command.DeleteUser{ID: "ada"})
	l.now += 60 * minute
	l.refuse("acme", &command.RestoreUser{ID: "ada"}, directory.KindNotFound)
	l.wants("ada")
	l.do("acme", l.invited("ada", "ada@acme.example"))
	l.do("acme", &command.DeleteUser{ID: "ada", Erase: true})
	if l.wants("ada"); l.open("ada") {
		t.Error("the invitation of an erased person is open")
	}
	l.do("acme", l.invited("ada", "ada@acme.example"))
	l.do("acme", &command.DeleteOrganization{})
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestInvitations_refused(t *testing.T) {
	l := inviting(t)
	for name, test := range map[string]struct {
		change func(*command.CreateUser)
		kind   directory.Kind
	}{
		"ended":          {func(p *command.CreateUser) { p.Expires = l.now }, directory.KindInvalid},
		"unknown team":   {func(p *command.CreateUser) { p.Grants = append(p.Grants, command.Grant{Team: "no", Role: "member"}) }, directory.KindNotFound},
		"role of a team": {func(p *command.CreateUser) { p.Grants[0].Role = "owner" }, directory.KindInvalid},
		"unknown role":   {func(p *command.CreateUser) { p.Grants = append(p.Grants, command.Grant{Role: "billing"}) }, directory.KindInvalid},
		"override":       {func(p *command.CreateUser) { p.Grants[0].Override = true }, directory.KindConflict},
		"many":           {func(p *command.CreateUser) { p.Grants = make([]command.Grant, directory.MaxGrantsBatch+1) }, directory.KindTooLarge},
	} {
		t.Run(name, func(t *testing.T) {
			p := l.invited("ada", "ada@acme.example")
			test.change(p)
			l.refuse("acme", p, test.kind)
			if o := l.organization("acme"); o.GrantCount() != 0 || o.UserCount(directory.SourceInvited) != 0 {
				t.Error("a refusal wrote")
			}
		})
	}
}

func TestSendInvitation(t *testing.T) {
	l := inviting(t)
	l.do("acme", l.invited("ada", "ada@acme.example"))
	l.do("acme", l.invited("bob", "bob@acme.example"))
	mails := func() (n int) {
		for message := range l.fsm.View().Messages() {
			if message.Kind == directory.MessageSetup && message.Subject == "ada@acme.example" {
				n++
			}
		}
		return n
	}
	sent := l.now
	l.now += minute
	again := &command.SendInvitation{ID: "ada", ExpectSent: sent, Expires: l.now + 120*minute}
	l.do("acme", again)
	l.refuse("acme", again, directory.KindStale)
	if mails() != 2 {
		t.Errorf("%d mails, want the first and one more", mails())
	}
	l.refuse("acme", &command.SendInvitation{ID: "ada", Expires: l.now}, directory.KindInvalid)
	l.refuse("acme", &command.SendInvitation{ID: "nobody"}, directory.KindNotFound)
	l.now += 60 * minute
	l.do("acme", &command.SendInvitation{ID: "ada"})
	l.wants("ada", "member", "payments administrator")
	l.wants("bob")
	l.do("acme", &command.PutPasskey{Email: "ada@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}})
	l.refuse("acme", &command.SendInvitation{ID: "ada"}, directory.KindConflict)
}

// The identity provider's user takes the place of a person who never came, and gets what they were given.
func TestInvitations_makeWay(t *testing.T) {
	owner := command.Grant{Role: directory.RoleOwner}
	for name, test := range map[string]struct {
		invited     *command.CreateUser
		provisioned *command.CreateUser
		want        []string
	}{
		"by name":    {person("", 0, "ada@acme.example"), person("new", directory.SourceSCIM, "ada@acme.example"), []string{"owner", "payments administrator"}},
		"by address": {person("", 0, "ada@acme.example"), person("new", directory.SourceSCIM, "ada", "ada@acme.example"), []string{"owner", "payments administrator"}},
		"a guest":    {person("", 0, "ada@else.example"), person("new", directory.SourceSCIM, "ada", "ada@else.example"), []string{"member", "payments administrator"}},
		"another":    {person("", 0, "ada@acme.example"), person("new", directory.SourceSCIM, "adam", "adam@acme.example"), []string{"member"}},
	} {
		t.Run(name, func(t *testing.T) {
			l := inviting(t)
			l.do("acme", l.invited("ada", test.invited.UserName, owner))
			l.do("acme", test.provisioned)
			l.wants("new", test.want...)
			if _, there := l.organization("acme").User("ada"); there != (name == "another") {
				t.Errorf("the invited person is there: %t", there)
			}
			l.now += 60 * minute
			l.do("acme", &command.CloseSession{})
			l.wants("new", test.want...)
		})
	}
}

func TestInvitations_makeWay_once(t *testing.T) {
	l := inviting(t)
	l.do("acme", l.invited("ada", "ada@acme.example"))
	second := l.invited("ada-2", "lovelace@acme.example", command.Grant{Team: "support", Role: directory.RoleMember})
	second.Grants[1].Role = directory.RoleMember
	l.do("acme", second)
	l.do("acme", l.invited("bob", "bob@acme.example"))
	l.do("acme", &command.PutPasskey{Email: "bob@acme.example", Handle: "handle", Passkey: directory.Passkey{ID: "key", PublicKey: "public"}})
	l.refuse("acme", person("new-bob", directory.SourceSCIM, "bob@acme.example"), directory.KindConflict)
	// Both invitations were the same person's; the higher role wins.
	l.do("acme", person("new", directory.SourceSCIM, "ada@acme.example", "lovelace@acme.example"))
	l.wants("new", "member", "payments administrator", "support member")
	l.refuse("acme", person("newer", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
	if count := l.organization("acme").UserCount(directory.SourceInvited); count != 1 {
		t.Errorf("%d invited people are left, want bob", count)
	}
}

// What the provider ended is begun again by an owner only, and without what was before.
func TestInvitations_afterTheProvider(t *testing.T) {
	for name, test := range map[string]struct {
		end  func(l *ledger)
		lost directory.Time // how long after it an owner is not asked any more; 0: always
	}{
		"deactivated": {func(l *ledger) {
			gone := person("", 0, "ada@acme.example", "lovelace@acme.example").UserFields
			gone.Active = false
			l.do("acme", &command.ReplaceUser{ID: "ada", UserFields: gone})
		}, 0},
		"deleted": {func(l *ledger) { l.do("acme", &command.DeleteUser{ID: "ada"}) }, directory.ReturnLife},
	} {
		t.Run(name, func(t *testing.T) {
			l := inviting(t)
			l.do("acme", person("ada", directory.SourceSCIM, "ada@acme.example", "lovelace@acme.example"))
			l.do("acme", &command.ChangeGrants{Put: []command.Grant{{User: "ada", Team: "support", Role: directory.RoleMember}}})
			l.do("acme", l.invited("other", "lovelace@acme.example"))
			l.refuse("acme", l.invited("again", "ada@acme.example"), directory.KindConflict) // she is there
			test.end(l)
			l.wants("other")
			again := l.invited("again", "ada@acme.example")
			l.refuse("acme", again, directory.KindConflict)
			l.refuse("acme", l.invited("other", "lovelace@acme.example"), directory.KindConflict)
			if test.lost != 0 {
				l.now += test.lost
				l.do("acme", l.invited("again", "ada@acme.example"))
				return
			}
			again.Confirmed = true
			l.do("acme", again)
			l.wants("again", "member", "payments administrator")
			if _, kept := l.organization("acme").DeletedUser("ada"); !kept {
				t.Error("the person before cannot be restored")
			}
			l.do("acme", person("back", directory.SourceSCIM, "ada@acme.example"))
			l.wants("back", "member", "payments administrator")
		})
	}
}

// A ledger of an older level knows no invitations: names stay taken, and nobody goes.
func TestInvitations_olderLevel(t *testing.T) {
	l := newLedger(t).acme(0)
	l.do("acme", person("ada", directory.SourceInvited, "ada@acme.example"))
	l.refuse("acme", person("new", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
	if l.open("ada") {
		t.Error("there is an invitation")
	}
	l.do("", &command.RaiseLevel{Level: command.FourthLevel})
	l.refuse("acme", person("new", directory.SourceSCIM, "ada@acme.example"), directory.KindConflict)
}
