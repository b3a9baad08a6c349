package state

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/packed"
)

// newSignIn returns a sign-in row with the given seq. If reason is not empty, the row is a refusal.
func newSignIn(seq uint64, user directory.ResourceID, reason string) *directory.SignIn {
	return &directory.SignIn{Seq: seq, At: directory.Time(seq), Method: directory.SignInProvider, Reason: reason, User: user}
}

func extractSignInSeqs(rows []*directory.SignIn) (list []uint64) {
	for _, row := range rows {
		list = append(list, row.Seq)
	}
	return list
}

// formatSignInLogs formats three lists of seqs: successful sign-ins, refusals, and both combined. Each list is sorted
// newest first.
func formatSignInLogs(o *Organization) string {
	return fmt.Sprint(extractSignInSeqs(slices.Collect(o.SignIns())), extractSignInSeqs(slices.Collect(o.Refusals())),
		extractSignInSeqs(slices.Collect(o.SignInsAndRefusals())))
}

// newStateWithoutSignIns is like newSampleState but has an empty sign-in log.
func newStateWithoutSignIns(t *testing.T) (*State, *Organization) {
	s, o := newSampleState(t)
	o.signIns = [AnyOutcome]packed.Log{}
	return s, o
}

func TestSignInQueries_returnStoredRecords(t *testing.T) {
	s, o := newStateWithoutSignIns(t)
	s.at, s.seq = 1000, 9
	for i, reason := range []string{"", "a", "b", "", "c", ""} {
		s.AppendSignIn(o, newSignIn(uint64(i+1), "user-1", reason))
	}
	if got, want := formatSignInLogs(o), "[6 4 1] [5 3 2] [6 5 4 3 2 1]"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
	for first := range o.SignInsAndRefusals() {
		if first.Seq != 6 {
			t.Errorf("the newest is %d", first.Seq)
		}
		break
	}
	if succeeded, refused := o.SignInCounts(); succeeded != 3 || refused != 3 {
		t.Errorf("got %d sign-ins and %d refusals, want 3 of each", succeeded, refused)
	}
	if err := s.Publish().Check(); err != nil {
		t.Fatal(err)
	}
	view := s.Publish()
	o, _ = s.WritableOrganization("acme")
	eraseSignIns(s.newErasure(o, o.UserIncludingDeleted("user-1"), nil))
	eraseSignIns(s.newErasure(o, &directory.User{ID: "nobody"}, nil))
	if got, want := formatSignInLogs(o), "[] [] []"; got != want {
		t.Errorf("logs after the erasure = %s, want empty logs", got)
	}
	if err := s.Publish().Check(); err != nil {
		t.Fatal(err)
	}
	if before, _ := view.Organization("acme"); formatSignInLogs(before) != "[6 4 1] [5 3 2] [6 5 4 3 2 1]" {
		t.Error("a published view changed")
	}
}

// Refusals never evict successful sign-ins, and vice versa. Expired rows are dropped from both logs.
func TestSignIns_stayWithinSeparateLimits(t *testing.T) {
	s, o := newStateWithoutSignIns(t)
	s.at, s.seq = 1000, 100_000
	const total = directory.BaseSignInLimit + 7
	for i := range total {
		s.AppendSignIn(o, newSignIn(uint64(2*i+1), "", "reason"))
	}
	for i := range total {
		s.AppendSignIn(o, newSignIn(uint64(2*i+2), "user-1", ""))
	}
	succeeded, refused := o.SignInCounts()
	oldest, _ := o.signIns[Succeeded].First()
	first, _ := o.signIns[Refused].First()
	if succeeded != directory.BaseSignInLimit || oldest.Seq != 2*(total-directory.BaseSignInLimit)+2 {
		t.Errorf("got %d sign-ins, starting at seq %d", succeeded, oldest.Seq)
	}
	if refused != directory.LegacyMaxRefusals || first.Seq != 2*(total-directory.LegacyMaxRefusals)+1 {
		t.Errorf("got %d refusals, starting at seq %d", refused, first.Seq)
	}
	if err := s.Publish().Check(); err != nil {
		t.Error(err)
	}
	o, _ = s.WritableOrganization("acme")
	s.at = directory.SignInRetention + 90_000 - 1
	s.AppendSignIn(o, newSignIn(90_000, "user-1", ""))
	if got, want := formatSignInLogs(o), "[90000] [] [90000]"; got != want {
		t.Errorf("logs after a year = %s, want %s", got, want)
	}
}

