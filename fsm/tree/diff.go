package tree

// Diff calls visit for each item that is in only one of two trees, or that differs between them. The pointer for a missing item
// is nil. Diff skips the subtrees that the trees share. If one tree is a modified copy of the other, each difference
// therefore takes logarithmic time.
func Diff[T comparable](old, next Of[T], visit func(old, next *T)) {
	if old == next {
		return
	}
	a, b := newWalker[T](old.root()), newWalker[T](next.root())
	for {
		x, oldSubtree := a.peek()
		y, nextSubtree := b.peek()
		switch {
		case oldSubtree != nil && oldSubtree == nextSubtree, x != nil && y != nil && *x == *y:
			a.skip()
			b.skip()
		case oldSubtree != nil && (nextSubtree == nil || oldSubtree.count >= nextSubtree.count):
			a.enter(oldSubtree) // Only the larger subtree can contain the other.
		case nextSubtree != nil:
			b.enter(nextSubtree)
		case x == nil && y == nil:
			return
		case y == nil || x != nil && old.less(*x, *y):
			visit(x, nil)
			a.skip()
		case x == nil || old.less(*y, *x):
			visit(nil, y)
			b.skip()
		default:
			visit(x, y)
			a.skip()
			b.skip()
		}
	}
}

// DiffRecords is like Diff for users or groups. A record whose source has changed is visited twice, as removed and as added.
func DiffRecords[T any](old, next *Records[T], visit func(old, next *T)) {
	recordOf := func(row *orderRow[T]) *T {
		if row == nil {
			return nil
		}
		return row.record
	}
	Diff(old.order, next.order, func(a, b *orderRow[T]) { visit(recordOf(a), recordOf(b)) })
}
