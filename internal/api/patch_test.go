package api

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestPatch_changesOnlySpecifiedFields(t *testing.T) {
	current := Settings{
		Plans: []Plan{{Name: "business", SignIn: true, SCIM: true}}, DefaultPlan: "business", Version: 1<<60 + 1,
	}
	for text, want := range map[string]Settings{
		`{}`:                 current,
		`{"request_rate":5}`: {Plans: current.Plans, DefaultPlan: "business", RequestRate: 5, Version: current.Version},
		`{"plans":[{"name":"gold"}],"default_plan":""}`: {Plans: []Plan{{Name: "gold"}}, Version: current.Version},
		`{"plans":[]}`: {Plans: []Plan{}, DefaultPlan: "business", Version: current.Version},
	} {
		var patch Patch[Settings]
		if err := json.Unmarshal([]byte(text), &patch); err != nil {
			t.Fatal(err)
		}
		if got, err := patch.Apply(current); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("applying %s returned %+v, %v", text, got, err)
		}
	}
	if !current.Plans[0].SCIM || current.Plans[0].Name != "business" {
		t.Errorf("Apply modified its argument: %+v", current)
	}
	org := OrganizationFields{Name: "Acme", SignIn: SignInPolicy{SessionLifetime: 60, RequireSSO: true}}
	var patch Patch[OrganizationFields]
	if err := json.Unmarshal([]byte(`{"sign_in":{"session_lifetime":120}}`), &patch); err != nil {
		t.Fatal(err)
	}
	if got, err := patch.Apply(org); err != nil ||
		got.SignIn != (SignInPolicy{SessionLifetime: 120, RequireSSO: true}) || got.Name != "Acme" {
		t.Errorf("patching a nested object returned %+v, %v", got, err)
	}
	if json.Unmarshal([]byte(`{"name":1}`), &patch) == nil {
		t.Error("a number was accepted as a name")
	}
}
