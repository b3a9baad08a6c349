// Package node assembles one node of a region from its configuration. It creates the keys, ledger, services, jobs and
// listeners, and starts and stops them in order.
//
// The package contains no business logic; that is in the packages that it assembles.
package node
