// Package egress guards the outbound connections of a node. It provides an HTTP client for URLs chosen by tenants,
// which can reach only the public internet, and a resolver that looks up names chosen by tenants on the operator's DNS
// servers. It also counts the node's outbound connections for the residency report.
//
// The guarded client never connects to a special-use address. It checks the address that is actually dialed, which
// defeats DNS rebinding. It also never follows redirects, never uses a proxy from the environment, and limits the
// duration and size of every response.
//
// ForEndpoint returns a separate, unguarded client that can reach only one endpoint, chosen by the operator. Collector
// applies a similar restriction to the clients of the OpenTelemetry exporters.
package egress
