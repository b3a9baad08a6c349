// Package record defines the binary formats of records in snapshots. Commands reuse parts of these formats. Each format
// is one function that both reads and writes the record's fields. New fields must be appended, and must belong to a
// level that has not been released yet.
package record
