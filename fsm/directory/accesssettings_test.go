package directory

import (
	"reflect"
	"testing"
)

// Equivalent must compare every configurable field. If it missed a field, a change to that field alone would be lost.
// Add new fields to the sample below.
func TestAccessSettings_EquivalentComparesAllFields(t *testing.T) {
	settings := AccessSettings{
		Mode: AccessManual, Waiting: true, OwnerByGroup: true, Guard: LossThresholds{People: 3, Percent: 4, Window: 5},
		Auto: AccessRules{Filter: []string{"eng-*"}}, Manual: AccessRules{Teams: []GroupTeam{{"group", "team", RoleMember}}},
		Actor: "operator", Modified: 6, Version: 7,
	}
	ignored := map[string]bool{"Actor": true, "Modified": true, "Version": true}
	all := reflect.TypeFor[AccessSettings]()
	for i := range all.NumField() {
		name := all.Field(i).Name
		var other AccessSettings
		sample := reflect.ValueOf(settings).Field(i)
		if sample.IsZero() {
			t.Errorf("the sample has no %s", name)
		}
		reflect.ValueOf(&other).Elem().Field(i).Set(sample)
		if same := new(AccessSettings).Equivalent(&other); same != ignored[name] {
			t.Errorf("with a different %s: Equivalent = %t", name, same)
		}
	}
	if explicit := (&AccessSettings{Guard: DefaultGuard}); !explicit.Equivalent(new(AccessSettings)) {
		t.Error("an explicit default guard is not equivalent to the zero guard")
	}
}
