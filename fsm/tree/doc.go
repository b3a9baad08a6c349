// Package tree implements the copy-on-write ordered sets that hold the ledger's data. Once a copy of a set has been
// published, later writes do not affect that copy.
package tree
