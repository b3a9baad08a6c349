package directory_test

import (
	"fmt"
	"strings"
	"testing"

	"domicile/fsm/directory"
)

func TestSettings_EffectivePlan(t *testing.T) {
	basic := directory.Plan{Name: "basic", SignIn: true}
	full := directory.Plan{Name: "full", SignIn: true, SCIM: true}
	for name, c := range map[string]struct {
		settings directory.Settings
		plan     string
		want     directory.Plan
	}{
		"no plans, none named": {directory.Settings{}, "", directory.Plan{SignIn: true, SCIM: true}},
		"no plans, one named":  {directory.Settings{}, "gold", directory.Plan{Name: "gold", SignIn: true, SCIM: true}},
		"named": {
			directory.Settings{
				SettingsFields: directory.SettingsFields{Plans: []directory.Plan{basic, full}, DefaultPlan: "basic"},
			}, "full", full,
		},
		"default": {
			directory.Settings{
				SettingsFields: directory.SettingsFields{Plans: []directory.Plan{basic, full}, DefaultPlan: "basic"},
			}, "", basic,
		},
		"unknown": {
			directory.Settings{
				SettingsFields: directory.SettingsFields{Plans: []directory.Plan{basic, full}, DefaultPlan: "full"},
			}, "gold", directory.Plan{Name: "gold"},
		},
		"none named, no default": {
			directory.Settings{SettingsFields: directory.SettingsFields{Plans: []directory.Plan{basic, full}}},
			"",
			directory.Plan{},
		},
	} {
		if got := c.settings.EffectivePlan(c.plan); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestSettings_SCIMRateLimit(t *testing.T) {
	for rate, want := range map[int]int{0: 100, 1: 1, 5000: 5000, -1: 0, -9: 0} {
		if got := (&directory.Settings{
			SettingsFields: directory.SettingsFields{RequestRate: rate},
		}).SCIMRateLimit(); got != want {
			t.Errorf("rate %d gives %d, want %d", rate, got, want)
		}
	}
}

func TestSettings_Validate(t *testing.T) {
	if err := new(directory.Settings).Validate(); err != nil {
		t.Errorf("the zero value: %v", err)
	}
	full := directory.Settings{
		SettingsFields: directory.SettingsFields{NewSCIM: directory.SCIMActive, RequestRate: 1_000_000, DefaultPlan: "plan-7"},
	}
	for i := range directory.MaxPlans {
		full.Plans = append(full.Plans, directory.Plan{Name: fmt.Sprint("plan-", i)})
	}
	if err := full.Validate(); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		settings directory.Settings
		field    string
	}{
		"plan without name": {
			directory.Settings{SettingsFields: directory.SettingsFields{Plans: []directory.Plan{{}}}}, "plans",
		},
		"long name": {
			directory.Settings{
				SettingsFields: directory.SettingsFields{Plans: []directory.Plan{{Name: strings.Repeat("p", 65)}}},
			}, "plans",
		},
		"plan twice": {
			directory.Settings{
				SettingsFields: directory.SettingsFields{Plans: []directory.Plan{{Name: "a"}, {Name: "a", SCIM: true}}},
			}, "plans",
		},
		"unknown default": {directory.Settings{SettingsFields: directory.SettingsFields{DefaultPlan: "a"}}, "default_plan"},
		"unknown state":   {directory.Settings{SettingsFields: directory.SettingsFields{NewSCIM: 4}}, "new_scim"},
		"huge rate": {
			directory.Settings{SettingsFields: directory.SettingsFields{RequestRate: 1_000_001}}, "request_rate",
		},
	} {
		t.Run(name, func(t *testing.T) { assertInvalidField(t, c.settings.Validate(), c.field) })
	}
	full.Plans = append(full.Plans, directory.Plan{Name: "one more"})
	if err := full.Validate(); directory.KindOf(err) != directory.KindTooLarge {
		t.Errorf("too many plans: %v", err)
	}
}
