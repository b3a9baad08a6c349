package tree

import (
	"slices"
	"testing"
)

// newEvenSet returns a set and a slice that both contain the first n even numbers.
func newEvenSet(n int) (set Of[int], all []int) {
	set = New(func(a, b int) bool { return a < b })
	for i := range n {
		Set(&set, 2*i)
		all = append(all, 2*i)
	}
	return set, all
}

func TestFrom(t *testing.T) {
	for _, n := range []int{0, 1, batchSize - 1, batchSize, batchSize + 1, 20 * degree} {
		set, all := newEvenSet(n)
		for pivot := -1; pivot <= 2*n; pivot++ {
			first, _ := slices.BinarySearch(all, pivot)
			if got := slices.Collect(From(set, pivot)); !slices.Equal(got, all[first:]) {
				t.Fatalf("%d items, from %d: %v", n, pivot, got)
			}
		}
		for end := range min(n, 2*batchSize) {
			if got := slices.Collect(TakeWhile(From(set, 0),
				func(item int) bool { return item < 2*end })); !slices.Equal(got, all[:end]) {
				t.Fatalf("%d items, the first %d: %v", n, end, got)
			}
		}
	}
}

// Fill must sort the items before inserting them, so that each insertion needs only one comparison, with the previous
// item.
func TestFill_sortsByRank(t *testing.T) {
	texts := []string{"b", "", "abcdefg", "\xff", "ab", "abcdefgh", "Z", "ü"}
	compared := 0
	set := New(func(a, b string) bool {
		compared++
		return a < b
	})
	Fill(&set, texts, PrefixRank)
	if compared >= len(texts) {
		t.Errorf("%d comparisons for %d strings with distinct ranks", compared, len(texts))
	}
	sameRank := []string{"abcdefgh3", "abcdefgh1", "abcdefgh2"}
	Fill(&set, sameRank, PrefixRank)
	if got := slices.Collect(set.All()); !slices.Equal(got, slices.Sorted(slices.Values(append(texts, sameRank...)))) {
		t.Errorf("the tree has %q", got)
	}
}
