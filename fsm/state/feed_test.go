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
