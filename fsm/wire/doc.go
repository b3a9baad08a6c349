// Package wire implements the binary encoding of commands, results, records and snapshots. Fields are varints and
// length-prefixed strings in a fixed order, and later releases may only append new fields. The package does not
// interpret the data, and never panics on malformed input.
package wire
