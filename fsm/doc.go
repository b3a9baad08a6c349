// Package fsm implements the replicated state machine. It applies committed log entries to the state, one at a time and
// identically on every node, and it takes and restores snapshots.
//
// The package never reads a clock, uses randomness, starts a goroutine or does I/O of its own, so two FSMs that have
// applied the same log have equal digests.
package fsm
