// Package record defines the binary formats of records in snapshots. Commands reuse parts of these formats. Each format
// is one function that both reads and writes the record's fields. Add new fields only at the end, and only at a level
// that has not been released yet.
package record
