// Package texttest provides example inputs and expected results for each kind of text. They are shared by all tests of
// text input.
package texttest
