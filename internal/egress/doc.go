// Package egress guards the outgoing calls of a node. It has an HTTP client for addresses that tenants choose, which reaches only the
// public internet, and a resolver that asks the operator's DNS servers about names that tenants choose. It also counts the node's
// calls, for the residency report.
//
// The guarded client never connects to a special-use address (the dialled address is checked, so DNS rebinding gains nothing), never follows a
// redirect, never uses a proxy from the environment, and never reads a response without limits of time and size. ForEndpoint
// is a separate client without the guard, which reaches only one endpoint that the operator chose. Collector does the same for
// the clients of OpenTelemetry's exporters.
package egress
