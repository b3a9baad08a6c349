package api

import "testing"

func TestAuthority_AtLeast(t *testing.T) {
	all := []Authority{0, Person, BreakGlass, Administrator, Owner, Operator}
	for required, want := range map[Authority][]bool{
		Operator:      {false, false, false, false, false, true},
		Owner:         {false, false, false, false, true, true},
		Administrator: {false, false, false, true, true, true},
		BreakGlass:    {false, false, true, false, true, true},
		Person:        {false, true, false, true, true, true},
	} {
		for i, authority := range all {
			if authority.AtLeast(required) != want[i] {
				t.Errorf("Authority(%d).AtLeast(%d) = %t", authority, required, !want[i])
			}
		}
	}
}
