package tree

import (
	"iter"
	"sync"

	"github.com/tidwall/btree"
)

// bTree implements Of. It remembers the positions of the last insertion and the last deletion, because the next
// operation is usually nearby. For example, logs grow at one end and shrink at the other, and group members are added
// in order.
type bTree[T any] struct {
	items               *btree.BTreeG[T] // not embedded, because the compiler would generate a wrapper for each of its methods
	setHint, deleteHint btree.PathHint
	published           uint64 // value of PublishCount when this copy was created
}

// degree is half the maximum number of items in a node. Smaller nodes make writes cheaper, because the first write
// after a view is published copies one node at each level of the tree. Larger nodes use less memory overall.
const degree = 24

// New returns an empty tree that is sorted by less.
//
//go:noinline
func New[T any](less func(a, b T) bool) Of[T] {
	return &bTree[T]{items: btree.NewBTreeGOptions(less, btree.Options{Degree: degree, NoLocks: true})}
}

// copyMu serializes tree copies, because copying a tree writes to an internal field of the original. Readers do not use
// that field, so they need no lock.
var copyMu sync.Mutex

func (t *bTree[T]) copyIfPublished() Of[T] {
	now := publications.Load()
	if t.published == now {
		return t
	}
	copyMu.Lock()
	items := t.items.Copy()
	copyMu.Unlock()
	return &bTree[T]{items, t.setHint, t.deleteHint, now}
}

func (t *bTree[T]) set(item T) (T, bool)   { return t.items.SetHint(item, &t.setHint) }
func (t *bTree[T]) delete(key T) (T, bool) { return t.items.DeleteHint(key, &t.deleteHint) }
func (t *bTree[T]) deleteMin()             { t.items.PopMin() }
func (t *bTree[T]) load(item T) (T, bool)  { return t.items.Load(item) }
func (t *bTree[T]) less(a, b T) bool       { return t.items.Less(a, b) }

func (t *bTree[T]) Len() int                  { return t.items.Len() }
func (t *bTree[T]) Get(key T) (T, bool)       { return t.items.Get(key) }
func (t *bTree[T]) GetAt(index int) (T, bool) { return t.items.GetAt(index) }
func (t *bTree[T]) Min() (T, bool)            { return t.items.Min() }
func (t *bTree[T]) Max() (T, bool)            { return t.items.Max() }

func (t *bTree[T]) FirstAtOrAfter(pivot T) (found T, ok bool) {
	t.items.Ascend(pivot, func(item T) bool {
		found, ok = item, true
		return false
	})
	return found, ok
}

func (t *bTree[T]) LastAtOrBefore(pivot T) (found T, ok bool) {
	t.items.Descend(pivot, func(item T) bool {
		found, ok = item, true
		return false
	})
	return found, ok
}

func (t *bTree[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) { t.items.Scan(yield) }
}

func (t *bTree[T]) FromIndex(index int) iter.Seq[T] {
	return func(yield func(T) bool) {
		if first, ok := t.items.GetAt(index); ok {
			t.items.Ascend(first, yield)
		}
	}
}

func (t *bTree[T]) Backwards() iter.Seq[T] {
	return func(yield func(T) bool) { t.items.Reverse(yield) }
}

func (t *bTree[T]) BackwardsFrom(pivot T) iter.Seq[T] {
	return func(yield func(T) bool) { t.items.Descend(pivot, yield) }
}

func (t *bTree[T]) runs() [][]T {
	runs := make([][]T, 0, 2*t.Len()/degree+1) // each leaf, and the item that separates it from the next
	t.items.Walk(func(items []T) bool {
		if len(items) > 0 {
			runs = append(runs, items)
		}
		return true
	})
	return runs
}

func (t *bTree[T]) readBatchFrom(pivot T) (items [batchSize]T, n int) {
	t.items.Ascend(pivot, func(item T) bool {
		items[n] = item
		n++
		return n < batchSize
	})
	return items, n
}

func (t *bTree[T]) cursorAfter(item T) func() (T, bool) {
	cursor := t.items.Iter()
	cursor.Seek(item)
	return func() (T, bool) {
		ok := cursor.Next()
		return cursor.Item(), ok
	}
}
