// Package port finds free ports for tests that start servers at a fixed address. The ports are outside the ephemeral
// range that the system uses for outgoing connections, so a port stays free while its server is down.
package port
