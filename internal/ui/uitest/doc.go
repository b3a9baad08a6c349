// Package uitest provides test helpers that check that user-facing strings are translated into every language.
package uitest
