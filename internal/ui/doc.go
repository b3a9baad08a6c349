// Package ui renders the web pages. It embeds the templates, a style sheet, two scripts and the translations in the
// binary.
//
// The package only displays data: callers decide what a page says about a user or a request. All values are escaped,
// and pages have no inline scripts.
package ui
