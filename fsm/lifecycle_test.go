package fsm

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
)

func TestRestoreUser(t *testing.T) {
	l := newLedger(t).withAcme(2)
	group := func(id directory.ResourceID) *command.CreateGroup {
		return &command.CreateGroup{
			ID: id, Source: directory.SourceSCIM, Members: userIDs(0, 2),
			GroupFields: command.GroupFields{DisplayName: string(id), DisplayNameKey: string(id)},
		}
	}
	l.mustApply("acme", group("stays"))
	l.mustApply("acme", group("goes"))
	l.mustApply("acme", l.signInCommand(0, 0))
	before, _ := l.organization("acme").User(userID(0))
	l.now++
	deleted := l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	record, ok := l.organization("acme").DeletedUser(userID(0))
	if !ok || record.Deleted != l.now || record.Expires != l.now+directory.DeletedRetention ||
		record.Seq != deleted.Seq || record.Actor != "operator" {
		t.Fatalf("deleted user %+v", record)
	}
	if _, found := l.organization("acme").UserByName(before.UserNameKey); found || l.fsm.View().SessionCount() != 0 {
		t.Error("the deleted user can still be found, or is signed in")
	}
	l.mustApply("acme", &command.DeleteGroup{ID: "goes"})
	l.fsm = cloneViaSnapshot(t, l.fsm)

	taken := createUserCommand(0)
	l.mustReject("acme", taken, directory.KindConflict) // a deleted user's ID cannot be reused
	taken.ID = "other"
	l.mustApply("acme", taken)
	l.mustReject("acme", &command.RestoreUser{ID: userID(0)}, directory.KindConflict) // another user has taken the name
	l.mustApply("acme", &command.DeleteUser{ID: "other", Erase: true})
	if _, ok := l.organization("acme").DeletedUser("other"); ok {
		t.Error("an erased user was kept")
	}
	l.now++
	restored := l.mustApply("acme", &command.RestoreUser{ID: userID(0)})
	after, ok := l.organization("acme").User(userID(0))
	if !ok {
		t.Fatal("the user was not restored")
	}
	want := *before
	want.Version, want.Modified = restored.Seq, l.now
	if fmt.Sprint(*after) != fmt.Sprint(want) || restored.Created != before.Created {
		t.Errorf("restored user = %+v, want %+v", *after, want)
	}
	l.assertMembers("stays", userID(0), userID(1))
	if g, _ := l.organization("acme").Group("stays"); g.Version != restored.Seq {
		t.Errorf("the group is at version %d, want %d", g.Version, restored.Seq)
	}
	l.mustReject("acme", &command.RestoreUser{ID: userID(0)}, directory.KindNotFound)
	l.mustApply("acme", l.signInCommand(0, 1)) // the deletion unlinked the identity, so this sign-in links it again
}

func TestEraseUser(t *testing.T) {
	l := newLedger(t).withAcme(1)
	l.mustReject("acme", &command.EraseUser{ID: userID(0)}, directory.KindNotFound)
	l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
	l.mustApply("acme", &command.EraseUser{ID: userID(0)})
	l.mustReject("acme", &command.RestoreUser{ID: userID(0)}, directory.KindNotFound)
	l.mustApply("acme", createUserCommand(0))
}

// Deleted users are removed after the retention period, unless the organization's policy is to keep them.
func TestDeletedUsers_expire(t *testing.T) {
	for policy, want := range map[directory.DeletePolicy]int{directory.PolicyDelete: 0, directory.PolicyDeactivate: 1} {
		l := newLedger(t).withAcme(1)
		l.mustApply("acme", &command.UpdateOrganization{
			OrganizationFields: command.OrganizationFields{Slug: "acme", DeletePolicy: policy},
		})
		l.mustApply("acme", &command.DeleteUser{ID: userID(0)})
		l.now += directory.DeletedRetention - 1
		l.mustApply("acme", &command.CloseSession{})
		if got := state.DeletedUsers.Count(l.organization("acme")); got != 1 {
			t.Errorf("policy %s: %d deleted users before expiry, want 1", policy, got)
		}
		l.now++
		l.mustApply("acme", &command.CloseSession{})
		if got := state.DeletedUsers.Count(l.organization("acme")); got != want {
			t.Errorf("policy %s: %d deleted users after expiry, want %d", policy, got, want)
		}
	}
}

