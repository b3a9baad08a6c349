package admin_test

import (
	"encoding/csv"
	"slices"
	"strings"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// auditEvents returns the event names of the audit rows that match a query, newest first.
func (h *harness) auditEvents(t *testing.T, org string, q api.AuditQuery) (events []string) {
	t.Helper()
	for _, row := range apitest.Run(t, h, api.Do.ListAudit, apitest.AsOperator(org), q).Rows {
		events = append(events, row.Event)
	}
	return events
}

// Logs can be searched by date, by event, or by any of a user's names. Searching by name also finds users who were
// deleted or were never allowed to sign in.
func TestLogs_areSearchable(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.Ledger.Stop(time.Date(2030, 1, 30, 12, 0, 0, 0, time.UTC))
	ann := apitest.Run(t, h, api.Do.InviteUser, apitest.AsOperator(org), api.NewUser{
		Email: "ann.lee@acme.example", DisplayName: "Ann Lee",
	})
	h.Ledger.Advance(24 * time.Hour)
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, ann.ID), api.UserDeletion{})
	h.Ledger.MustApply(directory.OrganizationID(org), &command.RecordRefusals{Rows: []directory.SignIn{
		{Method: directory.SignInProvider, Reason: "not_provisioned", Reference: "4F2A9C01", Email: "eve@acme.example"},
	}})
	for name, c := range map[string]struct {
		query api.AuditQuery
		want  []string
	}{
		"by name":           {api.AuditQuery{User: "ann lee"}, []string{"user.deleted", "user.invited"}},
		"by address":        {api.AuditQuery{User: "Ann.Lee@acme.example"}, []string{"user.deleted", "user.invited"}},
		"by part of a name": {api.AuditQuery{User: "lee"}, []string{"user.deleted", "user.invited"}},
		"by a value":        {api.AuditQuery{Search: "ann.l"}, []string{"user.deleted", "user.invited"}},
		"unknown user":      {api.AuditQuery{User: "bob"}, nil},
		"on a day": {
			api.AuditQuery{User: "lee", Period: api.Period{Since: "2030-01-30", Until: "2030-01-30"}}, []string{"user.invited"},
		},
		"since a time": {
			api.AuditQuery{User: "lee", Period: api.Period{Since: "2030-01-31T10:00:00+01:00"}}, []string{"user.deleted"},
		},
		"by event": {
			api.AuditQuery{Event: "user.", Period: api.Period{Until: "2030-01-30"}}, []string{"user.invited"},
		},
		"part of an event":  {api.AuditQuery{Event: "use"}, nil},
		"without its dot":   {api.AuditQuery{Event: "User"}, []string{"user.deleted", "user.invited"}},
		"with a star":       {api.AuditQuery{Event: "user.*"}, []string{"user.deleted", "user.invited"}},
		"in capitals":       {api.AuditQuery{Event: "User.Deleted"}, []string{"user.deleted"}},
		"by what changed":   {api.AuditQuery{Search: "display_name"}, []string{"user.deleted", "user.invited"}},
		"by name and email": {api.AuditQuery{User: "Ann Lee <ann.lee@acme.example>"}, []string{"user.deleted", "user.invited"}},
	} {
		if got := h.auditEvents(t, org, c.query); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	apitest.WantRejected(t, h, api.Do.ListAudit, apitest.AsOperator(org), directory.KindInvalid, "since",
		api.AuditQuery{Period: api.Period{Since: "yesterdy"}})
	apitest.WantRejected(t, h, api.Do.ListSyncLog, apitest.AsOperator(org), directory.KindInvalid, "until",
		api.SyncQuery{Period: api.Period{Since: "2030-02-01", Until: "2030-01-01"}})
	for _, query := range []string{"EVE@acme.example", "eve"} {
		if rows := apitest.Run(t, h, api.Do.ListSignIns, apitest.AsOperator(org),
			api.SignInQuery{User: query}).Rows; len(rows) != 1 || rows[0].Email != "eve@acme.example" {
			t.Errorf("searching for %s returned %+v", query, rows)
		}
	}
	for query, want := range map[string]int{"ann lee": 2, "ann.lee@acme.example": 2, "eve": 0} {
		if rows := apitest.Run(t, h, api.Do.ListSyncLog, apitest.AsOperator(org),
			api.SyncQuery{User: query}).Rows; len(rows) != want {
			t.Errorf("the sync log has %d rows about %s, want %d", len(rows), query, want)
		}
	}
}

// The CSV export contains all matching rows. Strings are escaped so that spreadsheets treat them as plain text and
// programs can still recover the original values.
func TestDownloadSyncLogCSV_isSafeForSpreadsheets(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	names := []string{"=1+1", "+49", "-x", "@SUM(A1)", "'quoted'", "a \"b\", c", "007", "12E45", "Ann", "＝1"}
	var rows []directory.SyncRow
	for _, name := range names {
		rows = append(rows, directory.SyncRow{Resource: "User", Name: name, Status: 409, Detail: "line\r\nbreak"})
	}
	for range 40 { // more rows than fit on one API page
		h.Ledger.MustApply(directory.OrganizationID(org), &command.AppendSyncLog{Rows: rows})
	}
	var file downloadBuffer
	if err := apitest.Run(t, h, api.Do.SaveSyncLog, apitest.AsOperator(org),
		api.SyncQuery{Paging: api.Paging{PageSize: 1}}).Write(t.Context(), &file); err != nil {
		t.Fatal(err)
	}
	text, hasBOM := strings.CutPrefix(file.String(), "\ufeff")
	if !hasBOM || !strings.Contains(text, "\r\n") {
		t.Error("the file lacks a byte order mark or CRLF line endings")
	}
	table, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(table) != 1+40*len(names) {
		t.Fatalf("%d lines, %v", len(table), err)
	}
	name := slices.Index(table[0], "name")
	timeColumn := slices.Index(table[0], "at")
	for i, row := range table[1:] {
		for _, cell := range row {
			if cell != "" && strings.ContainsAny(cell[:1], "=+-@\t\r") {
				t.Errorf("a cell starts like a formula: %q", cell)
			}
		}
		if want := names[len(names)-1-i%len(names)]; strings.TrimPrefix(row[name], "'") != want {
			t.Errorf("%q is read as %q", want, row[name])
		}
		if !strings.HasSuffix(row[timeColumn], "Z") {
			t.Errorf("the time has no zone: %q", row[timeColumn])
		}
	}
}
