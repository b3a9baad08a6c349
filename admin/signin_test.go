package admin_test

import (
	"fmt"
	"slices"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// listAllSignIns reads all matching sign-ins in pages of two, and formats each row as a string.
func (h *harness) listAllSignIns(t *testing.T, org string, q api.SignInQuery) (rows []string) {
	t.Helper()
	apitest.ForEachPage(2, func(p api.Paging) api.NextPage {
		q.Paging = p
		page := apitest.Run(t, h, api.Do.ListSignIns, apitest.AsOperator(org), q)
		for _, row := range page.Rows {
			rows = append(rows, fmt.Sprint(row.Outcome, " ", row.UserName, row.Email, " ", row.Reason, row.Reference))
		}
		return page.NextPage
	})
	return rows
}

func TestSignIns(t *testing.T) {
	h := newHarness(t)
	connection, users := h.createOrganizationWithConnection(t, "acme")
	otherConnection, others := h.createOrganizationWithConnection(t, "other")
	org := string(connection.Organization)
	h.SignIn(t, otherConnection, others[0], "x")
	h.SignIn(t, connection, users[0], "ann")
	refusal := directory.SignIn{
		At: directory.Time(h.Ledger.Now().UnixMicro()), Method: directory.SignInProvider, Connection: connection.ID,
	}
	first := refusal
	second := refusal
	third := refusal
	first.Reason, first.Reference = "not_provisioned", "4F2A9C01"
	second.Reason, second.Reference, second.User = "inactive", "0000FFFF", directory.ResourceID(users[1])
	h.Ledger.MustApply(connection.Organization, &command.RecordRefusals{Rows: []directory.SignIn{first, second}})
	h.SignIn(t, connection, users[1], "bob")
	third.Reason = "token_time"
	h.Ledger.MustApply(connection.Organization, &command.RecordRefusals{Rows: []directory.SignIn{third}})

	const ann, bob = "signed_in ann@acme.example ", "signed_in bob@acme.example "
	const unknown, inactive, late = "refused  not_provisioned4F2A9C01", "refused bob@acme.example inactive0000FFFF", "refused  token_time"
	for name, c := range map[string]struct {
		query api.SignInQuery
		want  []string
	}{
		"all":                          {api.SignInQuery{}, []string{late, bob, inactive, unknown, ann}},
		"signed in":                    {api.SignInQuery{Outcome: "signed_in"}, []string{bob, ann}},
		"refused":                      {api.SignInQuery{Outcome: "refused"}, []string{late, inactive, unknown}},
		"by id":                        {api.SignInQuery{User: users[1]}, []string{bob, inactive}},
		"by name":                      {api.SignInQuery{User: "BOB@acme.example"}, []string{bob, inactive}},
		"by both":                      {api.SignInQuery{User: users[1], Outcome: "refused"}, []string{inactive}},
		"by reference":                 {api.SignInQuery{Reference: " 4f2a9c01"}, []string{unknown}},
		"by another reference":         {api.SignInQuery{Reference: "4F2A"}, nil},
		"user of another organization": {api.SignInQuery{User: others[0]}, nil},
		"unknown user":                 {api.SignInQuery{User: "nobody"}, nil},
	} {
		if got := h.listAllSignIns(t, org, c.query); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
	if got := h.listAllSignIns(t, string(otherConnection.Organization), api.SignInQuery{}); !slices.Equal(got,
		[]string{"signed_in ann@other.example "}) {
		t.Errorf("the other organization has %q", got)
	}
	apitest.Run(t, h, api.Do.DeleteUser, apitest.AsOperator(org, users[1]))
	if got := h.listAllSignIns(t, org, api.SignInQuery{User: users[1]}); !slices.Equal(got, []string{
		"signed_in bob@acme.example ", "refused bob@acme.example inactive0000FFFF",
	}) {
		t.Errorf("sign-ins of a deleted user: %q", got)
	}
	for _, token := range []string{"AAAA", "%", "MS4xLjE"} {
		apitest.WantRejected(t, h, api.Do.ListSignIns, apitest.AsOperator(org), directory.KindInvalid, "page_token",
			api.SignInQuery{Paging: api.Paging{PageToken: token}})
	}
	apitest.WantRejected(t, h, api.Do.ListSignIns, apitest.AsOperator(org), directory.KindInvalid, "page_size",
		api.SignInQuery{Paging: api.Paging{PageSize: 201}})
	apitest.WantRejected(t, h, api.Do.ListSignIns, apitest.AsOperator("nowhere"), directory.KindNotFound, "")
}

// A break-glass sign-in can be found by its email address.
func TestSignIns_findsBreakGlassSignInByEmail(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Domains: []string{"acme.example"}, Root: &api.Root{Email: "root@acme.example"},
			BreakGlass: []string{"glass@acme.example"},
		},
	}).ID
	h.signInLocally(t, org, "root@acme.example")
	h.signInLocally(t, org, "glass@acme.example")
	want := []string{"signed_in root@acme.exampleglass@acme.example "}
	if got := h.listAllSignIns(t, org, api.SignInQuery{User: "Glass@acme.example"}); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// Filters skip whole segments by their keys, so each row that they look for is followed by several full segments here.
