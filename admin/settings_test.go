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

// named names the settings that a JSON text has.
func named(text string) (patch api.Patch[api.Settings]) {
	if err := json.Unmarshal([]byte(text), &patch); err != nil {
		panic(err)
	}
	return patch
}

func TestSettings(t *testing.T) {
	h := newHarness(t)
	if first := apitest.Run(t, h, api.Do.GetSettings, apitest.At()); first.Version != 0 || first.NewSCIM != "off" {
		t.Fatalf("at first %+v", first)
	}
	put := apitest.Run(t, h, api.Do.PutSettings, apitest.At(), apitest.SettingsPatch(api.Settings{
		Plans: []api.Plan{basic, business}, DefaultPlan: "basic", NewSCIM: "active", RequestRate: -1,
	}))
	if put.Version == 0 {
		t.Fatalf("put %+v", put)
	}
	got := apitest.Run(t, h, api.Do.GetSettings, apitest.At())
	if got.Version != put.Version || len(got.Plans) != 2 || got.RequestRate != -1 {
		t.Fatalf("got %+v", got)
	}
	apitest.Run(t, h, api.Do.CreateOrganization, apitest.At(), api.NewOrganization{
		Slug: "a", OrganizationFields: api.OrganizationFields{Name: "A", Plan: "business"},
	})
	for name, test := range map[string]struct {
		in    api.Settings
		kind  directory.Kind
		field string
	}{
		"overtaken":    {api.Settings{Version: put.Version + 1, Plans: got.Plans}, directory.KindStale, ""},
		"plan in use":  {api.Settings{Plans: []api.Plan{basic}}, directory.KindConflict, "plans"},
		"plan twice":   {api.Settings{Plans: []api.Plan{business, business}}, directory.KindInvalid, "plans"},
		"plan unnamed": {api.Settings{Plans: []api.Plan{{}}}, directory.KindInvalid, "plans"},
		"plan spaced":  {api.Settings{Plans: []api.Plan{{Name: " a"}}}, directory.KindInvalid, "plans"},
		"plan control": {api.Settings{Plans: []api.Plan{{Name: "a\nb"}}}, directory.KindInvalid, "plans"},
		"no default":   {api.Settings{Plans: []api.Plan{business}, DefaultPlan: "gold"}, directory.KindInvalid, "default_plan"},
		"no plans":     {api.Settings{DefaultPlan: "basic"}, directory.KindInvalid, "default_plan"},
		"rate":         {api.Settings{RequestRate: 1_000_001}, directory.KindInvalid, "request_rate"},
	} {
		t.Run(name, func(t *testing.T) {
			apitest.WantRefusal(t, h, api.Do.PutSettings, apitest.At(), test.kind, test.field, apitest.SettingsPatch(test.in))
		})
	}
}

func TestSettings_oneOfManyWins(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{RequestRate: 1})
	base := apitest.Run(t, h, api.Do.GetSettings, apitest.At())
	apitest.WantOneWinner(t, directory.KindStale, "", func(i int) error {
		_, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.At(), apitest.SettingsPatch(api.Settings{RequestRate: 10 + i, Version: base.Version}))
		return err
	})
}

// Two who are the first to put settings, and saw none, lose nothing to each other.
func TestSettings_twoFirstAtOnce(t *testing.T) {
	h := newHarness(t)
	h.meanwhile(command.KindPutSettings, func() error {
		_, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.At(), named(`{"request_rate":7}`))
		return err
	})
	got := apitest.Run(t, h, api.Do.PutSettings, apitest.At(), named(`{"scim_without_sign_in":true}`))
	if got.RequestRate != 7 || !got.SCIMWithoutSignIn {
		t.Errorf("put %+v", got)
	}
}

