package admin_test

import (
	"encoding/json"
	"sync"
	"testing"

	"domicile/admin/admintest"
	"domicile/admin/apitest"
	"domicile/fsm/command"
	"domicile/fsm/directory"
	"domicile/internal/api"
)

var (
	basic    = api.Plan{Name: "basic", SignIn: true}
	business = api.Plan{Name: "business", SignIn: true, SCIM: true}
	syncOnly = api.Plan{Name: "sync-only", SCIM: true}
)

// parseSettingsPatch parses a JSON patch of the region's settings.
func parseSettingsPatch(text string) (patch api.Patch[api.Settings]) {
	if err := json.Unmarshal([]byte(text), &patch); err != nil {
		panic(err)
	}
	return patch
}

func TestSettings(t *testing.T) {
	h := newHarness(t)
	if first := apitest.Run(t, h, api.Do.GetSettings, apitest.AsOperator()); first.Version != 0 || first.NewSCIM != "off" {
		t.Fatalf("initial settings: %+v", first)
	}
	put := apitest.Run(t, h, api.Do.PutSettings, apitest.AsOperator(), apitest.NewSettingsPatch(api.Settings{
		Plans: []api.Plan{basic, business}, DefaultPlan: "basic", NewSCIM: "active", RequestRate: -1,
	}))
	if put.Version == 0 {
		t.Fatalf("put %+v", put)
	}
	got := apitest.Run(t, h, api.Do.GetSettings, apitest.AsOperator())
	if got.Version != put.Version || len(got.Plans) != 2 || got.RequestRate != -1 {
		t.Fatalf("got %+v", got)
	}
	apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), api.NewOrganization{
		Slug: "a", OrganizationFields: api.OrganizationFields{Name: "A", Plan: "business"},
	})
	for name, test := range map[string]struct {
		in    api.Settings
		kind  directory.Kind
		field string
	}{
		"stale version": {api.Settings{Version: put.Version + 1, Plans: got.Plans}, directory.KindStale, ""},
		"plan in use":   {api.Settings{Plans: []api.Plan{basic}}, directory.KindConflict, "plans"},
		"plan twice":    {api.Settings{Plans: []api.Plan{business, business}}, directory.KindInvalid, "plans"},
		"plan unnamed":  {api.Settings{Plans: []api.Plan{{}}}, directory.KindInvalid, "plans"},
		"plan spaced":   {api.Settings{Plans: []api.Plan{{Name: " a"}}}, directory.KindInvalid, "plans"},
		"plan control":  {api.Settings{Plans: []api.Plan{{Name: "a\nb"}}}, directory.KindInvalid, "plans"},
		"no default": {
			api.Settings{Plans: []api.Plan{business}, DefaultPlan: "gold"}, directory.KindInvalid, "default_plan",
		},
		"no plans": {api.Settings{DefaultPlan: "basic"}, directory.KindInvalid, "default_plan"},
		"rate":     {api.Settings{RequestRate: 1_000_001}, directory.KindInvalid, "request_rate"},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRejected(t, h, api.Do.PutSettings, apitest.AsOperator(), test.kind, test.field,
				apitest.NewSettingsPatch(test.in))
		})
	}
}

func TestSettings_oneConcurrentUpdateWins(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{RequestRate: 1})
	base := apitest.Run(t, h, api.Do.GetSettings, apitest.AsOperator())
	apitest.WantExactlyOneSuccess(t, directory.KindStale, "", func(i int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.AsOperator(),
			apitest.NewSettingsPatch(api.Settings{RequestRate: 10 + i, Version: base.Version}))
		return err
	})
}

// If two callers concurrently write the settings for the first time, neither change is lost.
func TestSettings_concurrentFirstWritesAreMerged(t *testing.T) {
	h := newHarness(t)
	h.runBeforeNextCommand(command.KindPutSettings, func() error {
		_, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.AsOperator(),
			parseSettingsPatch(`{"request_rate":7}`))
		return err
	})
	got := apitest.Run(t, h, api.Do.PutSettings, apitest.AsOperator(), parseSettingsPatch(`{"scim_without_sign_in":true}`))
	if got.RequestRate != 7 || !got.SCIMWithoutSignIn {
		t.Errorf("put %+v", got)
	}
}

