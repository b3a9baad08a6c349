// Package servicestest provides the dependencies of a region's services for tests, backed by an in-memory ledger.
//
// The package never listens or starts anything. Tests create the services from the parts and serve them themselves.
package servicestest
