package tree

// Diff calls visit for each item that is in only one of two trees, or that differs between them. The pointer for a missing item
// is nil. Diff skips the nodes that the trees share, so it is fast if one tree is a modified copy of the other.
func Diff[T comparable](old, next Of[T], visit func(old, next *T)) {
	if old == next {
		return
	}
	a, b := old.runs(), next.runs()
	for len(a) > 0 || len(b) > 0 {
		switch {
		case len(a) > 0 && len(b) > 0 && &a[0][0] == &b[0][0] && len(a[0]) == len(b[0]):
			a, b = a[1:], b[1:]
		case len(b) == 0 || len(a) > 0 && old.less(a[0][0], b[0][0]):
			visit(takeFirst(&a), nil)
		case len(a) == 0 || old.less(b[0][0], a[0][0]):
			visit(nil, takeFirst(&b))
		default:
			if x, y := takeFirst(&a), takeFirst(&b); *x != *y {
				visit(x, y)
			}
		}
	}
}

// RepeatChanges makes the changes that turned old into next in a third tree.
func RepeatChanges[T comparable](t *Of[T], old, next Of[T]) {
	Diff(old, next, func(old, next *T) {
		if next == nil {
			Delete(t, *old)
		} else {
			Set(t, *next)
		}
	})
}

func takeFirst[T any](runs *[][]T) *T {
	run := (*runs)[0]
	if (*runs)[0] = run[1:]; len(run) == 1 {
		*runs = (*runs)[1:]
	}
	return &run[0]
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
