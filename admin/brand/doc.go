// Package brand keeps the brands of organizations, and finds the one that a page or a mail shows.
// It never stores a logo that it has not read, and never fetches one from an address.
package brand
