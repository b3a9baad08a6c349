// Package auditfile exports an audit log and its hash chains as JSON lines, and verifies such exports. Verification
// never requires a running region.
package auditfile
