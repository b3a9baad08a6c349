// Package collections provides generic slice and iterator functions that are not in the standard library. The functions
// never modify their input.
package collections
