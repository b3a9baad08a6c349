// Package egress guards a node's outbound connections. Its HTTP client fetches URLs that customers choose, and can
// reach only the public internet. Its resolver uses the operator's DNS servers to look up names that customers choose.
// The package also counts the node's outbound connections for the data residency report.
//
// The guarded client never connects to a special-use IP address. It checks the address that is actually dialed, which
// defeats DNS rebinding. It never follows redirects or uses a proxy from the environment, and it limits the duration
// and size of every response.
//
// NewEndpointClient returns a separate, unguarded client that can reach only one endpoint, chosen by the operator.
// Collector applies a similar restriction to the OpenTelemetry exporters.
package egress
