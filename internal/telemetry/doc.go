// Package telemetry provides a node's logs, request events, metrics and traces. It also provides the private listener
// for metrics, health checks and debugging.
//
// The package never records request or response bodies, names, email addresses, tokens or query strings. A slow output
// never blocks a request. Data that cannot be written in time is dropped and counted. Nothing is registered globally
// unless the cmd package explicitly requests it.
package telemetry
