package directory

import "testing"

// Applications store team IDs, so the ID of an automatic team must never change, even if its group is renamed.
func TestAutomaticTeam(t *testing.T) {
	team := AutomaticTeam("org", "group")
	if want := TeamID("8b5a3e4112d0c4603f603ba64435e654"); team != want {
		t.Errorf("ID = %q, want %q", team, want)
	}
	for name, other := range map[string]TeamID{
		"another organization": AutomaticTeam("org2", "group"),
		"another group":        AutomaticTeam("org", "group2"),
		"shifted":              AutomaticTeam("orggroup", ""),
	} {
		if other == team {
			t.Errorf("%s has the same ID", name)
		}
	}
}
