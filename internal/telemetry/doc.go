// Package telemetry provides a node's logs, request events, metrics and traces. It also provides the private listener
// for metrics, health checks and debugging.
//
// The package never records request bodies, names, email addresses, tokens or query strings. A slow sink never blocks a
// request: the data is dropped and counted instead. Nothing is registered globally unless the cmd package explicitly
// requests it.
package telemetry
