// Package events reads the event feed for applications: in pages, as a snapshot, and as a stream.
// It never writes to the ledger, and returns each event once, in the same order on every node.
package events
