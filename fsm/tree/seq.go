package tree

import "iter"

// MapWhile goes over what pick makes of each item, up to the first that it does not want.
func MapWhile[T, U any](seq iter.Seq[T], convert func(T) (U, bool)) iter.Seq[U] {
	return func(yield func(U) bool) {
		for item := range seq {
			if converted, ok := convert(item); !ok || !yield(converted) {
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
