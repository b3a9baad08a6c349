package tree

import (
	"cmp"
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
