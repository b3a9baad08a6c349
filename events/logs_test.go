package events_test

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/admintest"
	"domicile/events"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/fsm/state"
	"domicile/internal/api"
)

// Log rows are merged into an organization's events only if the caller requests them and has the required permission.
// Each row appears once, regardless of the page size.
func TestList_includesLogRowsOnRequest(t *testing.T) {
	l := admintest.NewLedger(t)
	l.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme, Name: "Acme"}})
	createUser(l, "ada")
	l.MustApply(acme, &command.PutTeam{ID: "team", TeamFields: directory.TeamFields{Name: "Payments"}, NameKey: "payments"})
	l.MustApply(acme, &command.RecordRefusals{
		Rows: []directory.SignIn{
			{
				Method: directory.SignInProvider, Reason: "not_provisioned", Agent: "Firefox",
				At: directory.Time(l.Now().UnixMicro()),
			},
		},
	})
	createUser(l, "alan")
	s, apiCall := events.New(l), api.Call{Organization: acme}
	const want = "organization.created audit.organization.created user.created role.changed team.created audit.team.changed sign-in.refused user.created role.changed"
	for size := 1; size < 12; size++ {
		var got []string
		page := api.Events{More: true}
		for page.More {
			var err error
			if page, err = s.List(t.Context(), apiCall, api.EventQuery{After: page.Next, Size: size, Logs: true}); err != nil {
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
	page, err := s.List(t.Context(), apiCall, api.EventQuery{})
	if err != nil || slices.ContainsFunc(page.Events, func(e api.Event) bool { return e.Log != nil }) {
		t.Errorf("without requesting logs: %+v, %v", page.Events, err)
	}
	for name, call := range map[string]api.Call{
		"organization key without the permission": {
			Organization: acme, Caller: api.Caller{Permissions: []string{"events:read"}},
		}, "region key without the permission": {Caller: api.Caller{Permissions: []string{"events:read"}}},
	} {
		if _, err := s.List(t.Context(), call, api.EventQuery{Logs: true}); directory.KindOf(err) != directory.KindForbidden {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The region's feed contains every log row exactly once and in order, regardless of the page size.
func TestLogs_regionFeedIncludesAllOrganizations(t *testing.T) {
	l := admintest.NewLedger(t)
	for _, id := range []string{"beta", "acme"} {
		l.MustApply(directory.OrganizationID(id), &command.CreateOrganization{
			OrganizationFields: command.OrganizationFields{Slug: id},
		})
	}
	l.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	want := []string{
		"audit.organization.created ", "audit.organization.created beta", "audit.organization.created ",
		"audit.organization.created acme", "audit.role.changed ",
	}
	for _, size := range []int{1, 2, 100} {
		var got []string
		for page := (events.Page{More: true}); page.More; {
			var err error
			if page, err = events.New(l).ReadAfter(t.Context(), api.Call{}, page.Next,
				events.ReadOptions{Size: size, Logs: true}); err != nil {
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

// If an organization moved to this cluster, its earlier log rows have positions from the previous cluster. These rows
// must be omitted, even after another move has been requested.
func TestLogs_omitsRowsFromPreviousCluster(t *testing.T) {
	from, l := admintest.NewLedger(t), admintest.NewLedger(t)
	from.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: acme}})
	o, _ := from.FSM.View().Organization(acme)
	var archive strings.Builder
	if err := from.FSM.View().WriteArchive(&archive, o, state.ForSameHost); err != nil {
		t.Fatal(err)
	}
	l.MustApply(acme, &command.StagePart{Content: archive.String()})
	l.MustApply(acme, &command.Arrive{Reason: directory.ArrivalMoved, Parts: []directory.PartID{{}}})
	l.MustApply(acme, &command.StepMove{To: directory.MoveRequested})
	page, err := events.New(l).ReadAfter(t.Context(), api.Call{}, directory.EventPosition{},
		events.ReadOptions{Size: 100, Logs: true})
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

// If the cursor of a restored row were rejected, a webhook for logs would get the first page without end.
func TestLogs_canBePagedAfterOrganizationIsRestored(t *testing.T) {
	l := newSessionLedger(t, acme)
	l.signIn(acme, 10)
	before, cursor := l.readAll(acme, api.EventQuery{Logs: true})
	o, _ := l.FSM.View().Organization(acme)
	var archive strings.Builder
	if err := l.FSM.View().WriteArchive(&archive, o, state.ForRestore); err != nil {
		t.Fatal(err)
	}
	l.MustApply(acme, &command.DeleteOrganization{})
	l.Advance(time.Minute)
	l.MustApply(acme, &command.StagePart{Content: archive.String()})
	l.MustApply(acme, &command.Arrive{Reason: directory.ArrivalRestored, Parts: []directory.PartID{{}}})
	createUser(l.Ledger, "bob")
	after, _ := l.readAll(acme, api.EventQuery{After: "oldest", Logs: true, Size: 2})
	if countType(after, "user.created") != 2 || !slices.Contains(eventIDs(after), before[len(before)-1].ID) {
		t.Errorf("the feed has %+v", after)
	}
	l.assertGone(acme, cursor) // This reader has not seen the deletion.

	// A webhook that had read the logs gets only the rows of its last command again.
	call, options := api.Call{Organization: acme}, events.ReadOptions{Size: 100, Logs: true}
	read, _ := events.ParseCursor(cursor)
	gap, err := l.ReadGap(t.Context(), call, events.StaleCursor(read.Seq), options)
	if err != nil {
		t.Fatal(err)
	}
	page, err := l.ReadAfter(t.Context(), call, gap.Next, options)
	if err != nil || len(page.Events) == 0 || page.Events[0].Position.Seq != read.Seq {
		t.Errorf("after seq %d, the webhook continues with %+v, %v", read.Seq, page.Events, err)
	}
}

// A restored region uses the seqs of the lost commands again. A reader that resumed at one of them would keep the lost changes, and
// skip the new events up to that seq.
func TestLogs_regionFeedRejectsRowThatRestoreHasLost(t *testing.T) {
	l := newSessionLedger(t, acme, "other")
	l.signIn(acme, 1)
	_, keptSignIn := l.readAll("", api.EventQuery{Logs: true})
	l.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	_, keptRegionRow := l.readAll("", api.EventQuery{Logs: true})
	backup := l.FSM.View()
	l.signIn(acme, 1)
	_, lost := l.readAll("", api.EventQuery{Logs: true})

	l.restoreRegion(backup)
	for _, step := range []func(){
		func() { createUser(l.Ledger, "bob") },
		func() { l.MustApply("", &command.EndQuiet{}) },
	} {
		step()
		l.assertGone("", lost)
		for _, kept := range []string{keptSignIn, keptRegionRow} {
			if all, _ := l.readAll("", api.EventQuery{After: kept, Logs: true, Size: 1}); countType(all, "user.created") != 1 {
				t.Errorf("after %s, the feed has %+v", kept, all)
			}
		}
	}

	// A cursor from after the restore outlasts its row.
	l.Advance(time.Minute)
	l.signIn("other", 1)
	_, cursor := l.readAll("", api.EventQuery{Logs: true})
	l.MustApply("other", &command.DeleteOrganization{})
	if all, _ := l.readAll("", api.EventQuery{After: cursor, Logs: true}); countType(all, "organization.deleted") != 1 {
		t.Errorf("after the deletion, the feed has %+v", all)
	}
}

func (l *sessionLedger) restoreRegion(backup *state.View) {
	l.t.Helper()
	l.Advance(time.Minute)
	var snapshot bytes.Buffer
	if err := backup.WithQuietSince(directory.Time(l.Now().UnixMicro())).WriteSnapshot(&snapshot); err != nil {
		l.t.Fatal(err)
	}
	if err := l.FSM.Restore(io.NopCloser(&snapshot)); err != nil {
		l.t.Fatal(err)
	}
}

func TestLogs_regionFeedRejectsLostRowAfterTheRestoreIsEvicted(t *testing.T) {
	l := newSessionLedger(t, acme)
	l.signIn(acme, 1)
	_, kept := l.readAll("", api.EventQuery{Logs: true})
	backup := l.FSM.View()
	l.signIn(acme, 1)
	_, lost := l.readAll("", api.EventQuery{Logs: true})
	l.restoreRegion(backup)
	l.MustApply("", &command.EndQuiet{})
	for range directory.MaxRegionAudit {
		l.MustApply("", &command.KeepNode{Name: "us-1"})
	}
	l.assertGone("", lost)
	l.readAll("", api.EventQuery{After: kept})
}

// A webhook whose cursor is rejected gets a second snapshot.needed, and then the whole feed again.
func TestLogs_storedCursorOutlastsItsRowAfterRestore(t *testing.T) {
	l := newSessionLedger(t, acme)
	l.signIn(acme, 1)
	_, id := l.readAll("", api.EventQuery{Logs: true})
	l.restoreRegion(l.FSM.View())
	l.MustApply(acme, &command.DeleteOrganization{})
	l.MustApply("", &command.EndQuiet{})
	cursor, _ := events.ParseCursor(id)
	if _, err := l.ReadAfter(t.Context(), api.Call{}, cursor, events.ReadOptions{Size: 1, StoredCursor: true}); err != nil {
		t.Error(err)
	}
	l.assertGone("", id)
}

func TestLogs_checkingCursorAfterRestoreSkipsOtherOrganizations(t *testing.T) {
	l := newSessionLedger(t, "zenith")
	l.signIn("zenith", 1)
	_, id := l.readAll("", api.EventQuery{Logs: true})
	cursor, _ := events.ParseCursor(id)
	l.restoreRegion(l.FSM.View())
	var allocations [2]float64
	for i := range allocations {
		for j := range 200 {
			slug := fmt.Sprintf("other-%d-%d", i, j)
			l.MustApply(directory.OrganizationID(slug),
				&command.CreateOrganization{OrganizationFields: command.OrganizationFields{Slug: slug, Name: "Name"}})
		}
		allocations[i] = testing.AllocsPerRun(5, func() { events.IsUpToDate(l.FSM.View(), api.Call{}, cursor, events.ReadOptions{Size: 1}) })
	}
	if allocations[1] > allocations[0]+100 {
		t.Errorf("allocations with 200 and 400 organizations: %v", allocations)
	}
}
