// Package collections has generic functions for slices and iterators that the standard library lacks. It never modifies its input.
package collections
