// Package texttest has examples of how people write each kind of text, and what they mean, for all tests of text input.
package texttest