// Somebody who changes one setting changes no other, however many do so at once.
func TestSettings_keepWhatIsNotNamed(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic, business}, DefaultPlan: "basic", RequestRate: 7})
	var group sync.WaitGroup
	for _, text := range []string{`{"new_scim": "active"}`, `{"scim_without_sign_in": true}`, `{"default_plan": "business"}`} {
		group.Go(func() {
			if _, err := api.Run(t.Context(), h.Service, api.Do.PutSettings, apitest.At(), named(text)); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	got := apitest.Run(t, h, api.Do.GetSettings, apitest.At())
	if len(got.Plans) != 2 || got.RequestRate != 7 || got.NewSCIM != "active" || !got.SCIMWithoutSignIn || got.DefaultPlan != "business" {
		t.Fatalf("%+v", got)
	}
	one := named(`{"plans": [{"name": "basic", "sign_in": true, "scim": false}]}`) // would shut out those who name none
	apitest.WantRefusal(t, h, api.Do.PutSettings, apitest.At(), directory.KindInvalid, "default_plan", one)
	if got := apitest.Run(t, h, api.Do.PutSettings, apitest.At(), named(`{"plans": []}`)); got.DefaultPlan != "" || got.RequestRate != 7 {
		t.Fatalf("without plans %+v", got)
	}
}

func TestCreateOrganization_provisioning(t *testing.T) {
	type chosen = api.OrganizationFields
	plans := []api.Plan{basic, business, syncOnly}
	for name, test := range map[string]struct {
		settings api.Settings
		in       chosen
		want     string
		kind     directory.Kind
		field    string
	}{
		"nobody says":            {want: "off"},
		"the maker says":         {in: chosen{SCIM: "active"}, want: "active"},
		"the settings say":       {settings: api.Settings{NewSCIM: "active"}, want: "active"},
		"the maker says off":     {settings: api.Settings{NewSCIM: "active"}, in: chosen{SCIM: "off"}, want: "off"},
		"in the plan":            {settings: api.Settings{Plans: plans, NewSCIM: "requested"}, in: chosen{Plan: "business"}, want: "requested"},
		"not in the plan":        {settings: api.Settings{Plans: plans, NewSCIM: "active"}, in: chosen{Plan: "basic"}, want: "off"},
		"asked, not in the plan": {settings: api.Settings{Plans: plans}, in: chosen{Plan: "basic", SCIM: "requested"}, kind: directory.KindForbidden, field: "scim"},
		"asked without a plan":   {settings: api.Settings{Plans: plans}, in: chosen{SCIM: "active"}, kind: directory.KindForbidden, field: "scim"},
		"default plan":           {settings: api.Settings{Plans: plans, DefaultPlan: "business"}, in: chosen{SCIM: "active"}, want: "active"},
		"unknown plan":           {settings: api.Settings{Plans: plans}, in: chosen{Plan: "gold"}, kind: directory.KindInvalid, field: "plan"},
		"plan of none":           {in: chosen{Plan: "basic"}, kind: directory.KindInvalid, field: "plan"},
		"unknown state":          {in: chosen{SCIM: "on"}, kind: directory.KindInvalid, field: "scim"},
		"odd principal":          {in: chosen{Principal: "a\x00b"}, kind: directory.KindInvalid, field: "scim_principal"},
		"unknown policy":         {in: chosen{DeletePolicy: "keep"}, kind: directory.KindInvalid, field: "delete_policy"},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHarness(t)
			h.PutSettings(t, test.settings)
			test.in.Name = "Acme"
			in := api.NewOrganization{Slug: "acme", OrganizationFields: test.in}
			if test.kind != 0 {
				apitest.WantRefusal(t, h, api.Do.CreateOrganization, apitest.At(), test.kind, test.field, in)
				return
			}
			if org := apitest.Run(t, h, api.Do.CreateOrganization, apitest.At(), in); org.SCIM != test.want {
				t.Fatalf("SCIM is %s, want %s", org.SCIM, test.want)
			}
		})
	}
}

func TestUpdateOrganization_provisioning(t *testing.T) {
	h, issuer := newHarness(t), admintest.NewIssuer(t)
	h.PutSettings(t, api.Settings{Plans: []api.Plan{basic, business, syncOnly}, DefaultPlan: "business"})
	org := h.CreateOrganization(t, "acme")
	may := func(text string) {
		t.Helper()
		apitest.Run(t, h, api.Do.UpdateOrganization, apitest.At(org), apitest.OrganizationPatch(text))
	}
	mayNot := func(kind directory.Kind, field, text string) {
		t.Helper()
		apitest.WantRefusal(t, h, api.Do.UpdateOrganization, apitest.At(org), kind, field, apitest.OrganizationPatch(text))
	}
	may(`{"scim": "requested"}`)
	mayNot(directory.KindConflict, "scim", `{"scim": "approved"}`) // nobody could sign in

	disabled := apitest.NewConnection(issuer)
	disabled.Enabled = new(false)
	connection := apitest.Run(t, h, api.Do.CreateConnection, apitest.At(org), disabled)
	mayNot(directory.KindConflict, "scim", `{"scim": "active"}`)
	apitest.Run(t, h, api.Do.ReplaceConnection, apitest.At(org, connection.ID), apitest.NewConnection(issuer))
	may(`{"scim": "approved"}`)
	may(`{"scim": "active"}`)
	mayNot(directory.KindConflict, "scim", `{"scim": "requested"}`) // no such step

	may(`{"plan": "basic", "scim_paused": true}`) // a plan may shrink; the SCIM service then refuses
	may(`{"scim": "off"}`)
	mayNot(directory.KindForbidden, "scim", `{"scim": "requested"}`)
	mayNot(directory.KindInvalid, "plan", `{"plan": "gold"}`)

	may(`{"plan": "sync-only"}`) // where nobody may sign in, sign-in need not be live
	apitest.Run(t, h, api.Do.DeleteConnection, apitest.At(org, connection.ID))
	may(`{"scim": "active"}`)
	apitest.WantRefusal(t, h, api.Do.CreateConnection, apitest.At(org), directory.KindForbidden, "enabled", apitest.NewConnection(issuer))
}

func TestUpdateOrganization_settingsAllowSCIMWithoutSignIn(t *testing.T) {
	h := newHarness(t)
	h.PutSettings(t, api.Settings{SCIMWithoutSignIn: true})
	if org := apitest.Run(t, h, api.Do.UpdateOrganization, apitest.At(h.CreateOrganization(t, "acme")), apitest.OrganizationPatch(`{"scim": "active"}`)); org.SCIM != "active" {
		t.Fatalf("%+v", org)
	}
}
