package tree

import "unsafe"

// node has the memory layout of the B-tree library's nodes, and header that of the first fields of its trees. Diff must
// recognize shared subtrees, which the library's API does not reveal. Nodes are only read through these types.
// TestNode_hasLayoutOfLibrary fails if another version of the library has a different layout.
type (
	node[T any] struct {
		isoid    uint64
		count    int // number of items in the subtree
		items    []T
		children *[]*node[T] // nil in a leaf
	}
	header struct {
		isoid uint64
		mu    unsafe.Pointer
		root  unsafe.Pointer
	}
)

func (t *bTree[T]) root() unsafe.Pointer { return (*header)(unsafe.Pointer(t.items)).root }

// walker steps through a tree in order. Its caller decides whether to enter or to skip each subtree.
type walker[T any] struct{ path []position[T] }

// position is a place in a node. In an inner node, even indexes refer to subtrees and odd ones to the items between them.
type position[T any] struct {
	node  *node[T]
	index int
}

func newWalker[T any](root unsafe.Pointer) walker[T] {
	if root == nil {
		return walker[T]{}
	}
	const usualHeight = 4
	return walker[T]{append(make([]position[T], 0, usualHeight), position[T]{node: (*node[T])(root)})}
}

// peek returns the next item or the next subtree. Both are nil at the end of the tree.
func (w *walker[T]) peek() (item *T, subtree *node[T]) {
	for ; len(w.path) > 0; w.path = w.path[:len(w.path)-1] {
		at := w.path[len(w.path)-1]
		switch n := at.node; {
		case n.children == nil && at.index < len(n.items):
			return &n.items[at.index], nil
		case n.children == nil || at.index > 2*len(n.items): // The node is finished.
		case at.index%2 == 1:
			return &n.items[at.index/2], nil
		default:
			return nil, (*n.children)[at.index/2]
		}
	}
	return nil, nil
}

// skip moves past what peek returned.
func (w *walker[T]) skip() { w.path[len(w.path)-1].index++ }

// enter moves to the start of the subtree that peek returned.
func (w *walker[T]) enter(subtree *node[T]) {
	w.skip()
	w.path = append(w.path, position[T]{node: subtree})
}
