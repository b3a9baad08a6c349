package directory

import "testing"

func TestContainsSpelling(t *testing.T) {
	for _, c := range []struct {
		text, part string
		want       bool
	}{
		{"Jürgen Müller", "muller", true}, {"Jürgen Müller", "MÜLLER", true},
		{"Jürgen Müller", "juergen mueller", true}, {"Jürgen Müller", "jurgen m", true},
		{"Zoë Łukasz", "zoe lukasz", true}, {"José Núñez", "jose nunez", true}, {"Søren Ågård", "soren", true},
		{"Søren Ågård", "soeren", true}, {"Straße", "strasse", true},
		{"Nguyễn Thị Ánh", "nguyen thi anh", true}, {"Muller", "müller", false}, {"Jürgen", "jurgens", false},
		{"李小龍", "小龍", true}, {"Ann", "", true},
	} {
		if got := ContainsSpelling(Fold(c.text), Fold(c.part)); got != c.want {
			t.Errorf("ContainsSpelling(%q, %q) = %v", c.text, c.part, got)
		}
	}
}