// Changing one setting leaves the others unchanged, even if several callers do so concurrently.
func TestUpdateSettings_changesOnlyPatchedFields(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic, business}, DefaultPlan: "basic", RequestRate: 7})
	var group sync.WaitGroup
	for _, text := range []string{`{"new_scim": "active"}`, `{"scim_without_sign_in": true}`, `{"default_plan": "business"}`} {
		group.Go(func() {
			if _, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.AsOperator(),
				parseSettingsPatch(text)); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	got := apitest.Run(t, h, api.Do.GetSettings, apitest.AsOperator())
	if len(got.Plans) != 2 || got.RequestRate != 7 || got.NewSCIM != "active" || !got.SCIMWithoutSignIn ||
		got.DefaultPlan != "business" {
		t.Fatalf("%+v", got)
	}
	// The default plan cannot be removed, because that would lock out the organizations that use it.
	one := parseSettingsPatch(`{"plans": [{"name": "basic", "sign_in": true, "scim": false}]}`)
	apitest.WantRejected(t, h, api.Do.PutSettings, apitest.AsOperator(), directory.KindInvalid, "default_plan", one)
	if got := apitest.Run(t, h, api.Do.PutSettings, apitest.AsOperator(),
		parseSettingsPatch(`{"plans": []}`)); got.DefaultPlan != "" || got.RequestRate != 7 {
		t.Fatalf("without plans %+v", got)
	}
}

func TestCreateOrganization_setsInitialSCIMState(t *testing.T) {
	type fields = api.OrganizationFields
	plans := []api.Plan{basic, business, syncOnly}
	for name, test := range map[string]struct {
		settings api.Settings
		in       fields
		want     string
		kind     directory.Kind
		field    string
	}{
		"unspecified":                    {want: "off"},
		"set in the request":             {in: fields{SCIM: "active"}, want: "active"},
		"set in the settings":            {settings: api.Settings{NewSCIM: "active"}, want: "active"},
		"request overrides the settings": {settings: api.Settings{NewSCIM: "active"}, in: fields{SCIM: "off"}, want: "off"},
		"in the plan": {
			settings: api.Settings{Plans: plans, NewSCIM: "requested"}, in: fields{Plan: "business"}, want: "requested",
		},
		"not in the plan": {
			settings: api.Settings{Plans: plans, NewSCIM: "active"}, in: fields{Plan: "basic"}, want: "off",
		},
		"requested, not in the plan": {
			settings: api.Settings{Plans: plans}, in: fields{Plan: "basic", SCIM: "requested"},
			kind: directory.KindForbidden, field: "scim",
		},
		"requested without a plan": {
			settings: api.Settings{Plans: plans}, in: fields{SCIM: "active"}, kind: directory.KindForbidden, field: "scim",
		},
		"default plan": {
			settings: api.Settings{Plans: plans, DefaultPlan: "business"}, in: fields{SCIM: "active"}, want: "active",
		},
		"unknown plan": {
			settings: api.Settings{Plans: plans}, in: fields{Plan: "gold"}, kind: directory.KindInvalid, field: "plan",
		},
		"no plans defined": {in: fields{Plan: "basic"}, kind: directory.KindInvalid, field: "plan"},
		"unknown state":    {in: fields{SCIM: "on"}, kind: directory.KindInvalid, field: "scim"},
		"invalid principal": {
			in: fields{Principal: "a\x00b"}, kind: directory.KindInvalid, field: "scim_principal",
		},
		"unknown policy": {
			in: fields{DeletePolicy: "keep"}, kind: directory.KindInvalid, field: "delete_policy",
		},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			h.PutSettings(t, test.settings)
			test.in.Name = "Acme"
			in := api.NewOrganization{Slug: "acme", OrganizationFields: test.in}
			if test.kind != 0 {
				apitest.WantRejected(t, h, api.Do.CreateOrganization, apitest.AsOperator(), test.kind, test.field, in)
				return
			}
			if org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.AsOperator(), in); org.SCIM != test.want {
				t.Fatalf("SCIM is %s, want %s", org.SCIM, test.want)
			}
		})
	}
}

func TestUpdateOrganization_validatesSCIMTransitions(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic, business, syncOnly}, DefaultPlan: "business"})
	org := h.CreateOrganization(t, "acme")
	wantAccepted := func(text string) {
		t.Helper()
		apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), apitest.ParseOrganizationPatch(text))
	}
	wantRejected := func(kind directory.Kind, field, text string) {
		t.Helper()
		apitest.WantRejected(t, h, api.Do.UpdateOrganization, apitest.AsOperator(org), kind, field,
			apitest.ParseOrganizationPatch(text))
	}
	wantAccepted(`{"scim": "requested"}`)
	wantRejected(directory.KindConflict, "scim", `{"scim": "approved"}`) // single sign-on is not set up yet

	disabled := apitest.NewConnection(issuer)
	disabled.Enabled = new(false)
	connection := apitest.Run(t, h, api.Do.CreateConnection, apitest.AsOperator(org), disabled)
	wantRejected(directory.KindConflict, "scim", `{"scim": "active"}`)
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.AsOperator(org, connection.ID), apitest.NewConnection(issuer))
	wantAccepted(`{"scim": "approved"}`)
	wantAccepted(`{"scim": "active"}`)
	wantRejected(directory.KindConflict, "scim", `{"scim": "requested"}`) // not a valid transition

	wantAccepted(`{"plan": "basic", "scim_paused": true}`) // a downgrade is allowed; the SCIM service then rejects requests
	wantAccepted(`{"scim": "off"}`)
	wantRejected(directory.KindForbidden, "scim", `{"scim": "requested"}`)
	wantRejected(directory.KindInvalid, "plan", `{"plan": "gold"}`)

	wantAccepted(`{"plan": "sync-only"}`) // SCIM can be enabled without single sign-on if the plan does not include sign-in
	apitest.Run(t, h, api.Do.DeleteConnection, apitest.AsOperator(org, connection.ID))
	wantAccepted(`{"scim": "active"}`)
	apitest.WantRejected(t, h, api.Do.CreateConnection, apitest.AsOperator(org), directory.KindForbidden, "enabled",
		apitest.NewConnection(issuer))
}

func TestUpdateOrganization_canEnableSCIMWithoutSSO(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{SCIMWithoutSignIn: true})
	if org := apitest.Run(t, h, api.Do.UpdateOrganization, apitest.AsOperator(h.CreateOrganization(t, "acme")),
		apitest.ParseOrganizationPatch(`{"scim": "active"}`)); org.SCIM != "active" {
		t.Fatalf("%+v", org)
	}
}
