package connection_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

// proveDomain verifies a domain by its DNS record, and returns that record.
func (h *harness) proveDomain(t *testing.T, org, name string) api.DomainRecord {
	t.Helper()
	record := *h.ClaimDomain(t, org, name).Record
	h.DNS.SetTXT(record.Name, record.Value)
	h.verifyDomain(t, org, name, "found")
	return record
}

func (h *harness) addSubdomains(t *testing.T, org, parent string, names ...string) []api.Domain {
	t.Helper()
	return apitest.Run(t, h, api.Do.AddSubdomains, apitest.AsOwner(org, parent), api.NewSubdomains{Names: names}).Domains
}

func (h *harness) wantDomains(t *testing.T, org string, want ...string) {
	t.Helper()
	if got := h.StoredOrganization(org).Record().Domains; !slices.Equal(got, want) {
		t.Errorf("the organization has the domains %q, want %q", got, want)
	}
	if err := h.Ledger.FSM.View().Check(); err != nil {
		t.Error(err)
	}
}

func TestSubdomains_needNoRecord(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.proveDomain(t, org, "acme.example")
	h.proveDomain(t, org, "own.acme.example")
	h.ClaimDomain(t, org, "uk.acme.example")
	for range 2 {
		added := h.addSubdomains(t, org, "acme.example", " UK.acme.example", "uk.acme.example", "a.b.acme.example", "own.acme.example")
		if len(added) != 3 || added[0].State != "verified" || added[0].Parent != "acme.example" || added[0].Record != nil ||
			added[2].Parent != "" {
			t.Errorf("got %+v", added)
		}
		h.wantDomains(t, org, "acme.example", "own.acme.example", "uk.acme.example", "a.b.acme.example")
	}
	if found := apitest.Run(t, h, api.Do.LookUpDomain, api.Call{Caller: apitest.AsOperator().Caller, ID: "uk.acme.example"}); found.Organization != org {
		t.Errorf("the lookup gave %+v", found)
	}
	apitest.WantRejected(t, h, api.Do.VerifyDomain, apitest.AsOwner(org, "uk.acme.example"), directory.KindConflict, "")
}

func TestSubdomains_areAddedAllOrNone(t *testing.T) {
	h := newHarness(t)
	org, other := h.CreateOrganization(t, "acme"), h.CreateOrganization(t, "globex")
	h.proveDomain(t, org, "acme.example")
	h.proveDomain(t, org, "amazonaws.com")
	h.proveDomain(t, other, "labs.acme.example")
	h.ClaimDomain(t, org, "pending.example")
	h.addSubdomains(t, org, "acme.example", "de.acme.example")
	var tooMany []string
	for i := range directory.MaxDomains - 3 {
		tooMany = append(tooMany, fmt.Sprint("n", i, ".acme.example"))
	}
	for _, tc := range []struct {
		parent string
		names  []string
		kind   directory.Kind
		field  string
	}{
		{"acme.example", nil, directory.KindInvalid, "names"},
		{"acme.example", []string{"uk.acme.example", "*.acme.example"}, directory.KindInvalid, "names"},
		{"acme.example", []string{"uk.acme.example", "notacme.example"}, directory.KindInvalid, "names"},
		{"acme.example", []string{"acme.example"}, directory.KindInvalid, "names"},
		{"acme.example", []string{"uk.acme.example", "labs.acme.example"}, directory.KindConflict, "names"},
		{"acme.example", []string{"uk.acme.example", "a.b.labs.acme.example"}, directory.KindConflict, "names"},
		{"acme.example", tooMany, directory.KindTooLarge, "names"},
		{"amazonaws.com", []string{"s3.amazonaws.com"}, directory.KindInvalid, "names"},
		{"amazonaws.com", []string{"customer.s3.amazonaws.com"}, directory.KindInvalid, "names"},
		{"de.acme.example", []string{"a.de.acme.example"}, directory.KindConflict, ""},
		{"pending.example", []string{"uk.pending.example"}, directory.KindConflict, ""},
		{"labs.acme.example", []string{"uk.labs.acme.example"}, directory.KindNotFound, ""},
	} {
		apitest.WantRejected(t, h, api.Do.AddSubdomains, apitest.AsOwner(org, tc.parent), tc.kind, tc.field, api.NewSubdomains{Names: tc.names})
	}
	h.wantDomains(t, org, "acme.example", "amazonaws.com", "de.acme.example")
}

