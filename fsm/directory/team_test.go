package directory

import "testing"

// Applications store team IDs, so the ID of an automatic team must never change, even if its group is renamed.
func TestAutomaticTeamID(t *testing.T) {
	team := AutomaticTeamID("org", "group")
	if want := TeamID("8b5a3e4112d0c4603f603ba64435e654"); team != want {
		t.Errorf("ID = %q, want %q", team, want)
	}
	for name, other := range map[string]TeamID{
		"another organization": AutomaticTeamID("org2", "group"),
		"another group":        AutomaticTeamID("org", "group2"),
		"shifted":              AutomaticTeamID("orggroup", ""),
	} {
		if other == team {
			t.Errorf("%s has the same ID", name)
		}
	}
}
