package state

import (
	"math/rand/v2"
	"testing"

	"domicile/fsm/directory"
	"domicile/fsm/levels"
)

func TestCountLostHistory_agreesWithCountOfAllEvents(t *testing.T) {
	const day = directory.Time(24 * 60 * 60 * 1_000_000)
	r := rand.New(rand.NewPCG(1, 2))
	s := New(testIdentity)
	s.level = levels.Max
	organizations := []*Organization{putNamedOrganization(s, "a", "A"), putNamedOrganization(s, "b", "B")}
	for range 2000 {
		o := organizations[r.IntN(len(organizations))]
		s.seq, s.at = s.seq+1, s.at+day/50
		s.addEventRow(o, &directory.EventRow{
			EventPosition: directory.EventPosition{Seq: s.seq, At: s.at}, Organization: o.record.ID, Kind: directory.RoleChanged,
			People: []directory.Number{1, 2, 3}[:r.IntN(4)],
		})
	}
	withEventDays := func(days int) *View {
		s.settings = &directory.Settings{EventDays: days}
		return s.Publish()
	}
	countAll := func(v *View, id directory.OrganizationID) (n int) {
		for e := range v.applyRetention(0).events.rows.All() {
			if e.common.Organization == id {
				n += e.common.EventCount()
			}
		}
		return n
	}
	views := []*View{withEventDays(30), withEventDays(7), withEventDays(20)}
	for _, before := range views {
		for _, after := range views {
			lost := CountLostHistory(before, after, 0)
			for _, id := range []directory.OrganizationID{"a", "b"} {
				if want := countAll(before, id) - countAll(after, id); lost[id].Events != want || (want == 0) != (before == after) {
					t.Errorf("%s loses %d events, want %d", id, lost[id].Events, want)
				}
			}
		}
	}
}
