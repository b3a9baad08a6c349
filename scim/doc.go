// Package scim implements a SCIM 2.0 service provider (RFC 7643, 7644, 9865) for identity providers. It takes typed
// requests and returns encoded responses. It reads confirmed views of the ledger, and writes by proposing commands. It
// does not handle HTTP, and leaves existence, uniqueness and version checks to the ledger. It returns and changes only
// resources that the organization's identity provider provisioned.
//
// Every request follows the same path. Authenticate returns an Actor, unless SCIM is unavailable for the organization.
// An Engine method then creates a request, which holds the actor, the actor's dialect and the data for the sync log.
// The request loads a view and validates its input against the organization's schemas before it looks up a resource. A
// read then renders the response from the view. A write compiles one command and renders the response from the
// command's result. Membership changes that are too large for one command are staged first. Failures are reported to
// the Recorder and returned as errors. ToError converts such an error to a SCIM error response (RFC 7644 §3.12).
//
// Creating a user is the only operation that does not wait for a confirmed view. The node's local copy of the schemas
// is sufficient, unless the body uses a schema that the node does not know. A dry run executes the same code against a
// temporary ledger that exists for one request.
package scim
