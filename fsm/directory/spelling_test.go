package directory

import (
	"slices"
	"strings"
	"testing"
)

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

func TestSearchWords_doesNotSplitBeyondItsLimits(t *testing.T) {
	long := strings.Repeat("z ", 9000) + "q"
	for query, want := range map[string]string{
		" ":                   "",
		" berg,\u00a0 nina ":  "berg|nina",
		"a b c d e f g h i j": "a|b|c|d|e|f|g|h i j",
		long:                  long,
	} {
		if got := strings.Join(slices.Collect(SearchWords(query)), "|"); got != want {
			t.Errorf("the words of %.40q are %.40q", query, got)
		}
	}
}
