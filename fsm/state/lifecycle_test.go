package state

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/tree"
)

// addLifecycleData adds a staged change, two sync log rows and two deleted users.
func addLifecycleData(s *State, o *Organization) {
	StagedChanges.Put(o, &directory.StagedChange{
		ID: directory.ChangeID{1}, Organization: "acme", Expires: 7000,
		Parts: []directory.StagedPart{
			{Add: []directory.Number{1, 2}, Remove: []directory.Number{3}}, {Remove: []directory.Number{4}},
		},
	})
	s.AppendSyncRow(o, &directory.SyncRow{
		Seq: 1, At: 800, Actor: "token:1", Resource: "User", ID: "user-1", Name: "user-1", Changed: true, Document: "{}",
		SyncNote: directory.SyncNote{
			Method: directory.SyncPatch, Request: "request", Client: "Okta", Operations: "add",
			Changes: []string{"active"}, Quirks: []string{"case"},
		},
	})
	s.AppendSyncRow(o, &directory.SyncRow{
		Seq: 1, Ordinal: 1, At: 900, Status: 409, Detail: "taken", ScimType: "uniqueness",
	})
	o.RecordSyncNotification(1, 950)
	for i, expires := range []directory.Time{8000, 0} {
		id := directory.ResourceID(fmt.Sprintf("gone-%d", i))
		s.PutDeletedUser(o, &directory.DeletedUser{
			Organization: "acme", User: &directory.User{ID: id, Number: o.NextNumber(), Source: directory.SourceSCIM},
			Groups: []directory.Number{6, 7}, Seq: uint64(i), Deleted: 800, Expires: expires, Actor: "token:1",
		})
	}
}

func TestLifecycleQueries_returnStoredRecords(t *testing.T) {
	_, o := newSampleState(t)
	var deleted []directory.ResourceID
	for found := range o.DeletedUsers() {
		deleted = append(deleted, found.User.ID)
	}
	var rows []uint32
	for row := range o.SyncLog() {
		rows = append(rows, row.Ordinal)
	}
	row, _ := o.SyncRow(1, 0)
	_, missing := o.SyncRow(2, 0)
	deletedUser, _ := o.DeletedUser("gone-0")
	changes, numbers := o.CountStagedChanges()
	for name, c := range map[string]struct{ got, want string }{
		"deleted users": {fmt.Sprint(deleted, DeletedUsers.Count(o), deletedUser.Expires), "[gone-1 gone-0] 2 8000"},
		"taken ids": {
			fmt.Sprint(o.IsIDInUse("gone-0"), o.IsIDInUse("user-0"), o.IsIDInUse("group-0"), o.IsIDInUse("new")),
			"true true true false",
		},
		"numbers":  {fmt.Sprint(o.FilterExistingNumbers([]directory.Number{1, 6, 9, 900})), "[1 6]"},
		"sync log": {fmt.Sprint(rows, row.Request, missing), "[1 0]requestfalse"},
		"sync counts": {
			fmt.Sprint(o.SyncCounts()),
			fmt.Sprint(directory.SyncCounts{Rows: 2, Failures: 1, LastFailure: 900, Notified: 1, NotifiedAt: 950}),
		},
		"staged changes": {fmt.Sprint(changes, numbers), "1 4"},
	} {
		if c.got != c.want {
			t.Errorf("%s: %q, want %q", name, c.got, c.want)
		}
	}
}

func TestDeletedUsersByName_listsTheNewestFirstUntilTheyAreErased(t *testing.T) {
	s, o := newSampleState(t)
	var all []*directory.DeletedUser
	for i, externalID := range []string{"ann@acme.example", "e1", "e1"} {
		all = append(all, &directory.DeletedUser{Organization: "acme", Seq: uint64(10 + i), User: &directory.User{
			ID: directory.ResourceID(fmt.Sprint("ann-", i)), Number: o.NextNumber(), ExternalID: externalID,
			UserNameKey: fmt.Sprint("ann", i), Emails: []string{"ann@acme.example"},
		}})
		s.PutDeletedUser(o, all[i])
	}
	s.EraseDeletedUser(o, all[1])
	for name, want := range map[string][]*directory.DeletedUser{
		"ann@acme.example": {all[2], all[0]}, "e1": {all[2]}, "ann0": {all[0]}, "ann1": nil, "ann": nil, "": nil,
	} {
		if got := slices.Collect(o.DeletedUsersByName(name)); !slices.Equal(got, want) {
			t.Errorf("%q: %v, want %v", name, got, want)
		}
	}
}

