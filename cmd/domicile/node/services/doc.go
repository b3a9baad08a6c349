// Package services creates all services of a node on top of a ledger, which can be the node's real ledger or an
// in-memory one in a test.
//
// The package never opens files or listeners, and does not start anything.
package services
