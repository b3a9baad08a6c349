// Package patch compiles a SCIM PATCH document (RFC 7644 §3.5.2) into a typed Change. It accepts the dialects of all
// supported identity providers. It never reads or recomputes a group's member list. Instead, it returns membership
// changes as a delta of member IDs.
//
// ParseDocument performs all checks that do not need the resource, so an invalid document is rejected before the
// resource is looked up. Document.Apply does the rest on a copy of the resource, so a failed operation has no effect.
// DESIGN.md explains the design.
package patch
