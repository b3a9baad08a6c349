// Package auditfile writes an audit log with its hash chains as JSON lines, and verifies such a file.
// It never needs a running region to verify one.
package auditfile
