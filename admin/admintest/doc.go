// Package admintest provides an in-memory ledger, a fake cluster and a local OpenID provider. They are used to test the
// admin services, the HTTP API and its clients. The package never replicates, forwards or persists anything; use
// clustertest for that.
package admintest
