package fsm

import (
	"testing"

	"domicile/fsm/command"
	"domicile/fsm/directory"
)

// Every command that revokes a user's access also ends the user's sessions in the same entry.
func TestSessions_endWhenAccessIsRevoked(t *testing.T) {
	for name, end := range map[string]command.Payload{
		"deactivated":         &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)},
		"deleted":             &command.DeleteUser{ID: userID(0)},
		"connection deleted":  &command.DeleteConnection{ID: "connection"},
		"organization closed": &command.DeleteOrganization{},
		"signed out":          &command.CloseSession{Hash: testHash(0)},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t).withAcme(1)
			open := l.newCommand("acme", l.signInCommand(0, 0))
			closing := l.newCommand("acme", end)
			if results := l.send(open, closing); results[0].Error != nil || results[1].Error != nil {
				t.Fatalf("results %+v", results)
			}
			if _, ok := l.fsm.View().Session(testHash(0)); ok || l.fsm.View().SessionCount() != 0 {
				t.Error("the session still exists")
			}
			if err := l.fsm.View().Check(); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestSessions_surviveUnrelatedChanges(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", l.signInCommand(0, 0))
	l.mustApply("acme", l.signInCommand(1, 1))
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, false)})
	if _, ok := l.fsm.View().Session(testHash(1)); !ok {
		t.Error("deactivating one user ended another's session")
	}
	l.mustReject("acme", l.signInCommand(0, 2), directory.KindForbidden)
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	if r := l.mustApply("other", &command.CloseSession{Hash: testHash(1)}); r.Changed {
		t.Error("one organization closed another's session")
	}
}

func TestOpenSession_evictsOldestSessionAtLimit(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", l.signInCommand(1, 1000))
	for n := range directory.MaxSessionsPerUser + 3 {
		l.now++
		l.mustApply("acme", l.signInCommand(0, n))
	}
	view := l.fsm.View()
	if got := view.SessionCount(); got != directory.MaxSessionsPerUser+1 {
		t.Errorf("%d sessions, want the per-user limit plus one of another user", got)
	}
	for n := range 3 {
		if _, ok := view.Session(testHash(n)); ok {
			t.Errorf("session %d should have been evicted by the limit", n)
		}
	}
}

// Expired sessions are removed from the ledger. Each log entry removes only a limited number of them.
func TestSessions_areDeletedAfterExpiry(t *testing.T) {
	l := newLedger(t).withAcme(10)
	for n := range 400 {
		l.mustApply("acme", l.signInCommand(n%10, n))
	}
	l.now += 3600_000_000
	l.mustApply("acme", &command.CloseSession{})
	if got := l.fsm.View().SessionCount(); got != 400-256 {
		t.Errorf("%d sessions after one entry, want %d", got, 400-256)
	}
	l.mustApply("acme", &command.CloseSession{})
	if got := l.fsm.View().SessionCount(); got != 0 {
		t.Errorf("%d sessions after two entries", got)
	}
	if l.fsm.View().IsTransactionUsed(testHash(0)) {
		t.Error("an expired transaction is still stored")
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestOpenSession_rejectsInvalidSignIns(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", &command.CreateUser{ID: "root", Source: directory.SourceRoot, UserFields: testUserFields(9, true)})
	l.mustApply("acme", l.signInCommand(0, 0))
	for name, c := range map[string]struct {
		change func(*command.OpenSession)
		want   directory.Kind
	}{
		"used transaction": {func(cmd *command.OpenSession) { cmd.Transaction = testHash(0) }, directory.KindReplayed},
		"expired transaction": {
			func(cmd *command.OpenSession) { cmd.TransactionExpiry = l.now - 1 }, directory.KindUnauthenticated,
		},
		"duplicate session hash":  {func(cmd *command.OpenSession) { cmd.Hash = testHash(0) }, directory.KindConflict},
		"other connection":        {func(cmd *command.OpenSession) { cmd.Connection = "elsewhere" }, directory.KindForbidden},
		"changed connection":      {func(cmd *command.OpenSession) { cmd.ConnectionVersion-- }, directory.KindForbidden},
		"unknown user":            {func(cmd *command.OpenSession) { cmd.User = "nobody" }, directory.KindForbidden},
		"root user":               {func(cmd *command.OpenSession) { cmd.User = "root" }, directory.KindForbidden},
		"another user's identity": {func(cmd *command.OpenSession) { cmd.Subject = string(userID(0)) }, directory.KindConflict},
	} {
		t.Run(name, func(t *testing.T) {
			cmd := l.signInCommand(1, 1)
			c.change(cmd)
			l.mustReject("acme", cmd, c.want)
		})
	}
	l.mustApply("acme", l.signInCommand(1, 1))
}

// A refused sign-in does not consume the sign-in transaction, so the user can try again.
func TestOpenSession_canBeRetriedAfterRefusal(t *testing.T) {
	l := newLedger(t).withAcme(1)
	cmd := l.signInCommand(0, 0)
	cmd.User = "nobody"
	l.mustReject("acme", cmd, directory.KindForbidden)
	l.mustApply("acme", l.signInCommand(0, 0))
	cmd = l.signInCommand(0, 1)
	cmd.Transaction = testHash(0)
	l.mustReject("acme", cmd, directory.KindReplayed)
}

func TestPutConnection_enforcesConstraints(t *testing.T) {
	l := newLedger(t).withAcme(0)
	l.mustApply("other", &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: "other"}})
	first := command.PutConnection{ID: "new", Issuer: "https://a.example", ClientID: "client", Enabled: true}
	expecting := first
	expecting.ExpectVersion = 1
	l.mustReject("acme", &expecting, directory.KindNotFound)
	version := l.mustApply("acme", &first).Version
	l.mustReject("other", &first, directory.KindConflict)
	expecting.ExpectVersion = version + 1
	l.mustReject("acme", &expecting, directory.KindStale)
	second := command.PutConnection{ID: "second", Issuer: "https://a.example", ClientID: "client"}
	l.mustReject("other", &second, directory.KindConflict)
	expecting.ExpectVersion, expecting.ClientID = version, "renamed"
	l.mustApply("acme", &expecting)
	l.mustApply("other", &second)
	if holder, _ := l.fsm.View().ConnectionByClient("https://a.example", "client"); holder.ID != "second" {
		t.Errorf("the freed client ID belongs to %s", holder.ID)
	}
}