func TestLogFilters_findRowsInOlderSegments(t *testing.T) {
	h := newHarness(t)
	connection, users := h.createOrganizationWithConnection(t, "acme")
	id, ann, bob := connection.Organization, directory.ResourceID(users[0]), directory.ResourceID(users[1])
	call := apitest.AsOperator(string(id))
	refuse := func(row directory.SignIn) command.Payload {
		row.At, row.Method, row.Reason = directory.Time(h.Ledger.Now().UnixMicro()), directory.SignInProvider, "inactive"
		return &command.RecordRefusals{Rows: []directory.SignIn{row}}
	}
	fail := func(resource string, id directory.ResourceID, name string) command.Payload {
		return &command.AppendSyncLog{Rows: []directory.SyncRow{{Resource: resource, ID: id, Name: name, Status: 400}}}
	}
	putTeam := func(id string) command.Payload {
		return &command.PutTeam{ID: directory.TeamID(id), TeamFields: directory.TeamFields{Name: id}, NameKey: id}
	}
	for _, p := range []command.Payload{
		refuse(directory.SignIn{User: ann, Reference: "4F2A9C01"}), refuse(directory.SignIn{Email: "Jürgen@acme.example"}),
		fail("User", ann, ""), fail("User", "", "Strauß"), fail("Group", "sales", "Sales"), putTeam("first"), &command.DeleteTeam{ID: "first"},
	} {
		if _, err := h.Ledger.Propose(t.Context(), command.Command{Organization: id, Actor: "user:" + users[0], Payload: p}); err != nil {
			t.Fatal(err)
		}
	}
	h.Ledger.MustApplyMany(id, 900, func(i int) command.Payload {
		return []command.Payload{refuse(directory.SignIn{User: bob}), fail("User", bob, "bob"), putTeam(fmt.Sprint("team-", i))}[i%3]
	})
	for _, q := range []api.SignInQuery{
		{User: users[0]}, {User: "ANN@acme.example"}, {User: "ann@"}, {User: "JÜRGEN@acme.example"}, {User: "rgen@"}, {Reference: "4f2a9c01"},
	} {
		if rows := apitest.Run(t, h, api.Do.ListSignIns, call, q).Rows; len(rows) != 1 {
			t.Errorf("%+v finds %d sign-ins", q, len(rows))
		}
	}
	for _, q := range []api.SyncQuery{{User: users[0]}, {User: "ann@acme.example"}, {User: "STRAUSS"}, {Group: "SALES"}, {Group: "sal"}} {
		q.Outcome = "failed"
		if rows := apitest.Run(t, h, api.Do.ListSyncLog, call, q).Rows; len(rows) != 1 {
			t.Errorf("%+v finds %d sync log rows", q, len(rows))
		}
	}
	for _, q := range []api.AuditQuery{{Event: "team.deleted"}, {Event: "team.deleted", User: "ann@acme.example"}, {User: users[0], Event: "team.deleted."}} {
		if rows := apitest.Run(t, h, api.Do.ListAudit, call, q).Rows; len(rows) != 1 {
			t.Errorf("%+v finds %d audit rows", q, len(rows))
		}
	}
}
