package state

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/dedup"
	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/tree"
	"domicile/fsm/wire"
)

var testIdentity = Identity{Region: "eu", Cluster: "cluster-1"}

// newSampleState returns a state that is filled with sample records. It also returns the state's only organization.
func newSampleState(t testing.TB) (*State, *Organization) {
	t.Helper()
	s := New(testIdentity)
	s.BeginEntry(1000)
	s.NextSeq()
	s.PutOrganization(&directory.Organization{
		ID: "acme", OrganizationFields: directory.OrganizationFields{
			Slug: "acme", Domains: []string{"acme.example"}, BreakGlass: []string{"glass@acme.example"},
		}, Version: 1,
	})
	o, ok := s.WritableOrganization("acme")
	if !ok {
		t.Fatal("no organization")
	}
	for i := range 5 {
		name := fmt.Sprintf("user-%d", i)
		o.PutUser(nil, &directory.User{
			Source: directory.SourceSCIM,
			ID:     directory.ResourceID(name), Number: o.NextNumber(), Active: true, UserNameKey: name, ExternalID: "shared",
			Emails: []string{name + "@acme.example", "all@acme.example"},
		})
	}
	for i := range 3 {
		name := fmt.Sprintf("group-%d", i)
		o.PutGroup(nil, &directory.Group{
			Source: directory.SourceSCIM,
			ID:     directory.ResourceID(name), Number: o.NextNumber(), DisplayNameKey: name, ExternalID: "shared",
		})
	}
	o.AddMember(6, 1, 0)
	o.AddMember(6, 7, 0)
	o.AddMember(7, 2, 0)
	addProvisioningData(s, o)
	addLifecycleData(s, o)
	s.PutConnection(o, &directory.Connection{ID: "connection", Organization: "acme", Issuer: "https://idp", ClientID: "client"})
	addConnectionData(s, o)
	Links.Put(o, &directory.Link{Connection: "connection", Issuer: "https://idp", Subject: "s", User: "user-0",
		Account: directory.Account{Email: "new@acme.example", Outdated: "user-0@acme.example"},
	})
	RetiredLinks.Put(o, &directory.RetiredLink{Link: directory.Link{
		Connection: "gone", Issuer: "https://idp", Subject: "s", User: "user-0",
		Account: directory.Account{Other: directory.AccountID{Source: "oid", Subject: "o"}, Email: "user-0@acme.example"},
	}})
	formerNames.Put(o, &directory.FormerName{User: "user-0", Name: "former"})
	erasedUsers.Put(s, &directory.ErasedUser{User: "somebody", At: 900})
	tombstones.Put(s, &directory.Tombstone{Organization: "gone", Deleted: 900, Active: []directory.Number{1}})
	APIs.Put(s, &directory.API{ID: "api", Identifier: "urn:api"})
	MachineClients.Put(o, &directory.MachineClient{ID: "machine", Organization: "acme"})
	o.ConfirmGroups("connection", 1, 9999)
	dailyActivity.Put(o, &directory.DailyActivity{Organization: "acme"})
	activityStart.Put(o, new(directory.Time(900)))
	former, _ := o.User("user-4")
	o.PutBlock(&directory.User{ID: "erased", ExternalID: "blocked"})
	unconfirmed := *former
	unconfirmed.Restrictions = directory.Unconfirmed
	o.PutUser(former, &unconfirmed)
	o.PutAbsence(&directory.Absence{Former: former, Asked: 900})
	o.PutHold(&directory.Hold{Organization: "acme", ID: "hold", Last: 900})
	RetiredCredentials.Put(o, &directory.RetiredCredential{Organization: "acme", Hash: directory.Hash{9}, Retired: 900})
	Freezes.Put(s, &directory.Freeze{Organization: "going", Seq: 1, Expires: 9999})
	Moves.Put(s, &directory.Move{Organization: "away", State: directory.MoveLeft, Modified: 900, ReferenceID: "7"})
	ArchiveParts.Put(s, &directory.ArchivePart{Organization: "coming", Content: "part", Expires: 9999})
	Sessions.Put(o, &directory.Session{
		ID: "session", Hash: directory.Hash{2}, Organization: "acme", User: "user-0", UserNumber: 1,
		Connection: "connection", Expires: 9999,
	})
	addSessionData(s, o)
	s.AppendSignIn(o, &directory.SignIn{
		Seq: 1, At: 1000, Method: directory.SignInLocal, Reason: "code_wrong", User: "user-4", Email: "user-4@acme.example",
	})
	addAccessData(s, o)
	o.PutReference(directory.Reference{Kind: directory.ReferenceUser, ID: "user-3", Value: "42"})
	Imports.Put(o, &directory.ImportRecord{Organization: o.record.ID, ID: "user-3", SCIMID: "4711"})
	SCIMPaths.Put(o, &directory.SCIMPath{Path: "/scim/v2"})
	s.MarkTransactionUsed(directory.Hash{3}, 5000)
	s.StoreResult(dedup.Result{ID: [16]byte{4}, Deadline: 6000, Result: "result"})
	return s, o
}

