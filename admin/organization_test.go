package admin_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

func TestCreateOrganization(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "  Acme Inc. ", Domains: []string{"Acme.Example", "acme.test"}, Root: &api.Root{Email: " Root@Acme.Example "},
		},
	})
	if org.Name != "Acme Inc." || !slices.Equal(org.Domains, []string{"acme.example", "acme.test"}) ||
		org.Root.Email != "root@acme.example" || org.Profile != "interop" {
		t.Fatalf("created %+v", org)
	}
	if org.Created.Unix() == 0 || org.Modified != org.Created {
		t.Fatalf("wrong timestamps: %+v", org)
	}
	if got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org.ID)); got.Slug != "acme" ||
		got.Created != org.Created {
		t.Fatalf("got %+v", got)
	}
}

func TestCreateOrganization_rejectsInvalidInput(t *testing.T) {
	type fields = api.OrganizationFields
	h := newHarness(t)
	apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "taken", OrganizationFields: fields{Name: "x", Domains: []string{"taken.example"}},
	})
	for name, test := range map[string]struct {
		slug  string
		in    fields
		kind  directory.Kind
		field string
	}{
		"no slug":         {"", fields{Name: "x"}, directory.KindInvalid, "slug"},
		"capital slug":    {"Acme", fields{Name: "x"}, directory.KindInvalid, "slug"},
		"long slug":       {strings.Repeat("a", 64), fields{Name: "x"}, directory.KindInvalid, "slug"},
		"no name":         {"a", fields{Name: "  "}, directory.KindInvalid, "name"},
		"long name":       {"a", fields{Name: strings.Repeat("x", 201)}, directory.KindInvalid, "name"},
		"control in name": {"a", fields{Name: "a\x1b[2J"}, directory.KindInvalid, "name"},
		"broken UTF-8":    {"a", fields{Name: "a\xff"}, directory.KindInvalid, "name"},
		"domain":          {"a", fields{Name: "x", Domains: []string{"nodots"}}, directory.KindInvalid, "domains"},
		"domain twice":    {"a", fields{Name: "x", Domains: []string{"a.b", "A.B"}}, directory.KindInvalid, "domains"},
		"Kelvin sign":     {"a", fields{Name: "x", Domains: []string{"\u212aelvin.example"}}, directory.KindInvalid, "domains"},
		"root":            {"a", fields{Name: "x", Root: &api.Root{Email: "nobody"}}, directory.KindInvalid, "root.email"},
		"profile":         {"a", fields{Name: "x", Profile: "lax"}, directory.KindInvalid, "scim_profile"},
		"slug taken":      {"taken", fields{Name: "x"}, directory.KindConflict, "slug"},
		"domain taken":    {"a", fields{Name: "x", Domains: []string{"TAKEN.example"}}, directory.KindConflict, "domains"},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.CreateOrganization, apitest.AsOperator(), test.kind, test.field,
				api.NewOrganization{Slug: test.slug, OrganizationFields: test.in})
		})
	}
}

func TestCreateOrganization_oneConcurrentRequestWins(t *testing.T) {
	h := newHarness(t)
	acme := api.NewOrganization{Slug: "acme", OrganizationFields: api.OrganizationFields{Name: "Acme"}}
	apitest.WantExactlyOneSuccess(t, directory.KindConflict, "slug", func(int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.CreateOrganization, apitest.AsOperator(), acme)
		return err
	})
}

func TestUpdateOrganization_changesOnlyPatchedFields(t *testing.T) {
	h := newHarness(t)
	org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "acme",
		OrganizationFields: api.OrganizationFields{
			Name: "Acme", Domains: []string{"acme.example"}, Root: &api.Root{Email: "root@acme.example"},
		},
	})
	for _, step := range []struct{ change, want string }{
		{`{}`, "Acme [acme.example] {root@acme.example} interop"},
		{`{"scim_profile": "strict"}`, "Acme [acme.example] {root@acme.example} strict"},
		{`{"name": "Acme 2"}`, "Acme 2 [acme.example] {root@acme.example} strict"},
		{`{"root": {"email": ""}}`, "Acme 2 [acme.example] {} strict"},
		{`{"domains": []}`, "Acme 2 [] {} strict"},
	} {
		apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org.ID), apitest.ParseOrganizationPatch(step.change))
		got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org.ID))
		if got.Root == nil {
			got.Root = new(api.Root)
		}
		if text := fmt.Sprint(got.Name, " ", got.Domains, " {", got.Root.Email, "} ", got.Profile); text != step.want {
			t.Fatalf("got %q, want %q", text, step.want)
		}
	}
	apitest.WantRejected(t, h, api.Do.UpdateOrganization, apitest.AsOperator("unknown"), directory.KindNotFound, "",
		apitest.ParseOrganizationPatch(`{"name": "Acme 2"}`))
}

