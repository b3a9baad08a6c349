// Package directory defines the product's domain types and their business rules. The types include settings,
// organizations, users, groups, connections, tokens, OAuth clients, extension schemas, links, sessions and the sync
// log. It also defines the error type that all packages use.
//
// The package never performs I/O, reads a clock, uses randomness or starts a goroutine.
package directory
