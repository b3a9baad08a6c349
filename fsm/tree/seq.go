package tree

import "iter"

// MapWhile yields the result of convert for each item of seq. It stops at the first item for which convert returns
// false.
func MapWhile[T, U any](seq iter.Seq[T], convert func(T) (U, bool)) iter.Seq[U] {
	return func(yield func(U) bool) {
		for item := range seq {
			if converted, ok := convert(item); !ok || !yield(converted) {
				return
			}
		}
	}
}

// TakeWhile yields the items of seq until the keep function returns false.
func TakeWhile[T any](seq iter.Seq[T], keep func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for item := range seq {
			if !keep(item) || !yield(item) {
				return
			}
		}
	}
}

// Merge merges two sorted sequences. The before function reports whether an item from the second sequence sorts before
// an item from the first.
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
