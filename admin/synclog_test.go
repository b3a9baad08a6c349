package admin_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestListSyncLog(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	const document = `{"userName":"Ann@a.example"}`
	rows := []directory.SyncRow{
		{Actor: "token:1", Resource: "User", ID: "u1", Name: "Ann@a.example", Changed: true, Document: document},
		{Actor: "token:1", Resource: "User", ID: "u1", Name: "Ann@a.example", Document: document},
		{Actor: "token:1", Resource: "Group", ID: "g1", Name: "Staff", Status: 409, Detail: "taken", Document: document},
		{Actor: "token:1", Status: 400, Detail: "no JSON", Document: document},
	}
	h.Ledger.MustApply(directory.OrganizationID(org), &command.AppendSyncLog{Rows: rows})
	for name, test := range map[string]struct {
		query api.SyncQuery
		want  string
	}{
		"all":             {api.SyncQuery{}, "3210"},
		"user by name":    {api.SyncQuery{User: "ann@A.example"}, "10"},
		"part of a name":  {api.SyncQuery{User: "NN@a"}, "10"},
		"user by id":      {api.SyncQuery{User: "u1"}, "10"},
		"user of a group": {api.SyncQuery{User: "staff"}, ""},
		"group":           {api.SyncQuery{Group: "STAFF"}, "2"},
		"either":          {api.SyncQuery{Group: "g1", User: "u1"}, "210"},
		"failed":          {api.SyncQuery{Outcome: "failed"}, "32"},
		"noop of a user":  {api.SyncQuery{Outcome: "noop", User: "u1"}, "1"},
		"ok":              {api.SyncQuery{Outcome: "ok"}, "0"},
	} {
		for _, size := range []int{1, 2, 50} {
			t.Run(fmt.Sprint(name, " by ", size), func(t *testing.T) {
				seen := ""
				apitest.ForEachPage(size, func(p api.Paging) api.NextPage {
					test.query.Paging = p
					page := apitest.Run(t, h, api.Do.ListSyncLog, apitest.AsOperator(org), test.query)
					if page.Counts.Failures != 2 || page.Counts.Rows != 4 {
						t.Fatalf("counts %+v", page.Counts)
					}
					for _, row := range page.Rows {
						seen += row.ID[strings.Index(row.ID, ".")+1:]
						full := apitest.Run(t, h, api.Do.GetSyncRow, apitest.AsOperator(org, row.ID))
						if row.Document != nil || string(full.Document) != document || full.Principal != "SCIM provisioning" {
							t.Fatalf("row %+v is %+v", row, full)
						}
						if row.Document = full.Document; !reflect.DeepEqual(row, full) {
							t.Fatalf("row %+v is %+v", row, full)
						}
					}
					return page.NextPage
				})
				if seen != test.want {
					t.Fatalf("saw rows %s, want %s", seen, test.want)
				}
			})
		}
	}
	for _, id := range []string{"", "1", "x.y", "01.0", "1.0.0", "99999999999999999999.0", "1.-1", "999.0"} {
		apitest.WantRejected(t, h, api.Do.GetSyncRow, apitest.AsOperator(org, id), directory.KindNotFound, "")
	}
	apitest.WantRejected(t, h, api.Do.ListSyncLog, apitest.AsOperator(org), directory.KindInvalid, "page_token",
		api.SyncQuery{Paging: api.Paging{PageToken: "MQ"}})
}

func TestListSyncLog_doesNotReadEarlierPagesAgain(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	const count = 2000
	for range count {
		h.Ledger.MustApply(directory.OrganizationID(org), &command.AppendSyncLog{
			Rows: []directory.SyncRow{{Actor: "token:1", Resource: "User", ID: "u1", Changed: true}},
		})
	}
	var allocations []float64 // Each row that is read is allocated.
	apitest.ForEachPage(100, func(p api.Paging) (next api.NextPage) {
		allocations = append(allocations, testing.AllocsPerRun(3, func() {
			next = apitest.Run(t, h, api.Do.ListSyncLog, apitest.AsOperator(org), api.SyncQuery{Paging: p}).NextPage
		}))
		return next
	})
	if len(allocations) != count/100 || allocations[len(allocations)-1] > allocations[0]+count/2 {
		t.Errorf("allocations per page: %v", allocations)
	}
}