func TestUserCommands_enforceConstraints(t *testing.T) {
	l := newLedger(t).withAcme(2)
	l.mustApply("acme", &command.CreateGroup{
		ID: "group", Source: directory.SourceSCIM, GroupFields: command.GroupFields{DisplayNameKey: "group"},
	})
	o := l.organization("acme")
	user, _ := o.User(userID(0))

	same := l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(0, true)})
	if same.Changed || same.Version != user.Version || same.Modified != user.Modified || same.Seq == user.Version {
		t.Errorf("a no-op replace returned %+v for version %d", same, user.Version)
	}
	l.mustReject("acme", createUserCommand(0), directory.KindConflict)
	l.mustReject("acme", &command.CreateUser{
		ID: "group", Source: directory.SourceSCIM, UserFields: testUserFields(7, true),
	}, directory.KindConflict)
	l.mustReject("acme", &command.CreateUser{
		ID: "new", Source: directory.SourceSCIM, UserFields: testUserFields(1, true),
	}, directory.KindConflict)
	l.mustReject("acme", &command.ReplaceUser{ID: userID(0), UserFields: testUserFields(1, true)}, directory.KindConflict)
	l.mustReject("acme", &command.ReplaceUser{ID: userID(0), ExpectVersion: 1, UserFields: testUserFields(0, true)},
		directory.KindStale)
	l.mustReject("acme", &command.ReplaceUser{ID: "nobody", UserFields: testUserFields(8, true)}, directory.KindNotFound)
	l.mustReject("acme", &command.DeleteUser{ID: userID(0), ExpectVersion: 1}, directory.KindStale)
	l.mustReject("acme", &command.DeleteUser{ID: "group"}, directory.KindNotFound)
	l.mustReject("nowhere", createUserCommand(5), directory.KindNotFound)

	twice := testUserFields(0, true)
	twice.Emails = []string{"shared@acme.example", "shared@acme.example"}
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: twice})
	twice.Emails = twice.Emails[:1]
	l.mustApply("acme", &command.ReplaceUser{ID: userID(0), UserFields: twice})
	other := testUserFields(1, true)
	other.Emails = append(other.Emails, "shared@acme.example")
	l.mustApply("acme", &command.ReplaceUser{ID: userID(1), UserFields: other})
	var found []directory.ResourceID
	for u := range l.organization("acme").UsersByEmail("shared@acme.example") {
		found = append(found, u.ID)
	}
	if len(found) != 2 || found[0] != userID(0) || found[1] != userID(1) {
		t.Errorf("users with the shared address: %v", found)
	}
}

