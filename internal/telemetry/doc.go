// Package telemetry provides a node's logs, request events, metrics and traces, and the private listener for metrics,
// health checks and debugging.
//
// It never records bodies, names, email addresses, tokens or query strings. It never blocks a request on a slow sink,
// but drops the data and counts the loss instead. It registers nothing globally unless cmd explicitly requests it.
package telemetry