func joinIDs[T any](seq iter.Seq[T], id func(T) directory.ResourceID) string {
	var list []string
	for item := range seq {
		list = append(list, string(id(item)))
	}
	return strings.Join(list, " ")
}

func userID(u *directory.User) directory.ResourceID   { return u.ID }
func groupID(g *directory.Group) directory.ResourceID { return g.ID }

func TestOrganizationQueries_returnStoredRecords(t *testing.T) {
	_, o := newSampleState(t)
	for name, c := range map[string]struct{ got, want string }{
		"users": {
			joinIDs(o.UsersBySource(directory.SourceSCIM, 0), userID), "user-0 user-1 user-2 user-3 user-4",
		},
		"users from the third":        {joinIDs(o.UsersBySource(directory.SourceSCIM, 2), userID), "user-2 user-3 user-4"},
		"users past the end":          {joinIDs(o.UsersBySource(directory.SourceSCIM, 5), userID), ""},
		"users from a negative index": {joinIDs(o.UsersBySource(directory.SourceSCIM, -1), userID), ""},
		"users after number 3":        {joinIDs(o.UsersAfter(directory.SourceSCIM, 3), userID), "user-3 user-4"},
		"users after number 0": {
			joinIDs(o.UsersAfter(directory.SourceSCIM, 0), userID), "user-0 user-1 user-2 user-3 user-4",
		},
		"users after the last":       {joinIDs(o.UsersAfter(directory.SourceSCIM, math.MaxUint32), userID), ""},
		"users by prefix":            {joinIDs(o.UsersByNamePrefix("user-"), userID), "user-0 user-1 user-2 user-3 user-4"},
		"users by whole name":        {joinIDs(o.UsersByNamePrefix("user-3"), userID), "user-3"},
		"users by unknown prefix":    {joinIDs(o.UsersByNamePrefix("v"), userID), ""},
		"users by external id":       {joinIDs(o.UsersByExternalID("shared"), userID), "user-0 user-1 user-2 user-3 user-4"},
		"users by empty external ID": {joinIDs(o.UsersByExternalID(""), userID), ""},
		"users by unique email":      {joinIDs(o.UsersByEmail("user-4@acme.example"), userID), "user-4"},
		"users by shared email": {
			joinIDs(o.UsersByEmail("all@acme.example"), userID), "user-0 user-1 user-2 user-3 user-4",
		},
		"users by partial email":     {joinIDs(o.UsersByEmail("all"), userID), ""},
		"groups":                     {joinIDs(o.GroupsBySource(directory.SourceSCIM, 1), groupID), "group-1 group-2"},
		"groups after":               {joinIDs(o.GroupsAfter(directory.SourceSCIM, 7), groupID), "group-2"},
		"groups after the last":      {joinIDs(o.GroupsAfter(directory.SourceSCIM, math.MaxUint32), groupID), ""},
		"groups by prefix":           {joinIDs(o.GroupsByNamePrefix("group-"), groupID), "group-0 group-1 group-2"},
		"groups by external id":      {joinIDs(o.GroupsByExternalID("shared"), groupID), "group-0 group-1 group-2"},
		"members":                    {fmt.Sprint(slices.Collect(o.MembersOf(6))), "[1 7]"},
		"groups of a member":         {fmt.Sprint(slices.Collect(o.GroupsOf(7))), "[6]"},
		"members of a missing group": {fmt.Sprint(slices.Collect(o.MembersOf(math.MaxUint32))), "[]"},
		"member":                     {fmt.Sprint(o.IsMember(6, 1), o.IsMember(6, 2)), "true false"},
		"counts": {
			fmt.Sprint(o.UserCount(directory.SourceSCIM), o.GroupCount(directory.SourceSCIM), o.CountMembersUpTo(6, 1),
				o.CountMembersUpTo(6, 9)), "5 3 1 2",
		},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
	for range o.UsersBySource(directory.SourceSCIM, 0) {
		break // stopping an iterator early must not panic
	}
}

// Each case corrupts the state in one way, usually by modifying an index directly. Check must detect all of them.
func TestCheck_detectsInconsistentIndexes(t *testing.T) {
	user := func(o *Organization) *directory.User {
		u, _ := o.User("user-0")
		return u
	}
	for name, corrupt := range map[string]func(*State, *Organization){
		"user by name": func(_ *State, o *Organization) { tree.Delete(&o.usersByName, user(o)) },
		"stale name": func(_ *State, o *Organization) {
			tree.Set(&o.usersByName, &directory.User{UserNameKey: "old"})
		},
		"stale external id": func(_ *State, o *Organization) {
			tree.Set(&o.usersByExternalID, &directory.User{ExternalID: "old"})
		},
		"stale email": func(_ *State, o *Organization) { tree.Set(&o.usersByEmail, emailRow{"old", user(o)}) },
		"missing email": func(_ *State, o *Organization) {
			tree.Delete(&o.usersByEmail, emailRow{"all@acme.example", user(o)})
		},
		"stale name of a deleted user": func(_ *State, o *Organization) {
			tree.Set(&DeletedUsers.writableSet(&o.sets).names, nameEntry{"old", &directory.DeletedUser{User: user(o)}})
		},
		"stale group name": func(_ *State, o *Organization) {
			tree.Set(&o.groupsByName, &directory.Group{DisplayNameKey: "old"})
		},
		"stale group external ID": func(_ *State, o *Organization) {
			tree.Set(&o.groupsByExternalID, &directory.Group{ExternalID: "old"})
		},
		"number not allocated": func(_ *State, o *Organization) { o.next = 3 },
		"one-way membership": func(_ *State, o *Organization) {
			tree.Delete(&o.memberGroups, memberGroup{member: 1, group: 6})
		},
		"stale reverse membership": func(_ *State, o *Organization) {
			tree.Set(&o.memberGroups, memberGroup{member: 3, group: 6})
		},
		"missing member": func(_ *State, o *Organization) { o.AddMember(6, 99, 0) },
		"own member":     func(_ *State, o *Organization) { o.AddMember(6, 6, 0) },
		"link to a missing user": func(s *State, o *Organization) {
			Links.Put(o, &directory.Link{Connection: "connection", User: "old"})
		},
		"slug":         func(s *State, _ *Organization) { clearTree(&s.slugs) },
		"stale domain": func(s *State, _ *Organization) { tree.Set(&s.domains, nameRow{"old.example", "acme"}) },
		"domain":       func(s *State, _ *Organization) { tree.Set(&s.domains, nameRow{"acme.example", "other"}) },
		"session of a deactivated user": func(_ *State, o *Organization) {
			u := *user(o)
			u.Active = false
			o.PutUser(user(o), &u)
		},
	} {
		s, _ := newSampleState(t)
		if err := s.Publish().Check(); err != nil {
			t.Fatal(err)
		}
		o, _ := s.WritableOrganization("acme")
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

func TestPublish_viewsAreImmutable(t *testing.T) {
	s, _ := newSampleState(t)
	view := s.Publish()
	digest := view.Digest()
	o, _ := s.WritableOrganization("acme")
	u, _ := o.User("user-0")
	s.DeleteUser(o, u)
	o.NextNumber()
	s.PutOrganization(&directory.Organization{
		ID: "acme", OrganizationFields: directory.OrganizationFields{
			Slug: "renamed", BreakGlass: []string{"glass@acme.example"},
		},
	})
	s.BeginEntry(20_000)
	s.SetLevel(9)
	if err := view.Check(); err != nil || view.Digest() != digest {
		t.Errorf("a published view changed (%v)", err)
	}
	if _, ok := view.Session(directory.Hash{2}); !ok || view.Level() != 1 || !view.IsTransactionUsed(directory.Hash{3}) {
		t.Error("a published view lost data")
	}
	s.DeleteOrganization(o)
	if view.Digest() != digest || s.Publish().OrganizationCount() != 0 {
		t.Error("deleting an organization changed a published view or had no effect")
	}
}

func takeSnapshot(t testing.TB, s *State) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := s.Publish().WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestRestore_roundTrip(t *testing.T) {
	s, _ := newSampleState(t)
	data := takeSnapshot(t, s)
	restored, err := Restore(bytes.NewReader(data), testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	view := restored.Publish()
	if err := view.Check(); err != nil {
		t.Error(err)
	}
	if !bytes.Equal(takeSnapshot(t, restored), data) {
		t.Error("the snapshot of the restored state differs")
	}
	if view.Seq() != 1 || view.Timestamp() != 1000 || view.Level() != 1 || view.Identity() != testIdentity {
		t.Errorf("header: seq %d at %d level %d of %v", view.Seq(), view.Timestamp(), view.Level(), view.Identity())
	}
	if row, ok := restored.StoredResult([16]byte{4}); !ok || row.Result != "result" {
		t.Error("a remembered result was not restored")
	}
	o, _ := restored.WritableOrganization("acme")
	if n := o.NextNumber(); n != 12 {
		t.Errorf("the next number is %d, want 12", n)
	}
}

func TestRestore_rejectsInvalidSnapshots(t *testing.T) {
	s, _ := newSampleState(t)
	data := takeSnapshot(t, s)
	for _, identity := range []Identity{{"us", testIdentity.Cluster}, {testIdentity.Region, "cluster-2"}} {
		_, err := Restore(bytes.NewReader(data), identity, 1)
		if got, ok := errors.AsType[ForeignSnapshotError](err); !ok || got.Got != testIdentity || got.Have != identity {
			t.Errorf("restoring with identity %v: got %v, want a ForeignSnapshotError", identity, err)
		}
	}
	s.SetLevel(3)
	_, err := Restore(bytes.NewReader(takeSnapshot(t, s)), testIdentity, 2)
	if got, ok := errors.AsType[UnsupportedLevelError](err); !ok || got.Got != 3 || got.Have != 2 {
		t.Errorf("restoring level 3 with maximum level 2: got %v, want an UnsupportedLevelError", err)
	}
	header := data[:2+int(data[1])]
	for name, damaged := range map[string][]byte{
		"other format":                    append([]byte{frameHeader, 1}, 9),
		"no header":                       data[len(header):],
		"unknown frame":                   append(slices.Clone(header), 99, 0),
		"user without an organization":    append(slices.Clone(header), frameUser, 0),
		"session without an organization": append(slices.Clone(header), frameSession, 0),
		"huge frame":                      append(slices.Clone(header), frameUser, 0xff, 0xff, 0xff, 0xff, 0x7f),
		"wrong count":                     append(slices.Clone(header), frameEnd, 1, 7),
		"trailing bytes":                  append(slices.Clone(header), frameEnd, 2, 1, 0),
	} {
		if _, err := Restore(bytes.NewReader(damaged), testIdentity, 1); !errors.Is(err, wire.ErrMalformed) {
			t.Errorf("%s: error is %v, want ErrMalformed", name, err)
		}
	}
}

// FuzzRestore checks that malformed snapshots never cause a panic. If the restored state is consistent, it must also
// survive a snapshot round trip. Whatever the walked load accepts, the trusted load must turn into the same state.
func FuzzRestore(f *testing.F) {
	s, _ := newSampleState(f)
	data := takeSnapshot(f, s)
	f.Add(data)
	f.Add(takeSnapshot(f, New(testIdentity)))
	f.Add(data[:len(data)/2])
	f.Add(takeSnapshot(f, newStateWithSegments(f, levels.V0_42)))
	f.Add(takeSnapshot(f, newStateWithSegments(f, levels.Max)))
	f.Fuzz(func(t *testing.T, data []byte) {
		trusted, trustErr := RestoreTrusted(bytes.NewReader(data), testIdentity, levels.Max, RunInOrder)
		restored, err := Restore(bytes.NewReader(data), testIdentity, levels.Max)
		if err != nil {
			return
		}
		view := restored.Publish()
		if trustErr != nil || trusted.Publish().Digest() != view.Digest() {
			t.Fatalf("the trusted load differs from the walked one (%v)", trustErr)
		}
		_ = view.Check() // it may return an error, but must not panic or hang
		restored.BeginEntry(directory.Never - 1)
		for o := range view.Organizations() {
			if touched, ok := restored.WritableOrganization(o.Record().ID); ok {
				restored.DeleteOrganization(touched)
			}
		}
		first := view.Digest()
		second, err := Restore(bytes.NewReader(takeSnapshot(t, &State{tables: view.tables})), testIdentity, levels.Max)
		if err == nil && view.Check() == nil && second.Publish().Digest() != first {
			t.Error("the digest changed after a second round trip")
		}
	})
}

// clearTree removes all items from a tree, to simulate a corrupt index.
func clearTree[T any](t *tree.Of[T]) {
	for _, item := range slices.Collect((*t).All()) {
		tree.Delete(t, item)
	}
}

func TestStoredResult_expiresAfterDeadline(t *testing.T) {
	s := New(testIdentity)
	id := func(i int) [16]byte { return [16]byte{byte(i), byte(i >> 8)} }
	for i := range 40_000 {
		s.StoreResult(dedup.Result{ID: id(i), Deadline: directory.Time(i), Result: fmt.Sprint(i)})
	}
	view := s.Publish()
	s.BeginEntry(300)
	for i := range 40_000 {
		row, ok := s.StoredResult(id(i))
		if ok != (i >= 300) || ok && row.Result != fmt.Sprint(i) {
			t.Fatalf("at time 300, request %d: remembered = %v, result = %q", i, ok, row.Result)
		}
	}
	s.BeginEntry(50_000) // each call removes at most 32,768 expired results
	if _, ok := s.StoredResult(id(33_067)); ok {
		t.Error("request 33067 is still remembered")
	}
	if _, ok := s.StoredResult(id(33_068)); !ok {
		t.Error("BeginEntry removed more results than the limit allows")
	}
	var b bytes.Buffer
	if err := s.Publish().WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	restored, err := Restore(&b, testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range []*State{s, restored} {
		s.StoreResult(dedup.Result{ID: id(50_000), Deadline: 90_000, Result: "late"})
		s.BeginEntry(60_000)
		if row, ok := s.StoredResult(id(50_000)); !ok || row.Result != "late" || len(s.results.All()) != 1 {
			t.Errorf("the late request: %v %q, %d rows", ok, row.Result, len(s.results.All()))
		}
	}
	if len(view.results.All()) != 40_000 || view.results.All()[0].Result != "0" {
		t.Error("a published view's requests changed")
	}
}
