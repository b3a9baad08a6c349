// Package fsmtest provides a real ledger without Raft for testing services. Proposed commands are encoded, applied in
// order and visible immediately. The test controls the clock.
//
// The package does not replicate, forward or persist anything. Tests that need those use clustertest.
package fsmtest
