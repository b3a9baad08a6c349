package state

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestRegionEvents_stayWithinSizeLimit(t *testing.T) {
	s := New(testIdentity)
	s.level = levels.V0_5
	maxSize := s.settings.FeedLimits(0).Size
	nearlyFull := strings.Repeat("x", maxSize-1000)
	for i := range trimInterval {
		id := directory.OrganizationID(fmt.Sprint(i))
		s.PutOrganization(&directory.Organization{ID: id})
		o, _ := s.WritableOrganization(id)
		s.AddEvents(o, []*directory.EventRow{
			{
				EventPosition: directory.EventPosition{Seq: s.NextSeq()}, Organization: id, Kind: directory.TeamCreated,
				Name: nearlyFull,
			},
		})
	}
	before := s.Publish()
	if s.BeginEntry(1); s.events.rows.Len() != trimInterval {
		t.Error("events were dropped at the level of v0.5, which keeps them")
	}
	s.level = levels.V0_11
	s.BeginEntry(2)
	if count, dropped := s.events.rows.Len(), s.Publish().Feed().DroppedUpTo; count != directory.MaxFullFeeds ||
		dropped.Seq != trimInterval-directory.MaxFullFeeds || before.Feed().DroppedUpTo.Seq != 0 {
		t.Errorf("got %d events, dropped up to %+v", count, dropped)
	}
}

func TestRegionSessionEvents_stayWithinLimit(t *testing.T) {
	s := New(testIdentity)
	s.level = levels.V0_41
	s.PutSettings(&directory.Settings{SettingsFields: directory.SettingsFields{EventMegabytes: 1}})
	var ends []directory.EventPosition
	for i := range directory.MaxFullFeeds + 2 {
		id := directory.OrganizationID(fmt.Sprint(i))
		s.PutOrganization(&directory.Organization{ID: id})
		o, _ := s.WritableOrganization(id)
		rows, seq := make([]*directory.EventRow, s.feedLimits(o).Sessions), s.NextSeq()
		for n := range rows {
			rows[n] = &directory.EventRow{EventPosition: directory.EventPosition{Seq: seq, Ordinal: uint32(n)}, Kind: directory.SessionEnded}
		}
		ends = append(ends, rows[len(rows)-1].EventPosition)
		s.AddEvents(o, rows)
	}
	s.BeginEntry(1)
	view := s.Publish()
	second, _ := view.Organization("1")
	third, _ := view.Organization("2")
	if view.Feed().SessionsDroppedUpTo != ends[1] || second.Feed().SessionsDroppedUpTo != ends[1] || second.feed.sessions.Len() > 0 ||
		third.Feed().SessionsDroppedUpTo.Seq != 0 {
		t.Errorf("the region dropped the events up to %+v, want %+v", view.Feed().SessionsDroppedUpTo, ends[1])
	}
}

func TestEvent_keepsEveryFieldOfItsRow(t *testing.T) {
	full := directory.EventRow{
		EventPosition: directory.EventPosition{Seq: 1, Ordinal: 2, At: 3}, Organization: "acme", Kind: directory.RoleChanged, Actor: "actor",
		Request: "request", Number: 4, ID: "id", Name: "name", User: &directory.User{ID: "id"}, Role: "role", Roles: []directory.RoleID{"other"},
		Phone: &directory.Phone{Own: "+1", Confirmed: []string{"+2"}}, People: []directory.Number{5, 6}, Suspended: true, Reference: "reference",
	}
	var recent recentEvents
	base := directory.EventRow{Kind: directory.RoleChanged, People: []directory.Number{7}}
	for i, value := 0, reflect.ValueOf(full); i < value.NumField(); i++ {
		if value.Field(i).IsZero() {
			t.Fatalf("the test needs a value for %s", value.Type().Field(i).Name)
		}
		// Each row differs from a recent one in a single field.
		changed := base
		if reflect.ValueOf(&changed).Elem().Field(i).Set(value.Field(i)); changed.User != nil {
			changed.ID = "other"
		}
		for _, row := range []*directory.EventRow{&base, &changed, &full} {
			if e := recent.newEvent(row); !reflect.DeepEqual(e.row(), row) || e.size() != row.Size() || e.lastPosition() != row.LastPosition() {
				t.Errorf("got %+v, want %+v", e.row(), row)
			}
		}
	}
}
