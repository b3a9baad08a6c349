// Package packed stores long logs in little memory. A Log is a sequence of immutable segments, each with up to 128 encoded rows,
// and a Format says how one type of row is encoded and found. The package never decides which rows to keep.
//
// Snapshots and digests contain the bytes of segments, so the encoding must never change. See DESIGN.md.
package packed
