package tree

import (
	"encoding/binary"
	"iter"
	"slices"
	"sync/atomic"
)

// Of is an ordered set with copy-on-write semantics. Assigning it is cheap: both copies share their nodes, and a write
// after Publish leaves the other copy unchanged. A tree is safe for concurrent reads as long as no goroutine writes to
// it.
//
// Of is an interface, and Set, Delete, From and Fill are functions, to keep the build fast. The compiler generates all
// methods of a generic type again in every package that can reach the type, which is every package that uses a
// state.View.
type Of[T any] interface {
	Len() int
	Get(key T) (T, bool)
	GetAt(index int) (T, bool)
	Min() (T, bool)
	Max() (T, bool)
	First(pivot T) (T, bool) // the first item that is not before pivot
	Last(pivot T) (T, bool)  // the last item that is not after pivot

	All() iter.Seq[T]           // all items in order
	At(index int) iter.Seq[T]   // in order, from a zero-based position
	Backwards() iter.Seq[T]     // all items in reverse order
	Before(pivot T) iter.Seq[T] // in reverse order, from Last(pivot)

	writable() Of[T] // the tree itself, or a copy if a view may contain it
	set(item T) (T, bool)
	delete(key T) (T, bool)
	load(item T) // set, optimized for items that arrive in order
	less(a, b T) bool
	firstBatch(pivot T) (items [batchSize]T, n int) // the first items that are not before pivot
	after(item T) func() (T, bool)                  // a cursor over the items after an existing one
}

// publications counts the views of every ledger in this process. A tree that was written before the newest view may be
// part of a view.
var publications atomic.Uint64

// Publish records that a view was published.
func Publish() { publications.Add(1) }

// Published returns the number of published views. Data that was written at an earlier count may be part of a view.
func Published() uint64 { return publications.Load() }

// Set adds or replaces an item, and returns the replaced one.
func Set[T any](t *Of[T], item T) (T, bool) {
	*t = (*t).writable()
	return (*t).set(item)
}

// Delete removes an item and returns it.
func Delete[T any](t *Of[T], key T) (T, bool) {
	*t = (*t).writable()
	return (*t).delete(key)
}

// Append is a faster version of Set for an item that sorts after all others.
func Append[T any](t *Of[T], item T) {
	*t = (*t).writable()
	(*t).load(item)
}

// batchSize is the number of items that From fetches at first. It is enough for most loops, such as a loop over the
// groups of a user.
const batchSize = 8

// From iterates in order from the first item that is not before pivot. It fetches the items itself, because passing the
// loop body to an interface method costs several allocations.
func From[T any](t Of[T], pivot T) iter.Seq[T] {
	return func(yield func(T) bool) {
		items, n := t.firstBatch(pivot)
		for i := range n {
			if !yield(items[i]) {
				return
			}
		}
		if n < batchSize {
			return
		}
		for next := t.after(items[batchSize-1]); ; {
			if item, ok := next(); !ok || !yield(item) {
				return
			}
		}
	}
}

// Fill adds many items. It sorts them first, because inserting sorted items is much faster. rank must be non-decreasing
// in the tree's order. Sorting by rank avoids most calls to the tree's less function, which are slow because they cause
// cache misses.
func Fill[T any](t *Of[T], items []T, rank func(T) uint64) {
	type ranked struct {
		rank uint64
		item T
	}
	all := make([]ranked, len(items))
	for i, item := range items {
		all[i] = ranked{rank(item), item}
	}
	target := (*t).writable()
	slices.SortFunc(all, func(a, b ranked) int {
		if a.rank < b.rank || a.rank == b.rank && target.less(a.item, b.item) {
			return -1
		}
		return 0 // The sort only tests for a negative result.
	})
	for _, next := range all {
		target.load(next.item)
	}
	*t = target
}

// Rank returns the rank of a string for Fill: its first eight bytes.
func Rank(text string) uint64 {
	var first [8]byte
	copy(first[:], text)
	return binary.BigEndian.Uint64(first[:])
}
