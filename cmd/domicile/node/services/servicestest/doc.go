// Package servicestest provides the dependencies of a region's services for tests, backed by an in-memory ledger.
//
// The package never listens or starts anything. Each test creates the services from these parts and runs its own
// server.
package servicestest
