// Package api tests the operations of /api/v1 in a region that runs in the test's process: organizations, connections,
// provisioning, events, backups, API keys and permissions. The tests of httpapi cover how requests are parsed and routed.
package api
