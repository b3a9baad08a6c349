// Package storage stores a node's Raft log, vote and snapshots on disk, and reads and writes backups. Ledger data is
// always encrypted and bound to one region and cluster, so files from another region or cluster cannot be opened.
//
// The package also detects a hung or full disk, but leaves the response to the caller. Every call blocks until its disk
// operation has finished.
//
// storage.go opens a data directory and assembles the layers. DESIGN.md describes the files and the design decisions.
package storage
