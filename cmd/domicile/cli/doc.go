// Package cli implements the command line. It provides helpers for building commands and reporting errors, the commands
// that call the administration API, the command that restores a lost region (restore), and a SCIM client that imitates
// a chosen identity provider against any SCIM server (simulate). Except for restore, no command opens a node's data
// directory; they get their data from the API.
package cli
