// Package admintest provides an in-memory ledger, a fake cluster and an OpenID provider on loopback, for tests of the
// admin services, the HTTP API and its clients. It never replicates, forwards or persists anything; use clustertest for
// that.
package admintest