// A deleted user's sign-ins are kept while the user can be restored, and are removed when the user is erased.
func TestSignIns_areRemovedWhenUserIsErased(t *testing.T) {
	s, o := newStateWithoutSignIns(t)
	user, _ := o.User("user-1")
	deleted := &directory.DeletedUser{Organization: "acme", User: user, Seq: s.NextSeq(), Expires: 2000}
	s.AppendSignIn(o, newSignIn(1, "user-1", ""))
	s.DeleteUser(o, user)
	s.PutDeletedUser(o, deleted)
	if err := s.Publish().Check(); err != nil || formatSignInLogs(o) != "[1] [] [1]" {
		t.Errorf("logs = %s while the user can be restored; Check: %v", formatSignInLogs(o), err)
	}
	s.BeginEntry(2000)
	o, _ = s.Organization("acme")
	if err := s.Publish().Check(); err != nil || formatSignInLogs(o) != "[] [] []" {
		t.Errorf("logs = %s after the user was erased; Check: %v", formatSignInLogs(o), err)
	}
}

func TestRestore_preservesSignIns(t *testing.T) {
	s, o := newStateWithoutSignIns(t)
	s.seq = 9
	full := &directory.SignIn{
		Seq: 2, Ordinal: 300, At: 900, Method: directory.SignInBreakGlass, Reason: "code_wrong", Reference: "4F2A9C01",
		More:       300,
		Connection: "connection", User: "user-1", Session: "session", Email: "glass@acme.example", Linked: true,
		Agent: "Firefox", Address: "192.0.2.7",
	}
	for _, row := range []*directory.SignIn{newSignIn(1, "user-1", ""), full, newSignIn(3, "", "reason")} {
		s.AppendSignIn(o, row)
	}
	restored, err := Restore(bytes.NewReader(takeSnapshot(t, s)), testIdentity, 1)
	if err != nil {
		t.Fatal(err)
	}
	restoredOrg, _ := restored.Organization("acme")
	var got, want []directory.SignIn
	for row := range restoredOrg.SignInsAndRefusals() {
		got = append(got, *row)
	}
	for row := range o.SignInsAndRefusals() {
		want = append(want, *row)
	}
	if !slices.Equal(got, want) || got[1] != *full || restored.Publish().Digest() != s.Publish().Digest() {
		t.Errorf("restored %+v, want %+v", got, want)
	}
	if err := restored.Publish().Check(); err != nil {
		t.Error(err)
	}
}

func TestCheck_detectsInconsistentSignIns(t *testing.T) {
	for name, corrupt := range map[string]func(*State, *Organization){
		"future seq":     func(s *State, o *Organization) { s.AppendSignIn(o, newSignIn(9, "", "")) },
		"invalid method": func(s *State, o *Organization) { s.AppendSignIn(o, &directory.SignIn{Seq: 1}) },
		"missing user":   func(s *State, o *Organization) { s.AppendSignIn(o, newSignIn(1, "gone", "")) },
		"user who was removed without an erasure": func(s *State, o *Organization) {
			user := &directory.User{ID: "new", Number: o.NextNumber(), Source: directory.SourceSCIM}
			o.PutUser(nil, user)
			s.AppendSignIn(o, newSignIn(1, user.ID, ""))
			s.DeleteUser(o, user)
		},
		"too many refusals": func(_ *State, o *Organization) { addSignIns(o, directory.LegacyMaxRefusals+1, "reason") },
		"too many sign-ins": func(_ *State, o *Organization) { addSignIns(o, directory.BaseSignInLimit+1, "") },
	} {
		s, o := newStateWithoutSignIns(t)
		if err := s.Publish().Check(); err != nil {
			t.Fatal(err)
		}
		o, _ = s.WritableOrganization(o.record.ID)
		corrupt(s, o)
		if s.Publish().Check() == nil {
			t.Errorf("%s: Check did not detect the inconsistency", name)
		}
	}
}

func addSignIns(o *Organization, n int, reason string) {
	for i := range n {
		log, row := o.packSignIn(&directory.SignIn{Seq: 1, Ordinal: uint32(i), Method: directory.SignInProvider, Reason: reason})
		signInFormat.Append(log, row, true)
	}
}
