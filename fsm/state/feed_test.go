package state

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func TestRegionEvents_stayWithinSizeLimit(t *testing.T) {
	s := New(testIdentity)
	s.level = wire.Level6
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
		t.Error("events were dropped at level 6, but an older release would keep them")
	}
	s.level = wire.Level7
	s.BeginEntry(2)
	if count, dropped := s.events.rows.Len(), s.Publish().Feed().DroppedUpTo; count != directory.MaxFullFeeds ||
		dropped.Seq != trimInterval-directory.MaxFullFeeds || before.Feed().DroppedUpTo.Seq != 0 {
		t.Errorf("got %d events, dropped up to %+v", count, dropped)
	}
}

func TestRegionSessionEvents_stayWithinLimit(t *testing.T) {
	s := New(testIdentity)
	s.level = wire.Level17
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