func TestUpdateOrganization_preservesConcurrentChanges(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	h.runBeforeNextCommand(command.KindUpdateOrganization, func() error {
		_, err := api.Run(t.Context(), h.Service, api.Do.UpdateOrganization, apitest.AsOperator(org),
			apitest.ParseOrganizationPatch(`{"scim_profile": "entra"}`))
		return err
	})
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.ParseOrganizationPatch(`{"name": "Acme 2"}`))
	if got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOperator(org)); got.Name != "Acme 2" ||
		got.Profile != "entra" {
		t.Fatalf("got %+v", got)
	}
}

// An owner cannot change operator-only fields, but can change the others.
func TestUpdateOrganization_ownerCannotChangeOperatorFields(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	allowed := `{"name": "Acme 2", "sign_in": {"require_sso": true}, "break_glass": [], "phone": {"may_change": true}}`
	if got := apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOwner(org),
		apitest.ParseOrganizationPatch(allowed)); got.Name != "Acme 2" || !got.SignIn.RequireSSO || !got.Phone.MayChange {
		t.Fatalf("got %+v", got)
	}
	for text, field := range map[string]string{
		`{"plan": ""}`: "plan", `{"name": "Acme 3", "scim": "active"}`: "scim",
		`{"Domains": ["acme.example"]}`: "Domains", `{"root": null}`: "root",
	} {
		apitest.WantRejected(t, h, api.Do.UpdateOrganization, apitest.AsOwner(org), directory.KindForbidden, field,
			apitest.ParseOrganizationPatch(text))
	}
	if got := apitest.Run(t, h, api.Do.GetOrganization, apitest.AsOwner(org)); got.Name != "Acme 2" {
		t.Fatalf("a rejected change modified the organization: %+v", got)
	}
}

func TestListOrganizations_searchesNamesSlugsDomainsAndReferenceIDs(t *testing.T) {
	h := newHarness(t)
	h.CreateOrganization(t, "other")
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org),
		apitest.ParseOrganizationPatch(`{"name": "Müller Rockets", "domains": ["space.example"], "reference_id": "Org-77"}`))
	for search, want := range map[string]int{
		"MÜLLER": 1, "mueller": 1, "muller": 1, "rockets, acme": 1, "space.ex": 1, "org-77": 1, "": 2,
		"org-7": 0, "rockets boats": 0, "rockets other": 0,
	} {
		found := apitest.Run(t, h, api.Do.ListOrganizations, apitest.AsOperator(), api.OrganizationQuery{Search: search})
		if got := found.Organizations; len(got) != want || want == 1 && got[0].ID != org {
			t.Errorf("%q finds %+v, want %d organizations", search, got, want)
		}
	}
}

func TestListOrganizations(t *testing.T) {
	h := newHarness(t)
	for i := range 7 {
		h.CreateOrganization(t, fmt.Sprintf("org-%d", i))
	}
	pages, seen := 0, make(map[string]bool)
	apitest.ForEachPage(3, func(p api.Paging) api.NextPage {
		page := apitest.Run(t, h, api.Do.ListOrganizations, apitest.AsOperator(), api.OrganizationQuery{Paging: p})
		for _, org := range page.Organizations {
			if seen[org.ID] {
				t.Fatalf("%s is listed twice", org.ID)
			}
			seen[org.ID] = true
		}
		pages++
		return page.NextPage
	})
	if pages != 3 || len(seen) != 7 {
		t.Fatalf("%d pages, %d organizations", pages, len(seen))
	}
	named := apitest.Run(t, h, api.Do.ListOrganizations, apitest.AsOperator(),
		api.OrganizationQuery{Slug: "org-4"}).Organizations
	if len(named) != 1 || named[0].Slug != "org-4" {
		t.Fatalf("by slug: %+v", named)
	}
	for name, test := range map[string]struct {
		paging api.Paging
		field  string
	}{
		"too many":      {api.Paging{PageSize: 201}, "page_size"},
		"negative":      {api.Paging{PageSize: -1}, "page_size"},
		"not our token": {api.Paging{PageToken: "?"}, "page_token"},
		"truncated":     {api.Paging{PageToken: "zz"}, "page_token"},
		"not an ID":     {api.Paging{PageToken: "AAAA"}, "page_token"},
		"long token":    {api.Paging{PageToken: strings.Repeat("A", 4000)}, "page_token"},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.ListOrganizations, apitest.AsOperator(), directory.KindInvalid,
				test.field, api.OrganizationQuery{Paging: test.paging})
		})
	}
}

func TestDeleteOrganization(t *testing.T) {
	h := newHarness(t)
	org := h.CreateOrganization(t, "acme")
	apitest.Run(t, h, api.Do.DeleteOrganization, apitest.AsOperator(org))
	apitest.WantRejected(t, h, api.Do.DeleteOrganization, apitest.AsOperator(org), directory.KindNotFound, "")
	apitest.WantRejected(t, h, api.Do.GetOrganization, apitest.AsOperator(org), directory.KindNotFound, "")
	h.CreateOrganization(t, "acme") // the slug is available again
}