func TestGroupCommands_enforceConstraints(t *testing.T) {
	l := newLedger(t).withAcme(3)
	group := func(id directory.ResourceID, members ...directory.ResourceID) *command.CreateGroup {
		return &command.CreateGroup{
			Source: directory.SourceSCIM,
			ID:     id, GroupFields: command.GroupFields{DisplayName: string(id), DisplayNameKey: string(id)}, Members: members,
		}
	}
	l.mustReject("acme", group("a", "nobody"), directory.KindInvalid)
	l.mustReject("acme", group("a", "a"), directory.KindInvalid)
	l.mustReject("acme", group(userID(0)), directory.KindConflict)
	inner := l.mustApply("acme", group("inner", userID(0), userID(1), userID(0)))
	outer := l.mustApply("acme", group("outer", "inner", userID(2)))

	delta := func(add, remove []directory.ResourceID) *command.UpdateGroup {
		return &command.UpdateGroup{ID: "inner", Mode: command.MembersDelta, Add: add, Remove: remove}
	}
	ids := func(ids ...directory.ResourceID) []directory.ResourceID { return ids }
	for name, g := range map[string]*command.UpdateGroup{
		"present member":    delta(ids(userID(0)), nil),
		"absent member":     delta(nil, ids(userID(2))),
		"unknown member":    delta(nil, ids("nobody")),
		"removed and added": delta(ids(userID(0)), ids(userID(0))),
		"same set":          {ID: "inner", Mode: command.MembersReplace, Add: ids(userID(1), userID(0), userID(1))},
		"same fields":       {ID: "inner", Fields: &command.GroupFields{DisplayName: "inner", DisplayNameKey: "inner"}},
		"kept members":      {ID: "inner", Mode: command.MembersKeep, Remove: ids(userID(0))},
	} {
		if r := l.mustApply("acme", g); r.Changed || r.Version != inner.Version {
			t.Errorf("%s: %+v, want a no-op at version %d", name, r, inner.Version)
		}
	}
	l.mustReject("acme", delta(ids("inner"), nil), directory.KindInvalid)
	l.mustReject("acme", delta(ids("nobody"), nil), directory.KindInvalid)
	l.mustReject("acme", &command.UpdateGroup{ID: "inner", Mode: 9}, directory.KindInvalid)
	l.mustReject("acme", &command.UpdateGroup{ID: "inner", ExpectVersion: 1}, directory.KindStale)
	l.mustReject("acme", &command.UpdateGroup{ID: "inner", Fields: &command.GroupFields{DisplayNameKey: "outer"}},
		directory.KindConflict)
	l.mustApply("acme", delta(ids("outer"), nil)) // cycles between groups are allowed

	deleted := l.mustApply("acme", &command.DeleteGroup{ID: "inner"})
	o := l.organization("acme")
	after, _ := o.Group("outer")
	if after.Version != deleted.Seq || after.Version == outer.Version || after.DisplayName != "outer" {
		t.Errorf("the group that lost a member is at version %d, want %d", after.Version, deleted.Seq)
	}
	if o.CountMembersUpTo(after.Number, 10) != 1 || o.CountMembersUpTo(after.Number, 0) != 0 {
		t.Errorf("outer has %d members, want 1", o.CountMembersUpTo(after.Number, 10))
	}
	userDeleted := l.mustApply("acme", &command.DeleteUser{ID: userID(2)})
	if after, _ := l.organization("acme").Group("outer"); after.Version != userDeleted.Seq {
		t.Errorf("the group that lost a user is at version %d, want %d", after.Version, userDeleted.Seq)
	}
	if err := l.fsm.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestOrganizationCommands_enforceConstraints(t *testing.T) {
	l := newLedger(t).withAcme(1)
	fields := func(slug string, domains ...string) command.OrganizationFields {
		return command.OrganizationFields{Slug: slug, Name: "Name", Domains: domains, Profile: directory.ProfileInterop}
	}
	l.mustReject("acme", &command.CreateOrganization{OrganizationFields: fields("new")}, directory.KindConflict)
	l.mustReject("new", &command.CreateOrganization{OrganizationFields: fields("acme")}, directory.KindConflict)
	l.mustReject("new", &command.CreateOrganization{OrganizationFields: fields("new", "acme.example")}, directory.KindConflict)
	l.mustReject("new", &command.UpdateOrganization{OrganizationFields: fields("new")}, directory.KindNotFound)
	l.mustReject("acme", &command.UpdateOrganization{ExpectVersion: 99, OrganizationFields: fields("acme")},
		directory.KindStale)
	l.mustApply("acme", &command.UpdateOrganization{OrganizationFields: fields("renamed", "renamed.example")})
	if r := l.mustApply("acme",
		&command.UpdateOrganization{OrganizationFields: fields("renamed", "renamed.example")}); r.Changed {
		t.Error("a no-op update reported a change")
	}
	l.mustApply("new", &command.CreateOrganization{OrganizationFields: fields("acme", "acme.example")})
	view := l.fsm.View()
	if o, ok := view.OrganizationBySlug("renamed"); !ok || o.Record().ID != "acme" || o.UserCount(directory.SourceSCIM) != 1 {
		t.Error("the renamed organization lost its ID or its users")
	}
	if o, ok := view.OrganizationByDomain("acme.example"); !ok || o.Record().ID != "new" {
		t.Error("the freed domain does not resolve to its new organization")
	}
	l.mustApply("acme", bearerTokenCommand("token", 1))
	l.mustApply("acme", &command.DeleteOrganization{})
	if _, ok := l.fsm.View().TokenByHash(testHash(1)); ok {
		t.Error("a token survived its organization")
	}
	if _, ok := l.fsm.View().ConnectionByClient("https://idp.example", "client"); ok {
		t.Error("a client ID survived its organization")
	}
	l.mustReject("acme", &command.DeleteOrganization{}, directory.KindNotFound)
}
