// Package tree implements the copy-on-write ordered sets that hold the ledger's data. Writes never change the contents
// of a published copy of a set.
package tree
