// Package collections provides generic functions for slices and iterators that the standard library lacks. The
// functions never modify their input.
package collections
