// Package scim implements a SCIM 2.0 service provider (RFC 7643, 7644, 9865) for identity providers. It takes typed
// requests and returns encoded responses. It reads from confirmed views of the ledger and writes by proposing commands.
// It does not handle HTTP, and it relies on the ledger to check existence, uniqueness and versions. It can access only
// the resources that the organization's identity provider provisioned.
//
// Every request follows the same path. First, Authenticate returns an Actor, unless SCIM is unavailable for the
// organization. An Engine method then creates a request value, which holds the actor, the client's dialect and the data
// for the sync log. The method loads a view, validates the input against the organization's schemas, and then looks up
// the resource. For a read, it renders the response from the view. For a write, it proposes one command and renders the
// response from the result. If a membership change is too large for one command, it is first staged in the ledger in
// several parts. Failures are reported to the Recorder and returned as errors. ToError converts such an error to a SCIM
// error response (RFC 7644 §3.12).
//
// Creating a user is the only operation that does not wait for a confirmed view. The node's local copy of the schemas
// is sufficient, unless the body uses a schema that the node does not know.
//
// A dry run executes the same code as a real request, but against a temporary ledger.
package scim
