// Package cli implements the command line. It provides:
//   - helpers for building commands and reporting errors;
//   - the commands that call the administration API;
//   - the restore command, which restores a lost region; and
//   - the simulate command, a SCIM client that imitates a chosen identity provider and works with any SCIM server.
//
// Only restore opens a node's data directory. The other commands get their data from the API.
package cli