func TestConvertUsers_enforcesConversionRules(t *testing.T) {
	l := newLedger(t).withAcme(1)
	l.mustApply("acme", &command.CreateUser{
		ID: "invited", Source: directory.SourceInvited, UserFields: testUserFields(8, true),
	})
	l.mustApply("acme", &command.CreateUser{ID: "root", Source: directory.SourceRoot, UserFields: testUserFields(9, true)})
	to := func(source directory.Source, ids ...directory.ResourceID) *command.ConvertUsers {
		return &command.ConvertUsers{IDs: ids, To: source}
	}
	l.mustReject("nowhere", to(directory.SourceSCIM), directory.KindNotFound)
	l.mustReject("acme", to(directory.SourceRoot, "invited"), directory.KindInvalid)
	l.mustReject("acme", to(0, "invited"), directory.KindInvalid)
	l.mustReject("acme", to(directory.SourceSCIM, "invited", "root"), directory.KindInvalid)
	l.mustReject("acme", to(directory.SourceSCIM, "invited", "nobody"), directory.KindInvalid)
	l.mustReject("acme", to(directory.SourceSCIM, make([]directory.ResourceID, directory.MaxConvert+1)...),
		directory.KindTooLarge)
	if n := l.organization("acme").UserCount(directory.SourceInvited); n != 1 {
		t.Errorf("%d invited users after the rejected commands, want 1", n)
	}
	scim, _ := l.organization("acme").User(userID(0))
	result := l.mustApply("acme", to(directory.SourceSCIM, "invited", userID(0), "invited"))
	o := l.organization("acme")
	converted, _ := o.User("invited")
	untouched, _ := o.User(userID(0))
	if converted.Source != directory.SourceSCIM || converted.Version != result.Seq || untouched.Version != scim.Version {
		t.Errorf("users are %+v and %+v", converted, untouched)
	}
	if r := l.mustApply("acme", to(directory.SourceSCIM, "invited")); r.Changed {
		t.Error("converting an already converted user reported a change")
	}
	l.mustApply("acme", to(directory.SourceInvited, "invited"))
	if err := l.fsm.View().Check(); err != nil || o.UserCount(directory.SourceSCIM) != 2 {
		t.Errorf("%d SCIM users (%v)", o.UserCount(directory.SourceSCIM), err)
	}
}

// createNamedUserCommand returns a command that creates a user whose SCIM document contains the user name.
func createNamedUserCommand(id directory.ResourceID, name string, emails ...string) *command.CreateUser {
	return &command.CreateUser{ID: id, Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: name, UserNameKey: strings.ToLower(name), ExternalID: "ext", DisplayName: "Name",
		Emails:     emails,
		Attributes: fmt.Sprintf(`{"externalId":"ext","userName":%q,"displayName":"Name"}`, name),
	}}
}

func TestRenameUsers(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", createNamedUserCommand("a", "Bob@acme.example", "ann@acme.example", "shared@acme.example"))
	l.mustApply("acme", createNamedUserCommand("b", "Ann@acme.example", "bob@acme.example", "shared@acme.example"))
	unchanged := l.mustApply("acme", createNamedUserCommand("c", "cleo@acme.example", "cleo@acme.example"))
	l.mustApply("acme", l.newCommand("acme", &command.CreateGroup{
		ID: "group", Source: directory.SourceSCIM, Members: []directory.ResourceID{"a", "b", "c"},
	}).Payload)
	result := l.mustApply("acme", &command.RenameUsers{})
	l.fsm = cloneViaSnapshot(t, l.fsm)
	o := l.organization("acme")
	for id, want := range map[directory.ResourceID]string{
		"a": "ann@acme.example", "b": "bob@acme.example", "c": "cleo@acme.example",
	} {
		u, _ := o.User(id)
		holder, _ := o.UserByName(want)
		document := fmt.Sprintf(`{"externalId":"ext","userName":%q,"displayName":"Name"}`, want)
		if u.UserName != want || holder != u || u.Attributes.Text() != document || u.ExternalID != "ext" {
			t.Errorf("user %s is %+v", id, u)
		}
		if version := u.Version; version != result.Seq && (id != "c" || version != unchanged.Version) {
			t.Errorf("user %s is at version %d", id, version)
		}
	}
	l.assertMembers("group", "a", "b", "c")
	if r := l.mustApply("acme", &command.RenameUsers{}); r.Changed {
		t.Error("renaming again changed something")
	}
	l.mustReject("nowhere", &command.RenameUsers{}, directory.KindNotFound)
}

func TestRenameUsers_rejectsNameCollisions(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("acme", createNamedUserCommand("keeper", "keeper@acme.example"))
	for i := range 7 {
		l.mustApply("acme", createNamedUserCommand(userID(i), fmt.Sprint("name-", i), "keeper@acme.example"))
	}
	r := l.send(l.newCommand("acme", &command.RenameUsers{}))[0]
	if r.Error == nil || r.Error.Kind != directory.KindConflict || strings.Count(r.Error.Detail, "keeper@") != 5 ||
		!strings.Contains(r.Error.Detail, "7 user names are already taken") ||
		!strings.Contains(r.Error.Detail, "and 2 more") {
		t.Errorf("result %+v", r)
	}
	n := 0
	for range l.organization("acme").UsersByNamePrefix("name-") {
		n++
	}
	if n != 7 {
		t.Errorf("%d users kept their names, want 7", n)
	}
}

// BenchmarkRenameUsers renames 100,000 users in one command.
func BenchmarkRenameUsers(b *testing.B) {
	const size = 100_000
	l := newBenchLedger(b, size)
	document := `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"userName":"x","title":"` +
		strings.Repeat("x", 800) + `"}`
	for n := 0; b.Loop(); n++ {
		b.StopTimer()
		l.applyEntries(l.encodeBenchEntries(size, 64, func(i int) command.Payload {
			u := benchUserCommand(i)
			u.Emails = []string{fmt.Sprintf("renamed-%d-%d@customer.example", n, i)}
			u.Attributes = document
			return &command.ReplaceUser{ID: u.ID, UserFields: u.UserFields}
		}))
		b.StartTimer()
		l.applyEntries(l.encodeBenchEntries(1, 1, func(int) command.Payload { return &command.RenameUsers{} }))
	}
	b.StopTimer()
	o, _ := l.fsm.View().Organization("organization-00000000-0000-0000-0000")
	for range o.UsersByNamePrefix("firstname") {
		b.Fatal("a user kept its name")
	}
}
