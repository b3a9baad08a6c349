// Package patch compiles a SCIM PATCH document (RFC 7644 §3.5.2), in the dialect of any supported identity provider,
// into a typed Change. It never reads or recomputes a group's member list. Membership changes are returned as a delta
// of member IDs.
//
// ParseDocument performs all checks that do not need the resource, so an invalid document is rejected before the
// resource is looked up. Document.Apply does the rest on a copy of the resource, so a failed operation has no effect.
// DESIGN.md explains the design.
package patch
