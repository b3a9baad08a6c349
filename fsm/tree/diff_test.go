package tree

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestDiff_visitsExactlyTheChangedItems(t *testing.T) {
	type item struct{ key, value int }
	random := rand.New(rand.NewPCG(1, 1))
	const keys = 5000
	next := New(func(a, b item) bool { return a.key < b.key })
	for _, writes := range []int{0, 1, 10_000, 0, 1, 2, 5, 30, 200, 3000} {
		old := next
		IncrementPublishCount()
		for range writes {
			if written := (item{random.IntN(keys), random.IntN(3)}); written.value == 0 {
				Delete(&next, written)
			} else {
				Set(&next, written)
			}
		}
		var got, want [][2]item
		for key := range keys {
			a, _ := old.Get(item{key: key})
			if b, _ := next.Get(item{key: key}); a != b {
				want = append(want, [2]item{a, b})
			}
		}
		Diff(old, next, func(a, b *item) { got = append(got, [2]item{*cmp.Or(a, &item{}), *cmp.Or(b, &item{})}) })
		if !slices.Equal(got, want) {
			t.Errorf("after %d writes, the differences are %v, want %v", writes, got, want)
		}
	}
}

func TestDiff_comparesTreesThatShareNothing(t *testing.T) {
	multiples := func(step, count int) Of[int] {
		items := New(cmp.Less[int])
		for i := range count {
			Set(&items, i*step)
		}
		return items
	}
	for _, c := range []struct{ evens, triples, removed, added int }{
		{0, 0, 0, 0}, {0, 3000, 0, 3000}, {3000, 0, 3000, 0}, {3, 3000, 2, 2999}, {3000, 2000, 2000, 1000},
	} {
		removed, added := 0, 0
		Diff(multiples(2, c.evens), multiples(3, c.triples), func(a, b *int) {
			switch {
			case b == nil:
				removed++
			case a == nil:
				added++
			default:
				t.Errorf("%d differs from %d", *a, *b)
			}
		})
		if removed != c.removed || added != c.added {
			t.Errorf("%+v: %d removed, %d added", c, removed, added)
		}
	}
}

// NaN differs from itself, so Diff visits every item that it compares.
func TestDiff_skipsSharedNodes(t *testing.T) {
	type item struct {
		key   int
		value float64
	}
	next := New(func(a, b item) bool { return a.key < b.key })
	for key := range 50_000 {
		Append(&next, item{key, math.NaN()})
	}
	old := next
	IncrementPublishCount()
	Delete(&next, item{key: 20_000})
	compared := 0
	Diff(old, next, func(_, _ *item) { compared++ })
	if compared == 0 || compared > 50_000/degree+10*degree {
		t.Errorf("compared %d items after one deletion", compared)
	}
}
