package ledger_test

import (
	"slices"
	"strings"
	"testing"

	"domicile/admin/ledger"
)

// A name finds the rows that have it, and rows with a part of it only where none has.
func TestExactly(t *testing.T) {
	for asked, want := range map[string][]string{"ann": {"ann"}, "an": {"ann", "joann"}, "eve": nil} {
		names := slices.Values([]string{"ann", "joann"})
		wants := ledger.Exactly(names, func(name string) bool { return name == asked }, func(name string) bool { return strings.Contains(name, asked) })
		if got := slices.Collect(ledger.Where(names, wants)); !slices.Equal(got, want) {
			t.Errorf("%q finds %q, want %q", asked, got, want)
		}
	}
}
