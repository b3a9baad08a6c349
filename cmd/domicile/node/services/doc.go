// Package services creates all of a node's services on top of a ledger. That is either the node's real ledger or, in
// tests, an in-memory one.
//
// The package never opens files or listeners, and does not start anything.
package services
