package collections

import (
	"iter"
	"slices"
)

// Map returns the results of calling f on each element. The result is never nil.
func Map[From, To any](rows []From, f func(From) To) []To {
	mapped := make([]To, len(rows))
	for i, row := range rows {
		mapped[i] = f(row)
	}
	return mapped
}

// MapSeq returns an iterator over the results of calling f on each element.
func MapSeq[From, To any](rows iter.Seq[From], f func(From) To) iter.Seq[To] {
	return func(yield func(To) bool) {
		for row := range rows {
			if !yield(f(row)) {
				return
			}
		}
	}
}

// Filter returns an iterator over the elements for which keep returns true.
func Filter[T any](rows iter.Seq[T], keep func(T) bool) iter.Seq[T] {
	return func(yield func(T) bool) {
		for row := range rows {
			if keep(row) && !yield(row) {
				return
			}
		}
	}
}

// Distinct returns the elements without repetitions, in the order in which they first appear. It is meant for short lists.
func Distinct[T comparable](rows []T) (distinct []T) {
	for _, row := range rows {
		if !slices.Contains(distinct, row) {
			distinct = append(distinct, row)
		}
	}
	return distinct
}

// Count returns the number of elements in a sequence.
func Count[T any](rows iter.Seq[T]) (n int) {
	for range rows {
		n++
	}
	return n
}
