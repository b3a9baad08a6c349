// Package paging splits the lists of the API into pages, and encodes and parses page tokens. It never keeps state
// between requests.
package paging
