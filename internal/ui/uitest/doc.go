// Package uitest provides test helpers for checking that user-facing strings are translated into every language.
package uitest
