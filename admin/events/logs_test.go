package events_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// The rows of an organization's logs stand among its events for those who want them and may read them, each once, in pages of any size.
func TestList_logs(t *testing.T) {
	l := admintest.NewLedger(t)
	l.Must(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"}})
	person(l, "ada")
	l.Must(acme, &command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Payments"}, NameKey: "payments"})
	l.Must(acme, &command.RecordRefusals{Rows: []directory.SignIn{{Way: directory.WayProvider, Reason: "not_provisioned", Agent: "Firefox", At: directory.Time(l.Now().UnixMicro())}}})
	person(l, "alan")
	s, at := events.New(l), api.At{Organization: acme}
	const want = "organization.created audit.organization.created user.created role.changed team.created audit.team.changed sign-in.refused user.created role.changed"
	for size := 1; size < 12; size++ {
		var got []string
		page := api.Events{More: true}
		for page.More {
			var err error
			if page, err = s.List(t.Context(), at, api.EventQuery{After: page.Next, Size: size, Logs: true}); err != nil {
				t.Fatal(err)
			}
			for _, event := range page.Events {
				got = append(got, event.Type)
			}
		}
		if strings.Join(got, " ") != want {
			t.Fatalf("in pages of %d: %v", size, got)
		}
	}
	page, err := s.List(t.Context(), at, api.EventQuery{})
	if err != nil || slices.ContainsFunc(page.Events, func(e api.Event) bool { return e.Log != nil }) {
		t.Errorf("without being asked for: %+v, %v", page.Events, err)
	}
	for name, who := range map[string]api.At{
		"a key without the right": {Organization: acme, Caller: api.Caller{Rights: []string{"events:read"}}}, "one of the region": {Caller: api.Caller{Rights: []string{"events:read"}}},
	} {
		if _, err := s.List(t.Context(), who, api.EventQuery{Logs: true}); directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The region's feed has each row of every log once and in order, whatever the size of its pages.
func TestLogs_ofAllOrganizations(t *testing.T) {
	l := admintest.NewLedger(t)
	for _, id := range []string{"beta", "acme"} {
		l.Must(directory.OrganizationID(id), &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: id}})
	}
	l.Must("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	want := []string{"audit.organization.created ", "audit.organization.created beta", "audit.organization.created ", "audit.organization.created acme", "audit.role.changed "}
	for _, size := range []int{1, 2, 100} {
		var got []string
		for page := (events.Page{More: true}); page.More; {
			var err error
			if page, err = events.New(l).After(t.Context(), api.At{}, page.Next, events.Want{Size: size, Logs: true}); err != nil {
				t.Fatal(err)
			}
			for _, event := range page.Events {
				if event.Log != nil {
					got = append(got, event.Type+" "+event.Organization)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("in pages of %d: %q", size, got)
		}
	}
}

// The rows that an organization brings from another cluster have positions of that cluster, also once its next move is requested.
func TestLogs_omitRowsOfAnotherCluster(t *testing.T) {
	from, l := admintest.NewLedger(t), admintest.NewLedger(t)
	from.Must(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme}})
	o, _ := from.FSM.View().Organization(acme)
	var archive strings.Builder
	if err := from.FSM.View().Archive(&archive, o, state.Whole); err != nil {
		t.Fatal(err)
	}
	l.Must(acme, &command.StagePart{Content: archive.String()})
	l.Must(acme, &command.Arrive{Why: directory.ArrivalMoved, Parts: []directory.PartID{{}}})
	l.Must(acme, &command.StepMove{To: directory.MoveRequested})
	page, err := events.New(l).After(t.Context(), api.At{}, directory.EventPosition{}, events.Want{Size: 100, Logs: true})
	var got []string
	for _, event := range page.Events {
		if event.Log != nil && event.Organization == acme {
			got = append(got, event.Type)
		}
	}
	if want := []string{"audit.organization.arrived", "audit.move.requested"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("the feed has %q, %v; want %q", got, err, want)
	}
}
