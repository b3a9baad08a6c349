package console

import (
	"fmt"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
	"domicile/internal/ui"
	"domicile/oidc/match"
)

func newOperatorRequest(t *testing.T, h *apitest.Harness, organization string) *Request {
	return &Request{
		Context: t.Context(), Console: h.Service, Caller: apitest.AsOperator().Caller, Language: ui.New().Languages()[0],
		Organization: Organization{ID: organization, Slug: organization},
	}
}

func TestExplainSignIns_readsOnlyTheHoldsOfItsRows(t *testing.T) {
	const acme, address = "acme", "ann@acme.example"
	h := apitest.New(t)
	h.Ledger.MustApply(acme, &command.CreateOrganization{OrganizationFields: command.OrganizationFields{
		Slug: acme, Name: acme, Domains: []string{"acme.example"}, Profile: directory.ProfileInterop,
	}})
	h.Ledger.MustApply(acme, &command.PutConnection{
		ID: "idp", Issuer: "https://idp.example", ClientID: "client", Enabled: true,
		ConnectionSettings: directory.ConnectionSettings{AuthMethod: directory.AuthBasic},
	})
	h.Ledger.MustApply(acme, &command.CreateUser{ID: "ann", Source: directory.SourceSCIM, UserFields: command.UserFields{
		Active: true, UserName: address, UserNameKey: address, Emails: []string{address}, Attributes: "{}",
	}})
	connection := h.StoredConnection(t, acme, "idp")
	h.SignIn(t, connection, "ann", "ann")
	hold := func(subject string) string {
		id := match.IdentityOfSubject(connection, subject)
		id.Emails, id.EmailVerified = []string{address}, true
		result := match.Decide(h.Ledger.FSM.View(), connection, &id)
		h.Ledger.MustApply(acme, match.NewHold(h.StoredOrganization(acme), connection, &id, &result))
		return directory.HoldID(connection.ID, subject)
	}
	open, req := hold("stranger"), newOperatorRequest(t, h, acme)
	explain := func() {
		rows := []signInRow{
			{SignInRow: api.SignInRow{Reason: "held", User: "ann", Hold: open, At: h.Ledger.Now()}},
			{SignInRow: api.SignInRow{Reason: "held", User: "ann", Hold: directory.HoldID(connection.ID, "answered"), At: h.Ledger.Now()}},
		}
		if err := req.explainSignIns(rows); err != nil {
			t.Fatal(err)
		}
		if len(rows[0].Questions) != 1 || rows[0].Questions[0].ID != open || rows[1].ReasonText != closedQuestion {
			t.Fatalf("the rows are %+v", rows)
		}
	}
	alone := testing.AllocsPerRun(1, explain)
	for i := range 100 {
		hold(fmt.Sprint("other-", i))
	}
	if amongMany := testing.AllocsPerRun(1, explain); amongMany > 2*alone {
		t.Errorf("the rows take %.0f allocations, and %.0f once there are other holds", alone, amongMany)
	}
}

func TestFormatRole_listsRolesOncePerRequest(t *testing.T) {
	h := apitest.New(t)
	h.Ledger.MustApply("", &command.PutRole{ID: "billing", RoleFields: directory.RoleFields{Name: "Billing"}})
	req := newOperatorRequest(t, h, h.CreateOrganization(t, "acme"))
	first := req.formatRole("billing")
	h.Ledger.SetUnavailable(true)
	if second := req.formatRole("billing"); first != "Billing" || second != first {
		t.Errorf("the role is named %q, and then %q", first, second)
	}
}
