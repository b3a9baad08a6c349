package state

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/wire"
)

func TestEvents_ofAllOrganizations_bounded(t *testing.T) {
	s := New(home)
	s.level = wire.SixthLevel
	_, each := s.settings.EventBounds()
	nearlyFull := strings.Repeat("x", each-1000)
	for i := range trimEvery {
		id := directory.OrganizationID(fmt.Sprint(i))
		s.PutOrganization(&directory.Organization{ID: id})
		o, _ := s.Write(id)
		s.AddEvents(o, []*directory.EventRow{{EventPosition: directory.EventPosition{Seq: s.NextSeq()}, Organization: id, Kind: directory.TeamCreated, Name: nearlyFull}})
	}
	before := s.Publish()
	if s.Begin(1); s.events.rows.Len() != trimEvery {
		t.Error("events are dropped that a node of an older release keeps")
	}
	s.level = wire.SeventhLevel
	s.Begin(2)
	if kept, lost := s.events.rows.Len(), s.EventsLost(); kept != directory.FullFeeds || lost.Seq != trimEvery-directory.FullFeeds || before.EventsLost().Seq != 0 {
		t.Errorf("%d are kept, after %+v", kept, lost)
	}
}
