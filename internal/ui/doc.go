// Package ui renders the web pages. It embeds the templates, a style sheet, two scripts and the translations in the
// binary.
//
// The package never decides what a page says about a user or a request. It escapes all values, and its pages have no
// inline scripts.
package ui
