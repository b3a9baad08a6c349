// Package record defines the binary formats of records in snapshots, and the parts of them that commands share. Each
// format is one function that both reads and writes the record's fields. Fields can only be appended to a format, and
// only at a level that has not been released yet.
package record