func TestSubdomains_endWithTheirParent(t *testing.T) {
	for name, end := range map[string]func(*testing.T, *harness, string, api.DomainRecord){
		"removal": func(t *testing.T, h *harness, org string, _ api.DomainRecord) {
			apitest.Run(t, h, api.Do.DeleteDomain, apitest.AsOwner(org, "acme.example"))
		},
		"removal by the operator": func(t *testing.T, h *harness, org string, _ api.DomainRecord) {
			apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
				apitest.ParseOrganizationPatch(`{"domains":["own.acme.example","uk.acme.example"]}`))
		},
		"lapse": func(t *testing.T, h *harness, _ string, record api.DomainRecord) {
			h.DNS.SetTXT(record.Name)
			h.recheckFor(t, 16)
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			org := h.CreateOrganization(t, "acme")
			record := h.proveDomain(t, org, "acme.example")
			h.proveDomain(t, org, "own.acme.example")
			h.addSubdomains(t, org, "acme.example", "uk.acme.example")
			h.recheckFor(t, 16)
			h.wantDomains(t, org, "acme.example", "own.acme.example", "uk.acme.example")

			end(t, h, org, record)
			h.wantDomains(t, org, "own.acme.example")
			rows := apitest.Run(t, h, api.Do.ListAudit, apitest.AsOwner(org)).Rows
			if len(rows) < 2 || rows[1].Event != "domain.subdomain_ended" || rows[1].Subject != "uk.acme.example" {
				t.Errorf("the audit log has %+v", rows)
			}
			h.proveDomain(t, org, "acme.example")
			h.wantDomains(t, org, "own.acme.example", "acme.example")
		})
	}
}

func (h *harness) recheckFor(t *testing.T, days int) {
	t.Helper()
	for range days {
		h.Ledger.Advance(day)
		if err := h.RecheckDomains(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
}

func TestSubdomains_ofAListedDomainNeedAConnection(t *testing.T) {
	h := newHarness(t)
	org, other := h.CreateOrganization(t, "acme"), h.CreateOrganization(t, "globex")
	h.proveDomain(t, org, "acme.example")
	h.proveDomain(t, org, "labs.example")
	h.proveDomain(t, other, "sold.labs.example")
	connect := func(id directory.ConnectionID, domains ...string) {
		h.Ledger.MustApply(directory.OrganizationID(org), &command.PutConnection{
			ID: id, Issuer: "https://" + string(id) + ".example", ClientID: "domicile", Enabled: true, Domains: domains,
		})
	}
	labs := apitest.AsOwner(org, "labs.example")
	request := func(connection, name string) api.NewSubdomains {
		return api.NewSubdomains{Names: []string{name}, Connection: connection}
	}
	connect("labs", "labs.example")
	h.addSubdomains(t, org, "labs.example", "old.labs.example") // There is no other connection yet.
	connect("main")
	h.addSubdomains(t, org, "acme.example", "uk.acme.example")

	apitest.WantRejected(t, h, api.Do.AddSubdomains, labs, directory.KindConflict, "connection_id", request("", "uk.labs.example"))
	apitest.WantRejected(t, h, api.Do.AddSubdomains, labs, directory.KindInvalid, "connection_id", request("none", "uk.labs.example"))
	apitest.WantRejected(t, h, api.Do.AddSubdomains, labs, directory.KindConflict, "names", request("labs", "sold.labs.example"))
	apitest.WantRejected(t, h, api.Do.AddSubdomains, apitest.AsOwner(org, "acme.example"), directory.KindConflict, "connection_id",
		request("labs", "de.acme.example"))
	h.Ledger.Advance(time.Second)
	connect("newer")
	apitest.WantRejected(t, h, api.Do.AddSubdomains, labs, directory.KindConflict, "connection_id", request("newer", "uk.labs.example"))
	apitest.Run(t, h, api.Do.AddSubdomains, labs, request("labs", "uk.labs.example"))
	apitest.Run(t, h, api.Do.AddSubdomains, labs, request("main", "de.labs.example"))
	apitest.Run(t, h, api.Do.AddSubdomains, labs, request("labs", "de.labs.example")) // An existing name stays as it is.
	if got := h.StoredConnection(t, org, "labs").Domains; !slices.Equal(got, []string{"labs.example", "uk.labs.example"}) {
		t.Errorf("the subsidiary's connection lists %q", got)
	}
	if h.StoredOrganization(org).IsAuthoritative(h.StoredConnection(t, org, "main"), "uk.labs.example") {
		t.Error("the other connection is trusted for the subsidiary's subdomain")
	}
}
