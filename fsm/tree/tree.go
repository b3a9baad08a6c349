package tree

import (
	"iter"
	"sort"
	"sync/atomic"
)

// Of is an ordered set with copy-on-write semantics. Copying a set by assignment is cheap, because both copies share
// their nodes. After IncrementPublishCount is called, writing to one copy leaves the other unchanged. A set is safe for
// concurrent reads as long as no goroutine writes to it.
//
// The compiler regenerates all methods of a generic type in every package that can reach the type. For these sets, that
// is every package that uses a state.View. To keep the build fast, tree.Of is an interface, and Set, Delete, From and
// Fill are functions rather than methods.
type Of[T any] interface {
	Len() int
	Get(key T) (T, bool)
	GetAt(index int) (T, bool)
	Min() (T, bool)
	Max() (T, bool)
	FirstAtOrAfter(pivot T) (T, bool) // the first item at or after pivot
	LastAtOrBefore(pivot T) (T, bool) // the last item at or before pivot

	All() iter.Seq[T]                  // all items in order
	FromIndex(index int) iter.Seq[T]   // items in order, starting at a zero-based index
	Backwards() iter.Seq[T]            // all items in reverse order
	BackwardsFrom(pivot T) iter.Seq[T] // items at or before pivot, in reverse order

	copyIfPublished() Of[T] // returns the tree itself, or a copy if a view may share the tree
	set(item T) (T, bool)
	delete(key T) (T, bool)
	deleteMin()
	load(item T) (T, bool) // like set, but faster for items that arrive in order
	less(a, b T) bool
	runs() [][]T                                       // all items in order, as non-empty slices of the tree's nodes
	readBatchFrom(pivot T) (items [batchSize]T, n int) // the first few items at or after pivot
	cursorAfter(item T) func() (T, bool)               // a cursor that starts after the given item, which must be in the tree
}

// OnDemand constrains an unused type parameter, which callers never write because it is inferred.
// The parameter makes a method generic, so the compiler generates the method only where it is
// called. An ordinary method is generated for every instantiation of its type.
type OnDemand interface{ struct{} }

// publications counts the published views of all ledgers in this process. If the count has increased since a tree was
// last written, a view may share that tree.
var publications atomic.Uint64

// IncrementPublishCount records that a view was published.
func IncrementPublishCount() { publications.Add(1) }

// PublishCount returns the number of views published so far. If the number has increased since some data was written, a
// view may share that data.
func PublishCount() uint64 { return publications.Load() }

// Set adds or replaces an item, and returns the replaced one.
func Set[T any](t *Of[T], item T) (T, bool) {
	*t = (*t).copyIfPublished()
	return (*t).set(item)
}

// Delete removes an item and returns it.
func Delete[T any](t *Of[T], key T) (T, bool) {
	*t = (*t).copyIfPublished()
	return (*t).delete(key)
}

// DeleteMin removes the first item, if there is one. Unlike Delete, it compares no items.
func DeleteMin[T any](t *Of[T]) {
	*t = (*t).copyIfPublished()
	(*t).deleteMin()
}

// Append is like Set, but faster for an item that sorts after all others, and slower for any other item.
func Append[T any](t *Of[T], item T) (T, bool) {
	*t = (*t).copyIfPublished()
	return (*t).load(item)
}

// FromFirst iterates in order over the items, starting at the first one for which reached returns true. That function
// must also return true for all later items. Compared with From, it takes longer to start and less time for each item.
func FromFirst[T any](t Of[T], reached func(T) bool) iter.Seq[T] {
	return t.FromIndex(IndexOfFirst(t, reached))
}

// IndexOfFirst returns the index at which FromFirst starts, which is the length of the tree if no item is reached.
func IndexOfFirst[T any](t Of[T], reached func(T) bool) int {
	return sort.Search(t.Len(), func(i int) bool {
		item, _ := t.GetAt(i)
		return reached(item)
	})
}

// batchSize is the number of items that From fetches before it switches to a cursor. That is enough for most loops,
// such as a loop over a user's groups.
const batchSize = 8

// From iterates in order over the items at or after pivot. It fetches the items itself instead of passing yield to an
// interface method, which would cost several allocations.
func From[T any](t Of[T], pivot T) iter.Seq[T] {
	return func(yield func(T) bool) {
		items, n := t.readBatchFrom(pivot)
		for i := range n {
			if !yield(items[i]) {
				return
			}
		}
		if n < batchSize {
			return
		}
		for next := t.cursorAfter(items[batchSize-1]); ; {
			if item, ok := next(); !ok || !yield(item) {
				return
			}
		}
	}
}
