// Package admintest provides an in-memory ledger, a fake cluster and a local OpenID provider for testing the admin
// services, the HTTP API and its clients. The package never replicates, forwards or persists anything. Tests that need
// those features should use clustertest.
package admintest
