// Package storage stores a node's Raft log, vote and snapshots on disk, and reads and writes backups. Ledger data is
// always encrypted and bound to one region and cluster, so files from another region or cluster cannot be opened.
//
// The package also detects a disk that hangs or fills up, but leaves it to the caller to react. A call never returns
// before its disk operation has finished.
//
// storage.go opens a data directory and assembles the layers. DESIGN.md describes the files and the design decisions.
package storage
