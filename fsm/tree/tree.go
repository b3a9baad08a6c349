package tree

import (
	"encoding/binary"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/tidwall/btree"
)

// Of is an ordered set. An assignment copies it: both share their nodes, and what was published before a write stays as it is. So a
// copy of a struct of trees costs nothing for those that nobody writes to.
type Of[T any] struct {
	nodes[T]
	written uint64 // the value of publications at the last write
}

// publications counts the views of every ledger in this process. A tree that was written before the newest one may be part of a view.
var publications atomic.Uint64

// Publish says that a view was published.
func Publish() { publications.Add(1) }

// Published counts the views: what was written at another count may be part of one.
func Published() uint64 { return publications.Load() }

// copying is held while nodes are copied, which marks the original.
var copying sync.Mutex

func (t *Of[T]) Set(item T) (T, bool)   { return t.own().Set(item) }
func (t *Of[T]) Delete(key T) (T, bool) { return t.own().Delete(key) }
func (t *Of[T]) PopMin() (T, bool)      { return t.own().PopMin() }

// few is how many items most loops need, such as those over the groups of a person.
const few = 8

// From iterates in order from the first item that is not before pivot. It fetches the items, because a loop whose body is handed to an interface
// costs several allocations.
func (t Of[T]) From(pivot T) iter.Seq[T] {
	return func(yield func(T) bool) {
		items, n := t.firstFew(pivot)
		for i := range n {
			if !yield(items[i]) {
				return
			}
		}
		if n < few {
			return
		}
		for next := t.after(items[few-1]); ; {
			if item, ok := next(); !ok || !yield(item) {
				return
			}
		}
	}
}

// Fill adds many items, which it sorts: in a row they go into a tree much faster. rank must not descend in the tree's order. It spares most
// comparisons, which wait for memory.
func (t *Of[T]) Fill(items []T, rank func(T) uint64) {
	type ranked struct {
		rank uint64
		item T
	}
	nodes, all := t.own(), make([]ranked, len(items))
	for i, item := range items {
		all[i] = ranked{rank(item), item}
	}
	slices.SortFunc(all, func(a, b ranked) int {
		if a.rank < b.rank || a.rank == b.rank && nodes.Less(a.item, b.item) {
			return -1
		}
		return 0 // or 1: the sort does not ask
	})
	for _, next := range all {
		nodes.Load(next.item)
	}
}

// Rank is that of a text in byte order: its first eight bytes.
func Rank(text string) uint64 {
	var first [8]byte
	copy(first[:], text)
	return binary.BigEndian.Uint64(first[:])
}

// own makes the nodes this tree's own.
func (t *Of[T]) own() nodes[T] {
	if now := publications.Load(); t.written != now {
		copying.Lock()
		t.nodes = t.nodes.copy()
		copying.Unlock()
		t.written = now
	}
	return t.nodes
}

// nodes are what a tree holds. Any number of readers may use them while nobody writes to them, even while they are copied.
//
// It is an interface because the compiler makes all methods of a generic type anew in every package that imports a View: with
// trees of 50 record types that took longer than all else.
type nodes[T any] interface {
	Len() int
	Get(key T) (T, bool)
	GetAt(index int) (T, bool)
	Set(item T) (T, bool)
	Delete(key T) (T, bool)
	Min() (T, bool)
	Max() (T, bool)
	PopMin() (T, bool)
	Load(item T) (T, bool) // Set, made for items that come in order
	Less(a, b T) bool

	copy() nodes[T]
	firstFew(pivot T) (items [few]T, n int) // the first items that are not before pivot
	after(item T) func() (T, bool)          // gives those after an item that is there, one with each call

	First(pivot T) (T, bool)    // the first item that is not before pivot
	All() iter.Seq[T]           // everything in order
	At(index int) iter.Seq[T]   // in order from the item at a position, counted from 0
	Backwards() iter.Seq[T]     // everything in the other order
	Before(pivot T) iter.Seq[T] // in the other order from the last item that is not after pivot
	Last(pivot T) (T, bool)     // that item
}

// btreeOf remembers where it last set and deleted: logs grow at one end and shrink at the other, and members come in order.
type btreeOf[T any] struct {
	*btree.BTreeG[T]
	set, deleted btree.PathHint
}

// degree is half the items of a node at most. The first write after a publication copies a node on each level, so smaller ones
// are cheaper to write; larger ones need less memory.
const degree = 24

// New makes an empty tree in the order of less.
func New[T any](less func(a, b T) bool) Of[T] {
	return Of[T]{nodes: &btreeOf[T]{BTreeG: btree.NewBTreeGOptions(less, btree.Options{Degree: degree, NoLocks: true})}}
}

func (t *btreeOf[T]) copy() nodes[T]         { return &btreeOf[T]{t.Copy(), t.set, t.deleted} }
func (t *btreeOf[T]) Set(item T) (T, bool)   { return t.SetHint(item, &t.set) }
func (t *btreeOf[T]) Delete(key T) (T, bool) { return t.DeleteHint(key, &t.deleted) }

func (t *btreeOf[T]) First(pivot T) (found T, ok bool) {
	t.Ascend(pivot, func(item T) bool {
		found, ok = item, true
		return false
	})
	return found, ok
}

func (t *btreeOf[T]) Before(pivot T) iter.Seq[T] {
	return func(yield func(T) bool) { t.Descend(pivot, yield) }
}

func (t *btreeOf[T]) Last(pivot T) (found T, ok bool) {
	t.Descend(pivot, func(item T) bool {
		found, ok = item, true
		return false
	})
	return found, ok
}

func (t *btreeOf[T]) firstFew(pivot T) (items [few]T, n int) {
	t.Ascend(pivot, func(item T) bool {
		items[n] = item
		n++
		return n < few
	})
	return items, n
}

func (t *btreeOf[T]) after(item T) func() (T, bool) {
	cursor := t.Iter()
	cursor.Seek(item)
	return func() (T, bool) {
		ok := cursor.Next()
		return cursor.Item(), ok
	}
}

func (t *btreeOf[T]) All() iter.Seq[T] {
	return func(yield func(T) bool) { t.Scan(yield) }
}

func (t *btreeOf[T]) Backwards() iter.Seq[T] {
	return func(yield func(T) bool) { t.Reverse(yield) }
}

func (t *btreeOf[T]) At(index int) iter.Seq[T] {
	return func(yield func(T) bool) {
		if first, ok := t.GetAt(index); ok {
			t.Ascend(first, yield)
		}
	}
}

// Pick goes over what pick makes of each item, up to the first that it does not want.
func Pick[T, U any](seq iter.Seq[T], pick func(T) (U, bool)) iter.Seq[U] {
	return func(yield func(U) bool) {
		for item := range seq {
			if picked, ok := pick(item); !ok || !yield(picked) {
				return
			}
		}
	}
}

// While cuts a sequence at the first item for which keep is false.
func While[T any](seq iter.Seq[T], keep func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for item := range seq {
			if !keep(item) || !yield(item) {
				return
			}
		}
	}
}

// Merge goes over two sequences in one order; before compares an item of the second with one of the first.
func Merge[T any](first, second iter.Seq[T], before func(T, T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		next, stop := iter.Pull(second)
		defer stop()
		other, more := next()
		for item := range first {
			for ; more && before(other, item); other, more = next() {
				if !yield(other) {
					return
				}
			}
			if !yield(item) {
				return
			}
		}
		for ; more; other, more = next() {
			if !yield(other) {
				return
			}
		}
	}
}
