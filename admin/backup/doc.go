// Package backup keeps a region's backups outside of its nodes, in a directory that all of them mount or in a bucket. The leader takes one by
// schedule, reads it back to prove it, and deletes those that are too old.
//
// It never writes to a location that another region or cluster uses. It never deletes a file that is not a backup of this ledger, a backup
// with a keep file, or the newest proven backup. DESIGN.md explains how a ledger recognizes its own backups.
package backup
