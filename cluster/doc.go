// Package cluster runs one Raft node of a region. It replicates commands through the log, regardless of which node
// receives them. It also provides views of the ledger that contain every previously acknowledged write. The package
// never interprets a command, never connects to a node of another region or cluster, and never confirms a read with a
// leader that may have been deposed.
//
// A write goes through Propose → (one hop to the leader) → batcher → raft → fsm. A read goes through View → read index
// → fsm.View. Package storage stores the data on disk. DESIGN.md describes the invariants, trade-offs and failure
// modes.
package cluster
