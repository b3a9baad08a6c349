// Package paging splits API lists into pages, and encodes and parses page tokens. It never keeps state between
// requests.
package paging