func TestCheck_detectsInconsistentLifecycleData(t *testing.T) {
	deletedUser := func(o *Organization) *directory.DeletedUser {
		found, _ := o.DeletedUser("gone-0")
		return found
	}
	for name, corrupt := range map[string]func(*State, *Organization){
		"staged change in the wrong organization": func(s *State, o *Organization) {
			StagedChanges.Put(o, &directory.StagedChange{ID: directory.ChangeID{1}, Organization: "other"})
		},
		"too many staged changes": func(s *State, o *Organization) {
			for n := range directory.MaxStagedChanges {
				StagedChanges.Put(o, &directory.StagedChange{ID: directory.ChangeID{9, byte(n)}, Organization: "acme"})
			}
		},
		"sync log payload bytes": func(_ *State, o *Organization) { o.sync.payloads.size++ },
		"row with a future seq":  func(s *State, o *Organization) { s.AppendSyncRow(o, &directory.SyncRow{Seq: 2}) },
		"payload without a row": func(_ *State, o *Organization) {
			tree.Set(&o.sync.payloads.all, &syncPayload{seq: 1, ordinal: 9})
		},
		"payloads too large": func(_ *State, o *Organization) {
			o.sync.payloads.add(syncPayload{seq: 1, ordinal: 1, document: string(make([]byte, directory.MaxSyncText))})
		},
		"uncounted failures":        func(_ *State, o *Organization) { o.sync.counts.Failures = 0 },
		"deleted user still exists": func(_ *State, o *Organization) { o.PutUser(nil, deletedUser(o).User) },
		"number taken": func(_ *State, o *Organization) {
			o.PutUser(nil, &directory.User{ID: "new", Number: deletedUser(o).User.Number, Source: directory.SourceSCIM})
		},
		"deleted in the future": func(s *State, o *Organization) {
			s.PutDeletedUser(o, &directory.DeletedUser{
				Organization: "acme", User: &directory.User{ID: "x", Number: o.NextNumber()}, Seq: 9,
			})
		},
		"deleted user in the wrong organization": func(s *State, o *Organization) {
			s.PutDeletedUser(o, &directory.DeletedUser{
				Organization: "other", User: &directory.User{ID: "x", Number: o.NextNumber()}, Seq: 1,
			})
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

// Staged changes and deleted users are removed when they expire, and not earlier.
func TestBeginEntry_removesExpiredLifecycleData(t *testing.T) {
	s, _ := newSampleState(t)
	for _, c := range []struct {
		at              directory.Time
		staged, deleted int
	}{{6999, 1, 2}, {7000, 0, 2}, {7999, 0, 2}, {8000, 0, 1}, {1 << 60, 0, 1}} {
		s.BeginEntry(c.at)
		view := s.Publish()
		o, _ := view.Organization("acme")
		if staged, _ := o.CountStagedChanges(); staged != c.staged || DeletedUsers.Count(o) != c.deleted {
			t.Errorf("at %d: %d staged changes and %d deleted users, want %d and %d", c.at, staged,
				DeletedUsers.Count(o), c.staged, c.deleted)
		}
		if err := view.Check(); err != nil {
			t.Error(err)
		}
	}
}

// The sync log stays within its limits, regardless of the size of its rows, and drops the oldest data first. Taking and
// restoring a snapshot does not change the log.
func TestSyncLog_staysWithinLimits(t *testing.T) {
	s := New(testIdentity)
	s.PutOrganization(&directory.Organization{ID: "acme"})
	for i := range 3 * directory.MaxSyncRows {
		o, _ := s.WritableOrganization("acme")
		row := &directory.SyncRow{
			Seq: s.NextSeq(), At: directory.Time(i), Name: "name", Document: string(make([]byte, i*37%2000)),
		}
		if i == 1500 {
			row.Document = string(make([]byte, directory.MaxSyncText+1))
		}
		if row.Operations = "add"; i%3 == 0 {
			row.Operations, row.Document = "", ""
		}
		s.AppendSyncRow(o, row)
		if i%100 > 0 {
			continue
		}
		view := s.Publish()
		if err := view.Check(); err != nil {
			t.Fatal(err)
		}
		restored, err := Restore(bytes.NewReader(takeSnapshot(t, s)), testIdentity, 1)
		if err != nil || restored.Publish().Digest() != view.Digest() {
			t.Fatalf("row %d: the restored log differs (%v)", i, err)
		}
		if i%200 == 0 {
			s = restored
		}
	}
	o, _ := s.Publish().Organization("acme")
	rows := slices.Collect(o.SyncLog())
	expectPayload := true
	payloadBytes := 0
	for i, row := range rows {
		if i > 0 && row.Seq != rows[i-1].Seq-1 {
			t.Fatalf("row %d follows row %d", row.Seq, rows[i-1].Seq)
		}
		if noPayload := row.Operations == "" && row.Document == ""; noPayload && row.Seq%3 != 1 {
			expectPayload = false
		} else if !noPayload && !expectPayload {
			t.Fatalf("row %d has a payload, but a newer row lost its payload", row.Seq)
		}
		payloadBytes += row.TextSize()
		if row.Name != "name" {
			t.Errorf("row %d lost its name", row.Seq)
		}
	}
	if len(rows) != directory.MaxSyncRows || expectPayload || payloadBytes < directory.MaxSyncText-3000 ||
		payloadBytes > directory.MaxSyncText {
		t.Errorf("got %d rows with %d payload bytes", len(rows), payloadBytes)
	}
	o, _ = s.WritableOrganization("acme")
	s.at = 2900 + directory.SyncLogRetention
	s.AppendSyncRow(o, &directory.SyncRow{Seq: s.NextSeq(), At: s.at})
	if got := o.SyncCounts().Rows; got != 100 {
		t.Errorf("got %d unexpired rows, want 100", got)
	}
}

func TestPutDeletedUser_erasesOldestUsersAtLimit(t *testing.T) {
	s, o := newSampleState(t)
	for i := range directory.MaxDeletedUsers {
		id := directory.ResourceID(fmt.Sprint(i))
		s.PutDeletedUser(o, &directory.DeletedUser{
			Organization: "acme", User: &directory.User{ID: id, Number: o.NextNumber()}, Seq: s.NextSeq(), Expires: 9000,
		})
	}
	for _, id := range []directory.ResourceID{"gone-0", "gone-1"} {
		if _, ok := o.DeletedUser(id); ok {
			t.Errorf("deleted user %s was not erased", id)
		}
	}
	if err := s.Publish().Check(); err != nil || DeletedUsers.Count(o) != directory.MaxDeletedUsers {
		t.Errorf("%d deleted users (%v)", DeletedUsers.Count(o), err)
	}
}

// newOrganizationWithUsers returns an organization with the given users. Each user is specified as a user name and a
// primary email address.
func newOrganizationWithUsers(list ...[2]string) *Organization {
	o := New(testIdentity).newOrganization(&directory.Organization{ID: "acme"})
	for i, p := range list {
		u := &directory.User{
			ID: directory.ResourceID(fmt.Sprint(i)), Number: o.NextNumber(), Source: directory.SourceSCIM, UserNameKey: p[0],
		}
		if p[1] != "" {
			u.Emails = []string{p[1]}
		}
		if p[0] == "root" {
			u.Source = directory.SourceRoot
		}
		o.PutUser(nil, u)
	}
	return o
}

func TestPlanRenames(t *testing.T) {
	for name, c := range map[string]struct {
		users               []([2]string)
		renames, collisions string
	}{
		"no users":                                {nil, "", ""},
		"already renamed":                         {[][2]string{{"a@x", "a@x"}}, "", ""},
		"without address":                         {[][2]string{{"a", ""}}, "", ""},
		"root user is not renamed":                {[][2]string{{"root", "a@x"}}, "", ""},
		"single rename":                           {[][2]string{{"a", "a@x"}, {"b", ""}}, "0:a@x ", ""},
		"two users with one address":              {[][2]string{{"a", "a@x"}, {"b", "a@x"}}, "0:a@x ", "1:a@x:0 "},
		"name kept by the user with that address": {[][2]string{{"a", "b@x"}, {"b@x", "b@x"}}, "", "0:b@x:1 "},
		"name kept by a user without an address":  {[][2]string{{"a", "b@x"}, {"b@x", ""}}, "", "0:b@x:1 "},
		"two users swap names":                    {[][2]string{{"a@x", "b@x"}, {"b@x", "a@x"}}, "0:b@x 1:a@x ", ""},
		"chain": {
			[][2]string{{"a", "b@x"}, {"b@x", "c@x"}, {"c@x", "d@x"}}, "0:b@x 1:c@x 2:d@x ", "",
		},
		"blocked chain": {
			[][2]string{{"a", "b@x"}, {"b@x", "c@x"}, {"c@x", ""}}, "0:b@x ", "1:c@x:2 ",
		},
	} {
		t.Run(name, func(t *testing.T) {
			renames, collisions := newOrganizationWithUsers(c.users...).PlanRenames()
			var gotRenames, gotCollisions string
			for _, r := range renames {
				gotRenames += fmt.Sprintf("%s:%s ", r.User.ID, r.To)
			}
			for _, c := range collisions {
				gotCollisions += fmt.Sprintf("%s:%s:%s ", c.User.ID, c.Address, c.With.ID)
			}
			if gotRenames != c.renames || gotCollisions != c.collisions {
				t.Errorf("renames %q, collisions %q; want %q and %q", gotRenames, gotCollisions, c.renames, c.collisions)
			}
		})
	}
}
