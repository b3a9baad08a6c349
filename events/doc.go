// Package events serves the event feed to applications as pages, as a snapshot, or as a stream. It returns each event
// once, in the same order on every node, and never writes to the ledger.
package events
