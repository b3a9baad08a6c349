// Package state holds the in-memory state of the ledger: copy-on-write trees of immutable records, with one set of
// trees per organization. Package fsm writes the state, and all other code reads it through immutable views. The
// package does not validate commands, read a clock or access the disk.
package state
