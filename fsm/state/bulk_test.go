package state

import (
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
	"domicile/fsm/tree"
)

// forkAcme returns a writable copy of a view, and its organization acme.
func forkAcme(v *View) (*State, *Organization) {
	s := v.Fork()
	o, _ := s.WritableOrganization("acme")
	return s, o
}

func TestClearSessions_keepsOtherOrganizationsAndPublishedViews(t *testing.T) {
	for _, tenths := range []int{10, 8, 1} {
		s := New(testIdentity)
		s.PutOrganization(&directory.Organization{ID: "acme"})
		s.PutOrganization(&directory.Organization{ID: "other"})
		var all []*directory.Session
		for i := range 250 {
			session := &directory.Session{
				ID: directory.SessionID(fmt.Sprint(i)), Hash: directory.Hash{byte(i)}, Organization: "other", Expires: 9999,
			}
			if i%10 < tenths {
				session.Organization = "acme"
			}
			o, _ := s.WritableOrganization(session.Organization)
			Sessions.Put(o, session)
			all = append(all, session)
		}
		before := s.Publish()
		s, o := forkAcme(before)
		if s.clearSessions(o); Sessions.Count(o) != 0 || s.SessionCount() != len(all)*(10-tenths)/10 {
			t.Errorf("the organization has %d sessions, and the region %d", Sessions.Count(o), s.SessionCount())
		}
		for _, session := range all {
			_, byHash := s.Session(session.Hash)
			_, byID := s.SessionByID(session.ID)
			_, published := before.Session(session.Hash)
			if want := session.Organization == "other"; byHash != want || byID != want || !published {
				t.Fatalf("session %s is found by hash: %t, by ID: %t, in the old view: %t", session.ID, byHash, byID, published)
			}
		}
	}
}

func TestAddEvents_skipsOnlyRowsThatTrimmingWouldDrop(t *testing.T) {
	s, random := New(testIdentity), rand.New(rand.NewPCG(1, 1))
	s.level = levels.V0_19
	s.PutOrganization(&directory.Organization{ID: "acme"})
	maxSize := s.settings.FeedLimits(0).Size
	text := strings.Repeat("x", 2*maxSize)
	for seq := range uint64(500) {
		var rows []*directory.EventRow
		for i := range random.Uint32N(7) {
			row := &directory.EventRow{EventPosition: directory.EventPosition{Seq: seq + 1, Ordinal: i}, Organization: "acme"}
			row.Kind = []directory.EventKind{directory.SessionEnded, directory.UserDeleted, directory.OrganizationMoved}[random.IntN(21)/10]
			row.Name = text[:len(text)>>random.IntN(7)-row.Size()]
			rows = append(rows, row)
		}
		before := s.Publish()
		plain, want := forkAcme(before)
		for _, row := range rows {
			plain.addEventRow(want, row)
		}
		plain.trimEvents(want, math.MaxInt)
		got, _ := s.WritableOrganization("acme")
		s.AddEvents(got, rows)
		if got.feed.size != want.feed.size || got.feed.droppedUpTo != want.feed.droppedUpTo ||
			!haveSameEvents(s.events.rows, plain.events.rows) || !haveSameEvents(got.events.rows, want.events.rows) ||
			!haveSameEvents(got.feed.deletions, want.feed.deletions) {
			t.Fatalf("the feeds differ after command %d", seq)
		}
	}
}

func haveSameEvents(a, b tree.Of[*event]) bool {
	return slices.EqualFunc(slices.Collect(a.All()), slices.Collect(b.All()), func(a, b *event) bool { return a.position() == b.position() })
}

func TestTryAddFirstMembers_matchesAddMember(t *testing.T) {
	s := New(testIdentity)
	s.level = levels.V0_19
	s.PutOrganization(&directory.Organization{ID: "acme"})
	for group := directory.Number(1001); group < 1005; group++ {
		var members []directory.Number
		for n := range directory.Number(200) {
			members = append(members, 1+n*(group-1000))
		}
		o, _ := s.WritableOrganization("acme")
		o.PutGroup(nil, &directory.Group{ID: directory.ResourceID(fmt.Sprint(group)), Number: group, Source: directory.SourceSCIM})
		_, want := forkAcme(s.Publish())
		for _, member := range members {
			want.AddMember(group, member, 7)
		}
		got, _ := s.WritableOrganization("acme")
		if !got.TryAddFirstMembers(group, members, 7) || !reflect.DeepEqual(got.changes.Joined, want.changes.Joined) ||
			!haveSameItems(got.members, want.members) || !haveSameItems(got.memberGroups, want.memberGroups) {
			t.Fatalf("the memberships differ after group %d", group)
		}
	}
}
