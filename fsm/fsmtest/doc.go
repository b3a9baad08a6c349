// Package fsmtest provides a ledger for testing services. It uses the real state machine, but not Raft. Proposed
// commands are encoded and applied in order, and are visible immediately. The test controls the clock.
//
// The package does not replicate, forward or persist anything. Use clustertest to test those features.
package fsmtest
