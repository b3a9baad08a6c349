package collections_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/internal/collections"
)

// A name finds the rows that have it, and rows with a part of it only where none has.
func TestExactOrSimilar(t *testing.T) {
	for asked, want := range map[string][]string{"ann": {"ann"}, "an": {"ann", "joann"}, "eve": nil} {
		names := slices.Values([]string{"ann", "joann"})
		wants := collections.ExactOrSimilar(names, func(name string) bool { return name == asked }, func(name string) bool { return strings.Contains(name, asked) })
		if got := slices.Collect(collections.Filter(names, wants)); !slices.Equal(got, want) {
			t.Errorf("%q finds %q, want %q", asked, got, want)
		}
	}
}
