// Package regiontest runs a region inside a test's process, for the suites under test/product and the tests of httpapi.
//
// An Env has the real services and HTTP handlers of two nodes, on one in-memory ledger whose clock the test controls. The
// other types add what one kind of caller needs: AdminEnv and OrgFixture for the API and the console, Tenant and SAMLOrg
// for identity providers, LocalEnv for passkeys and codes, AppEnv for applications, and SCIMEnv for provisioning.
//
// The package never starts a process or uses Raft, and its nodes connect only to loopback addresses. It holds only the
// helpers that several suites need.
package regiontest
