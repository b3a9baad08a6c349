// Package services creates all of a node's services on top of a ledger. Tests use an in-memory ledger in place of the
// node's real one.
//
// The package never opens files or listeners, and does not start anything.
package services
