// Package texttest provides example inputs for each kind of text, with their expected results, for all tests of text
// input.
package texttest
