package collections_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/internal/collections"
)

// A search returns partial matches only if there is no exact match.
func TestChooseMatcher_prefersExactMatches(t *testing.T) {
	for query, want := range map[string][]string{"ann": {"ann"}, "an": {"ann", "joann"}, "eve": nil} {
		names := slices.Values([]string{"ann", "joann"})
		matches := collections.ChooseMatcher(names, func(name string) bool { return name == query },
			func(name string) bool { return strings.Contains(name, query) })
		if got := slices.Collect(collections.Filter(names, matches)); !slices.Equal(got, want) {
			t.Errorf("%q finds %q, want %q", query, got, want)
		}
	}
}
